#!/usr/bin/env bash
# What the operator does for S3, on a real Kubernetes: an imported access key, the default key for SSE-S3, and spec.api.s3.
#
# common.sh has more settings.
# Needs: helm jq
# Smoke: yes
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

anonymous() { k exec client -- curl --silent --show-error --cacert /credentials/ca.crt "${@:2}" "https://main-api:9000/$1"; } # PATH CURL-OPTIONS...
s3() { anonymous "$@" --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 --user app:secret-from-minio --header x-amz-content-sha256:UNSIGNED-PAYLOAD; }
answers() { is "$(anonymous "$1" --output /dev/null --write-out '%{http_code}')" "$2"; } # PATH STATUS
is_readable() { is "$(s3 site/page)" hello; }
default_key() { get secret/main-s3-default-key '{.data.keys}'; }
await_api() {
  recovered
  k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
}

step "store large files"
create_namespaces
install --set operator.replicas=1
cluster | k apply --filename - >/dev/null
volume photos Retain | k apply --filename - >/dev/null
await_api
start_client
in_client 'mkdir /work/bulk; head -c 33554432 /dev/urandom >/work/bulk/large'
client put photos /work/bulk bulk/ /work/ledger
start_load

step "kill all storage nodes at once"
during all-killed
kill_pods main-node-{0,1,2}
for pod in main-node-{0,1,2}; do wait_for "$patience" "$pod runs again" runs "$pod"; done
recovered
stop_load
verify

step "a user with an imported key creates a bucket and a public object with SSE-S3"
k create secret generic imported --from-literal accessKeyId=app --from-literal secretAccessKey=secret-from-minio >/dev/null
k apply --filename - >/dev/null <<YAML
apiVersion: $api_version
kind: StorageUser
metadata: {name: app}
spec:
  clusterRef: {name: main}
  importKeyFrom: {name: imported}
  grants: [{volume: '*', access: Owner}]
YAML
wait_for 60 "the user is Ready" holds storageuser/app Ready
k delete secret imported >/dev/null
wait_for 60 "the bucket is created" s3 site --request PUT
wait_for 60 "the object is stored" s3 site/page --request PUT --data hello --header x-amz-server-side-encryption:AES256 --header x-amz-acl:public-read
wait_for 60 "the object is public" answers site/page 200
if s3 photos/bulk/large --head >/dev/null 2>&1; then die "the grant Owner reads the bucket of another user"; fi
equal "MinIO's probe" "$(anonymous minio/health/ready --output /dev/null --write-out '%{http_code}')" 200

step "two rotations leave the imported key working"
for rotation in 1 2; do
  k annotate --overwrite storageuser app "moorage.io/rotate=$rotation" >/dev/null
  is_rotated() { is "$(get storageuser/app '{.status.rotation}')" "$rotation"; }
  wait_for 60 "the keys are rotated" is_rotated
done
equal "the earlier keys" "$(get storageuser/app '{.status.earlierKeys[*].accessKeyId}')" app
is_readable || die "the second rotation has ended the first key"

step "virtual-host addressing is refused until its domain is set, and then has a certificate"
hosted() { # KEY CURL-OPTIONS...
  k exec client -- curl --silent --show-error --cacert /credentials/ca.crt --aws-sigv4 aws:amz:us-east-1:s3 --user app:secret-from-minio \
    --header x-amz-content-sha256:UNSIGNED-PAYLOAD --connect-to ::main-api:9000 "${@:2}" "https://site.s3.example.test:9000/$1"
}
equal "an upload to an unknown domain" "$(hosted marker --insecure --request PUT --output /dev/null --write-out '%{http_code}')" 400
k patch storagecluster main --type merge --patch '{"spec": {"api": {"s3": {"domains": ["s3.example.test"]}}}}' >/dev/null
is_hosted() { is "$(hosted page)" hello; }
wait_for "$patience" "the object is read by the bucket's host name" is_hosted
await_api

step "the operator restores the deleted Secret of the default key"
key=$(default_key)
k delete secret main-s3-default-key >/dev/null
has_key() { is "$(default_key)" "$key"; }
wait_for "$patience" "the Secret has the same key" has_key

step "a cluster that is created again decrypts the object, and now blocks public access"
k delete storagecluster main --wait --timeout 10s >/dev/null
none() { is "$(k get pods --selector moorage.io/cluster=main --output name | wc -l)" 0; }
wait_for 90 "the pods of the cluster are removed" none
cluster | sed 's/^  api:$/&\n    s3: {blockPublicAccess: true}/' | k apply --filename - >/dev/null
await_api
wait_for "$patience" "the object can be read" is_readable
answers site/page 403 || die "the object is still public"

step "a revocation ends all former keys"
k annotate --overwrite storageuser app moorage.io/rotate=revoke-3 >/dev/null
is_refused() { is "$(s3 site/page --output /dev/null --write-out '%{http_code}' 2>/dev/null)" 403; }
wait_for 60 "the first key is refused" is_refused
equal "former keys in the Secret" "$(k get secret app --output json | jq '[.data | keys[] | select(startswith("former"))] | length')" 0
summary
