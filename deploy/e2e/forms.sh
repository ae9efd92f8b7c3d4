#!/usr/bin/env bash
# Compression, deduplication, encryption, the cold tier and the limit on promised sizes, on a real Kubernetes.
# The cold store is a bucket of the same cluster.
#
# common.sh has more settings.
# Needs: helm jq
# Minutes: 90
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

create_volume() { volume "$1" Delete | sed "s|^---|  $2|" | k apply --filename - >/dev/null; } # NAME FIELDS
change_volume() { k patch "volume/$1" --type merge --patch "spec: {$2}" >/dev/null; }          # NAME FIELDS
volume_has() { k get "volume/$1" --output json | jq --exit-status "(.status | debug) as \$s | .metadata.generation == \$s.observedGeneration and (\$s | $2)"; }
await_volume() { wait_for "$patience" "volume $1 has $2" volume_has "$@"; } # NAME JQ-CONDITION
verify_secret() { client verify secret /work/ledger.secret || die "a file of the encrypted volume is missing or has other content"; }
create_key() { k create secret generic secret-key --from-file "masterKey=$work/key" >/dev/null; }
on_disks() { for node in 0 1 2; do on_disk "main-node-$node" "grep -rlF '$1' . /tmp || true" || echo "unread: $node"; done; } # TEXT
files_with() { # TEXT; counts files on all disks and in /tmp of the nodes, and lines in the logs
  {
    on_disks "$1"
    { k logs --selector moorage.io/cluster=main --tail -1 || echo "unread logs may have $1"; } | grep -F "$1" || true
  } | wc -l
}
make_tree() { # WORD: is in all names and contents. Each content occurs twice
  in_client "mkdir /work/$1 && cd /work/$1 && for lines in 10 1000 20000 500000; do seq \$lines | sed 's/^/$1 /' | tee $1-\$lines >copy-\$lines; done"
}

step "store plain files"
create_namespaces
install --set operator.replicas=1
cluster | k apply --filename - >/dev/null
create_volume photos "compression: None"
recovered
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
start_client
make_tree harmless
client put photos /work/harmless tree/ /work/ledger
[ "$(files_with harmless)" -gt 0 ] || die "the search does not find plain text"

step "compress and deduplicate them"
change_volume photos "compression: Zstd, deduplication: true"
await_volume photos '.outdatedExtents == null and .usedBytes < .logicalBytes / 10'
number "$(get volume/photos '{.status.logicalBytes} bytes take {.status.usedBytes}')"
verify

step "encrypt that volume while it is in use, and the operator is killed"
k create secret generic photos-key --from-literal "masterKey=$(head -c 24 /dev/urandom | base64)" >/dev/null
start_load
during encryption
change_volume photos "encryption: {keySecretRef: {name: photos-key}}"
await_volume photos 'any(.conditions[]; .type == "EncryptionReady" and (.message | test("being copied")))'
kill_operator
patience=900 await_volume photos '.formerGroup != null and any(.conditions[]; .type == "EncryptionReady" and .status == "True")'
stop_load
verify
equal "files with the name of a file" "$(on_disks harmless-1000 | wc -l)" 0

step "an encrypted volume leaves no plain text"
head -c 32 /dev/urandom >"$work/key"
create_key
create_volume secret 'compression: None\n  deduplication: true\n  encryption: {keySecretRef: {name: secret-key}}'
wait_for "$patience" "the volume is Ready" volume_complete secret 3
make_tree confidential
client put secret /work/confidential tree/ /work/ledger.secret
verify_secret
equal "files and log lines with plain text" "$(files_with confidential)" 0

step "replace its data key while the operator is killed, then lose a disk"
change_volume secret "encryption: {keyGeneration: 2}"
kill_operator
await_volume secret '.outdatedExtents == null and any(.conditions[]; .type == "EncryptionReady" and .status == "True")'
lose_disk main-node-1
verify_secret

step "all nodes restart without the key; the other volume serves; the key returns"
k delete secret secret-key >/dev/null
kill_pods main-node-{0,1,2}
is_locked() { in_client 'curl --config /tmp/curlrc -s https://main-api:8000/storage/volumes/secret/files/tree/copy-10' | grep key-unavailable; }
wait_for "$patience" "requests name the missing key" is_locked
say "$(cat "$work/wait")"
wait_for "$patience" "the other volume serves" client verify photos /work/ledger
create_key
recovered
wait_for "$patience" "the encrypted volume serves" client verify secret /work/ledger.secret

step "move its data to a bucket, and read it there"
create_volume cold "compression: None"
change '"coldStores":[{"name":"archive","url":"s3://cold/main","endpoint":"https://main-api.'"$namespace"'.svc:9000","credentialsSecretRef":{"name":"client"}}]'
change_volume secret "tiering: {coldStore: archive, after: 1m}"
patience=900 await_volume secret '.coldBytes > 8000000'
equal "files and log lines with plain text" "$(files_with confidential)" 0
verify_secret
change_volume secret "tiering: null"
await_volume secret '(.coldBytes // 0) == 0'
verify_secret

step "a size beyond the limit waits"
change '"storage":{"overcommitPercent":100}'
recovered
create_volume huge "size: 1Pi"
await_volume huge 'any(.conditions[]; .reason == "Overcommitted")'
change '"storage":{"overcommitPercent":null}'
wait_for "$patience" "the volume is Ready" volume_complete huge 3
summary
