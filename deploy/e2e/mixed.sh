#!/usr/bin/env bash
# Storage nodes of a release without erasure coding work beside those of this checkout, and heal from them. A volume that
# asks for a code is coded once the last node is updated. After each step the test compares every acknowledged byte.
#
# common.sh says what it needs, and has more settings.
#   E2E_FORMER_IMAGE   image of a release with a store format below 14 (required)
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
: "${E2E_FORMER_IMAGE:?set it to the image of a release without erasure coding}"
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

files=8
use_image() { # IMAGE of the pods that start from now on
  change "\"image\":\"$1\""
  is_template() { is "$(get statefulset/main-node '{.spec.template.spec.containers[0].image}')" "$1"; }
  wait_for 60 "the StatefulSet has the image $1" is_template "$1"
}
runs_image() { is "$(get "pod/$1" '{.spec.containers[0].image}')" "$2" && runs "$1"; } # POD IMAGE
is_complete() { # an update is pending, so the cluster is not settled
  k get storagecluster main --output json | jq --exit-status '.status.readyNodes == 4 and all(.status.groups[]; .replicas == .readyReplicas)'
}
recovered() { wait_for "$patience" "all groups are complete" is_complete; }
update() { # POD
  k delete pod "$1" >/dev/null
  wait_for "$patience" "$1 runs this release" runs_image "$1" "$image"
  recovered
}
is_uncoded() { equal "striped groups" "$(get storagecluster/main '{.status.groups[*].erasureCode}')" ""; }

step "store files on four nodes of the former release, and ask for a code"
create_namespaces
install --set operator.replicas=1
cluster | sed -e "s|nodes: 3|nodes: 4\n  image: $E2E_FORMER_IMAGE\n  updateStrategy: {type: OnDelete}\n  rebalancing: {codeAfter: 5s}|" \
  -e 's/^    replicas: 2/    replicas: 1/' | k apply --filename - >/dev/null
volume photos Delete | k apply --filename - >/dev/null
recovered
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
start_client
in_client "mkdir /work/bulk && for file in \$(seq $files); do head -c 8388608 /dev/urandom >/work/bulk/\$file; done"
client put photos /work/bulk bulk/ /work/ledger
k patch volume/photos --type merge --patch '{"spec":{"erasureCoding":"2+2"}}' >/dev/null
says_why() { k get storagecluster/main volume/photos --output 'jsonpath={.items[*].status.conditions[*].message}' | grep 'run this release'; }
wait_for 60 "a condition says why nothing is coded" says_why
start_load

# With a second updated node, a group that drops the lost member could consist of updated nodes, and raise its format.
step "update one node; a node of the former release loses its disk"
during half-updated
use_image "$image"
update main-node-0
use_image "$E2E_FORMER_IMAGE"
lose_disk main-node-3
wait_for "$patience" "main-node-3 runs the former release" runs_image main-node-3 "$E2E_FORMER_IMAGE"
verify

step "the updated node loses its disk"
use_image "$image"
lose_disk main-node-0
verify

step "update the others"
during updated
update main-node-1
update main-node-2
is_uncoded
update main-node-3
is_coded() { [ "$(get volume/photos '{.status.erasureCoding.codedBytes}')" -ge $((files << 23)) ]; }
wait_for "$patience" "the files are coded" is_coded
stop_load
verify
summary
