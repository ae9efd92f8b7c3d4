#!/usr/bin/env bash
# Upgrades two clusters from the last release to this checkout while a client writes and reads. A broken release comes
# first: it must stop at the first node of the first cluster, and is rolled back. Then a sound one is rolled back before
# its last node, as docs/releases.md describes.
#
# common.sh says what it needs, and has more settings.
#   E2E_FORMER_IMAGE   image of the last release (required)
#   E2E_FORMER_CHART   its chart: a directory or an archive (required)
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
: "${E2E_FORMER_IMAGE:?set it to the image of the last release}" "${E2E_FORMER_CHART:?set it to the chart of the last release}"
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
api_version=moorage.io/v1alpha1

progressing() { get "storagecluster/$1" "{.status.conditions[?(@.type=='Progressing')].message}" | grep "$2"; } # CLUSTER TEXT
images() { # SELECTOR: one line for each pod, without the digest that the chart of a release adds
  k get pods --selector "$1" --output 'jsonpath={range .items[*]}{.spec.containers[0].image}{"\n"}{end}' | sed 's/@.*//'
}
runs_image() { is "$(images "moorage.io/cluster=$1" | sort -u)" "$2"; } # CLUSTER IMAGE
pause() { k annotate storageclusters --all moorage.io/pause=true >/dev/null; }
roll_back() {
  pause
  helm rollback "$release" --namespace "$system" >/dev/null
  kubectl rollout status "deployment/$release" --namespace "$system" --timeout "${patience}s" >/dev/null
  k annotate storageclusters --all moorage.io/pause- >/dev/null
  wait_for $((2 * patience)) "the first cluster runs the last release" runs_image main "$E2E_FORMER_IMAGE"
  recovered
  second_is_untouched
}
second_is_untouched() { uids second | diff "$work/second" - >&2 || die "the second cluster was updated too early"; }

step "install the last release with two clusters"
create_namespaces
# Kubernetes refuses definitions without a version in which it has stored resources.
if kubectl get customresourcedefinition volumes.moorage.io >/dev/null 2>&1; then definitions=false; else definitions=true; fi
image=$E2E_FORMER_IMAGE chart=$E2E_FORMER_CHART E2E_DEFINITIONS=$definitions install
{ volume photos Retain; cluster; } | k apply --filename - >/dev/null
cluster | sed 's/name: main/name: second/; s/\(nodes\|replicas\|count\): [0-9]/\1: 1/' | k apply --filename - >/dev/null
recovered
wait_for "$patience" "the second cluster is Ready" settled 1 second
wait_for 60 "the volume is Ready" volume_complete photos 3
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
start_client
start_load
more_writes 30
uids >"$work/before"
uids second >"$work/second"

step "a broken release stops at the first node of the first cluster"
during broken-release
install --set clusterImage="$client_image"
broken() { restarts | grep '[1-9]'; }
wait_for "$patience" "a storage node fails to start" broken
wait_for 60 "the second cluster waits for the first" progressing second "/main is before"
more_writes 30
equal "pods of the first cluster that were left alone" "$(uids | comm -12 - "$work/before" | wc -l)" 2
second_is_untouched
equal "the image of the mover" "$(get deployment/main-mover '{.spec.template.spec.containers[0].image}' | sed 's/@.*//')" "$image"

step "roll back"
during rollback
roll_back

step "upgrade all nodes but the last, and go back"
during going-back
install
two_are_new() { is "$(images app.kubernetes.io/component=storage-node | grep -cxF "$image")" 2; }
wait_for $((2 * patience)) "two storage nodes have this release" two_are_new
pause
for pod in main-node-{0,1,2}; do wait_for "$patience" "$pod runs" runs "$pod"; done
wait_for "$patience" "the volume has all replicas" volume_complete photos 3
more_writes 100
two_are_new || die "the update did not stop"
roll_back
verify

step "upgrade; the second cluster waits for its maintenance window"
during upgrade
change "\"updateStrategy\":{\"windows\":[{\"start\":\"0 $(((10#$(date -u +%H) + 12) % 24)) * * *\",\"duration\":\"1h\"}]}" second
install
wait_for $((3 * patience)) "the first cluster runs this release" runs_image main "$image"
recovered
wait_for 60 "the second cluster names its window" progressing second "next window"
second_is_untouched
change '"updateStrategy":{"windows":[]}' second
wait_for "$patience" "the second cluster runs this release" runs_image second "$image"
wait_for "$patience" "the second cluster has recovered" settled 1 second
stop_load
verify

step "manifests of v1alpha1 still apply, with a warning; changing their apiVersion changes nothing"
generation=$(get volume/photos '{.metadata.generation}')
[[ $(volume photos Retain | k apply --filename - 2>&1) == *deprecated* ]] || die "v1alpha1 is refused, or accepted without a warning"
api_version=moorage.io/v1beta1 volume photos Retain | k apply --filename - >/dev/null
equal "the generation of the volume" "$(get volumes.v1beta1.moorage.io/photos '{.metadata.generation}')" "$generation"
summary
