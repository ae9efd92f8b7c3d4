#!/usr/bin/env bash
# An Import from a real MinIO, which runs in the client's pod. The import waits for an obstacle, keeps to the budget, and outlasts
# kills of the mover and of the operator. Afterwards versions, locks and keys are those of MinIO. A last import at full speed
# prints the mover's memory.
#
# common.sh has more settings. minio and mc must be static programs for the machines of the cluster.
# Needs: helm minio mc
# Minutes: 20
# shellcheck disable=SC2154
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
task=imports.moorage.io/minio

mc() { # ARGUMENTS as one text: the alias old is MinIO, new is the client's user, and app is the imported one
  in_client "cd /work; export MC_CONFIG_DIR=/work/config SSL_CERT_FILE=/credentials/ca.crt MC_HOST_old=http://root:root-secret@127.0.0.1:9000 \
    MC_HOST_app=https://App:app-secret@main-api:9000 MC_HOST_leaver=https://leaver:leaver-secret@main-api:9000 \
    MC_HOST_new=https://\$(cat /credentials/accessKeyId):\$(cat /credentials/secretAccessKey)@main-api:9000; ./mc $1"
}
refused() { ! mc "$1" >/dev/null 2>&1; }
has_reason() { is "$(get $task '{.status.observedGeneration}') $(reason $task Ready)" "$(get $task '{.metadata.generation}') $1"; }
set_spec() { k patch $task --type merge --patch "spec: {$1}" >/dev/null; }
copies() { [[ $(message $task Ready) == *"MiB of"* ]]; }
versions() { mc "ls --versions --recursive $1"; }

step "install the operator and a cluster, and fill a MinIO"
create_namespaces
install --set operator.replicas=1
cluster | k apply --filename - >/dev/null
wait_for "$patience" "the cluster is ready" holds storagecluster/main Ready
start_client
for program in minio mc; do
  k exec --stdin client --container client -- sh -c "cat >/work/$program; chmod +x /work/$program" <"$(type -P $program)"
done
# shellcheck disable=SC2016 # the pod expands the variables
in_client 'cd /work; HOME=/work MINIO_ROOT_USER=root MINIO_ROOT_PASSWORD=root-secret MINIO_UPDATE=off MINIO_BROWSER=off \
  MINIO_KMS_SECRET_KEY=key:$(head -c 32 /dev/urandom | base64) ./minio server data >minio.log 2>&1 &'
wait_for 60 "MinIO answers" mc "mb --with-lock old/records"
in_client 'cd /work; head -c 67108864 /dev/urandom >film; echo first >a; echo second >b'
for command in "mb old/system" "encrypt set sse-s3 old/system" "cp film old/system/film" "cp a old/records/a" "cp b old/records/a" \
  "retention set compliance 1d old/records/a" "admin user add old App app-secret" "admin policy attach old readwrite --user App" \
  "admin user add old leaver leaver-secret" "admin policy attach old readwrite --user leaver" "admin user disable old leaver"; do
  mc "$command" >/dev/null
done

step "the import waits for a reserved name"
change '"rebalancing":{"bytesPerSecond":"2Mi"}'
k create secret generic minio --from-literal accessKeyId=root --from-literal secretAccessKey=root-secret >/dev/null
k apply --filename - >/dev/null <<YAML
apiVersion: $api_version
kind: Import
metadata: {name: minio}
spec:
  clusterRef: {name: main}
  source: {endpoint: "http://$(as_host "$(get pod/client '{.status.podIP}')"):9000", credentialsSecretRef: {name: minio}}
YAML
wait_for "$patience" "the import is blocked" has_reason Blocked
equal "the obstacle" "$(get $task '{.status.obstacles[*].id}')" bucket:system

step "the copy outlasts a kill of the mover and one of the operator"
set_spec "rename: [{from: system, to: films}]"
wait_for "$patience" "the import copies" copies
k delete pods --selector app.kubernetes.io/component=mover --grace-period 0 --force >/dev/null 2>&1
kill_operator
change '"rebalancing":{"bytesPerSecond":"50Mi"}'
wait_for "$patience" "the import has caught up" has_reason CaughtUp
refused "cp a new/records/early" || die "a client can write before the finish"
refused "cat app/records/a" || die "an imported key works before the finish"

step "the finish takes the last changes, and turns the keys on"
mc "cp a old/records/late" >/dev/null
set_spec "stage: Finish"
k wait $task --for condition=Ready --timeout "${patience}s" >/dev/null
equal "the reason" "$(reason $task Ready)" Complete
say "$(message $task Ready)"
equal "the versions" "$(versions app/records)" "$(versions old/records)"
equal "the film" "$(mc "cat app/films/film | sha256sum")" "$(in_client 'sha256sum </work/film')"
grep -q SSE-S3 <<<"$(mc "stat app/films/film")" || die "the film is not encrypted"
grep -q COMPLIANCE <<<"$(mc "retention info app/records/a")" || die "the lock is lost"
mc "cp a app/records/new" >/dev/null
refused "cat leaver/records/a" || die "the disabled key works"
equal "Secrets with imported keys" "$(k get secrets --output name | grep -c imported-key)" 0

step "a second Import cannot change the volumes"
k get $task --output 'jsonpath={"{"}"apiVersion": "{.apiVersion}", "kind": "Import", "metadata": {"{"}"name": "minio"{"}"}, "spec": {.spec}{"}"}' >"$work/again"
k delete $task >/dev/null
k apply --filename "$work/again" >/dev/null
wait_for "$patience" "the second import is blocked" has_reason Blocked
equal "a later object" "$(mc "cat app/records/new")" first

step "without a budget, the mover stays within its default memory"
# shellcheck disable=SC2016 # the pod expands the variables
in_client 'cd /work; mkdir load; for i in 1 2 3 4 5 6; do ln film load/film-$i; done
  for size in 60k 900k 7m; do head -c 134217728 /dev/urandom | split -a 4 -b $size - load/$size-; done'
mc "mb old/load" >/dev/null
mc "mirror load old/load" >/dev/null
change '"rebalancing":{"bytesPerSecond":"0"}'
set_spec "stage: Finish, buckets: [load], rename: [], skip: ['user:*']"
wait_for "$patience" "the import is complete" has_reason Complete
mover=$(k get pods --selector app.kubernetes.io/component=mover --output name)
equal "restarts of the mover" "$(get "$mover" '{.status.containerStatuses[0].restartCount}')" 0
say "$(message $task Ready); the mover's limit is $(get "$mover" '{.spec.containers[0].resources.limits.memory}'), and its peak $(k exec "$mover" -- grep VmHWM /proc/1/status)"
summary
