#!/usr/bin/env bash
# A cluster on a Kubernetes whose pods and Services have IPv6 addresses: REST, S3, a NodePort, metrics, a policy on the client's address,
# a backup, and a mounted claim. A storage node and the API server get new addresses under load.
#
# common.sh and mounts.sh have more settings. The scenario skips itself unless IPv6 is the first address family of the Kubernetes.
# Needs: helm jq
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
# shellcheck source=deploy/e2e/mounts.sh
. "$home/deploy/e2e/mounts.sh"

family=$(kubectl --namespace default get service kubernetes --output 'jsonpath={.spec.ipFamilies[0]}')
[ "$family" = IPv6 ] || skip "needs a Kubernetes with IPv6, and this one has $family"

step "install the operator, the CSI driver and a cluster"
create_namespaces
prepare_mounts
install --set operator.replicas=1 "${without_controller[@]}"
{
  volume photos Delete
  volume backups Delete
  volume mounted Delete | sed 's/^  replicas: 3/&\n  mountable: true/'
  cluster | sed 's/replicas: 2/replicas: 1/; s/count: 4/count: 1/; s/^  api:$/&\n    service: {type: NodePort}/'
} | k apply --filename - >/dev/null
recovered
for name in photos backups mounted; do wait_for "$patience" "volume $name is Ready" volume_complete "$name" 3; done
start_client
in_client 'mkdir /work/bulk; head -c 8388608 /dev/urandom >/work/bulk/large'
client put photos /work/bulk bulk/ /work/ledger
wait_for 60 "the NodePort answers" node_port_answers
kubectl create clusterrolebinding "$id" --clusterrole system:monitoring --serviceaccount "$namespace:default" >/dev/null
wait_for 60 "the operator serves metrics" leader_metrics

step "a policy sees the client's address"
k patch storageuser client --type merge --patch '{"spec": {"grants": [{"volume": "*", "access": "Admin"}]}}' >/dev/null
s3_answers() { is "$(s3_status "${@:2}")" "$1"; } # STATUS PATH CURL-ARGUMENTS
allow_only() { # NETWORK
  jq --null-input --arg network "$1" '{Version: "2012-10-17", Statement: [{Effect: "Deny", Principal: "*", Action: "s3:GetObject",
    Resource: "arn:aws:s3:::photos/*", Condition: {NotIpAddress: {"aws:SourceIp": $network}}}]}' |
    k exec --stdin client -- sh -c 'cat >/work/policy'
  wait_for 60 "the policy is stored" s3_answers 204 'photos?policy=' '-T /work/policy'
}
allow_only 2001:db8::/32
wait_for 60 "the client is refused" s3_answers 403 photos/bulk/large
allow_only "$(get pod/client '{.status.podIP}')/128"
wait_for 60 "the client is admitted" s3_answers 200 photos/bulk/large

step "the mover makes a backup"
k create secret generic backup-key --from-literal key=of-this-test >/dev/null
back_up first photos
wait_for "$patience" "the backup is complete" holds backups.moorage.io/first Ready

step "a client and a mount write while pods get new addresses"
static_claim data ReadWriteMany mounted client
pod writer data 10001 'sh /e2e/writer.sh writer'
started writer
keeps_writing writer
start_load
during new-addresses
leader=$(get volume/photos '{.status.leader}')
kill_pods "$leader"
k rollout restart deployment/main-api >/dev/null
wait_for "$patience" "$leader runs again" runs "$leader"
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
recovered
more_writes 20
keeps_writing writer
stop_writer writer
verify_mounted
stop_load
verify
summary
