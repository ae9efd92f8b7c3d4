#!/usr/bin/env bash
# Erasure coding on a real Kubernetes with room for seven storage nodes. Codes a volume under load, loses two disks at once,
# drains a node, and goes back to copies. After each step it compares every acknowledged byte.
#
# common.sh has more settings.
#   E2E_BULK_MIB   MiB of random data; 192
# Needs: helm jq
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

files=$((${E2E_BULK_MIB:-192} / 8))
bytes=$((files * 8 * 1024 * 1024))
set_coding() { k patch volume/photos --type merge --patch "{\"spec\":{\"erasureCoding\":\"$1\"}}" >/dev/null; }
volume_has() { k get volume/photos --output json | jq --exit-status ".metadata.generation == .status.observedGeneration and (.status | debug | $1)"; }
await_volume() { wait_for "$patience" "the volume has $1" volume_has "$1"; } # JQ-CONDITION
striped() { k get storagecluster/main --output json | jq --raw-output ".status.groups[] | select(.erasureCode) | $1"; }
disk_kib() { for node in 0 1 2 3 4 5; do on_disk "main-node-$node" 'du -skc groups/*/extents/volumes | tail -n 1'; done | awk '{ sum += $1 } END { print sum }'; }
has_all_shards() { is "$(striped .readyReplicas | sort -u)" 6; }
all_shards() {
  wait_for "$patience" "each member has its shards" has_all_shards
  # Nodes that share the disk of their machine would be lost together, so the status then promises less.
  if [ -n "$machines" ] || can_fill_disks; then await_volume '.erasureCoding.bytes.disks == 2'; fi
}

need_machines 7
step "store files as copies on six nodes"
create_namespaces
install --set operator.replicas=1
# Five replicas, so that the names outlive two lost disks too.
cluster | sed -e 's/nodes: 3/nodes: 6\n  config: {extents.reader-grace: 5s}\n  rebalancing: {codeAfter: 5s}/' \
  -e 's/- replicas: 3/- replicas: 5/; s/count: 4/count: 1/; s/^    replicas: 2/    replicas: 1/' | k apply --filename - >/dev/null
volume photos Delete | sed 's/replicas: 3/replicas: 5/' | k apply --filename - >/dev/null
recovered
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
start_client
in_client "mkdir /work/bulk && for file in \$(seq $files); do head -c 8388608 /dev/urandom >/work/bulk/\$file; done"
client put photos /work/bulk bulk/ /work/ledger

step "a code that is too wide is refused"
if set_coding 4+3 2>/dev/null; then die "Kubernetes accepts 4+3"; fi
set_coding 6+2
await_volume 'any(.conditions[]; .reason == "ErasureCodeRefused" and (.message | test("needs 8 storage nodes")))'

step "code the volume, and measure the disks"
set_coding Auto
await_volume ".erasureCoding.code == \"4+2\" and .erasureCoding.codedBytes >= $bytes"
is_small() { [ "$(disk_kib)" -le $((bytes * 1575 / 1024000)) ]; }
wait_for "$patience" "the copies are freed" is_small
number "$((bytes / 1024)) KiB of files take $(disk_kib) KiB on all disks"
verify

step "code more files under load, while the operator and the mover are killed"
start_load
during coding
client put photos /work/bulk more/ /work/ledger.more
kill_operator
kill_pods --selector app.kubernetes.io/component=mover
await_volume ".erasureCoding.codedBytes >= $((2 * bytes))"
verify_all() { verify; client verify photos /work/ledger.more || die "a stored file is missing or has other content"; }

step "lose two disks at once"
during two-disks
second=$(node_status main-node-4 id)
lose_two() { k delete persistentvolumeclaim data-main-node-{1,4} --wait=false; kill_pods main-node-{1,4}; }
lost=$SECONDS
replace_node main-node-1 lose_two
has_left() { ! get storagecluster/main '{.status.groups[*].members[*].nodeId}' | grep -F "$second"; }
wait_for "$patience" "the former main-node-4 has left all groups" has_left
recovered
all_shards
number "all shards are back $((SECONDS - lost)) s after the loss of two disks"
stop_load
verify_all

step "add a node, and drain another"
change '"nodes":7,"maintenance":[{"node":"main-node-2","mode":"Drain"}]'
is_drained() { is "$(node_status main-node-2 state)" Drained; }
wait_for 600 "main-node-2 is drained" is_drained
equal "shards on main-node-2" "$(striped '.members[].node' | grep -c main-node-2 || true)" 0
all_shards
verify_all

step "go back to copies"
set_coding Off
await_volume '.erasureCoding == null'
verify_all
no_striped() { is "$(striped .id)" ""; }
wait_for 600 "the striped groups are removed" no_striped
summary
