#!/usr/bin/env bash
# Upgrades two clusters and the CSI driver from the last release to this checkout. Meanwhile a client writes and reads over REST, and
# a pod writes to a mounted claim. Fails if a call of that pod fails, if an acknowledged byte is missing, or if the NodePorts change.
# A broken release comes first: it must stop at the first node of the first cluster, and is rolled back. Then a sound one is rolled back
# before its last node, as docs/releases.md describes.
#
# common.sh and mounts.sh have more settings. The claim needs privileged pods, /dev/fuse and Helm 3.16, but no sidecar.
#   E2E_FORMER_IMAGE   image of the last release, such as a build of commit fb9362f7
#   E2E_FORMER_CHART   its chart: a directory or an archive
#   E2E_CSI            false: leave out the driver and the claim; true
#   E2E_ROLLBACKS      false: leave out both rollbacks; true
# Needs: helm jq E2E_FORMER_IMAGE E2E_FORMER_CHART
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
: "${E2E_FORMER_IMAGE:?set it to the image of the last release}" "${E2E_FORMER_CHART:?set it to the chart of the last release}"
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
# shellcheck source=deploy/e2e/mounts.sh
. "$home/deploy/e2e/mounts.sh"
[ "$E2E_FORMER_IMAGE" != "$image" ] || die "E2E_FORMER_IMAGE and E2E_IMAGE are both $image; name the image of the last release"
# The former image may have to be pulled.
pull=$other_pull

has_claim() { [ "${E2E_CSI:-true}" = true ]; }
values=(--set operator.replicas=1)
if has_claim; then values+=("${without_controller[@]}"); fi

progressing() { message "storagecluster/$1" Progressing | grep "$2"; } # CLUSTER TEXT
images() { # SELECTOR: one line for each pod, without the digest that the chart of a release adds
  k get pods --selector "$1" --output 'jsonpath={range .items[*]}{.spec.containers[0].image}{"\n"}{end}' | sed 's/@.*//'
}
runs_image() { is "$(images "moorage.io/cluster=$1" | sort -u)" "$2"; } # CLUSTER IMAGE
driver_runs() { is "$(namespace=$system images 'app.kubernetes.io/component in (csi-plugin, csi-daemon)' | sort -u)" "$1"; } # IMAGE
mount_lives_with() { # IMAGE of the driver
  has_claim || return 0
  wait_for "$patience" "the driver runs only $1" driver_runs "$1"
  keeps_writing writer
}
service() { get service/main-api '{.spec.type} {.spec.clusterIP} {.spec.externalTrafficPolicy} {.spec.ports[*].nodePort}'; }
pause() { k annotate storageclusters --all moorage.io/pause=true --overwrite >/dev/null; }
second_is_untouched() { uids second | diff "$work/second" - >&2 || die "the second cluster was updated too early"; }
roll_back() {
  pause
  helm rollback "$release" --namespace "$system" >/dev/null
  s rollout status "deployment/$release" --timeout "${patience}s" >/dev/null
  k annotate storageclusters --all moorage.io/pause- >/dev/null
  wait_for $((2 * patience)) "the first cluster runs the last release" runs_image main "$E2E_FORMER_IMAGE"
  recovered
  second_is_untouched
  mount_lives_with "$E2E_FORMER_IMAGE"
}

# A Volume that was stored as v1alpha1. No operator watches its namespace, so none stores it again.
can_store_v1alpha1() { [ "${E2E_DEFINITIONS:-true}" = true ]; }
set_storage_version() { # STORES-V1BETA1 STORES-V1ALPHA1
  kubectl patch customresourcedefinition volumes.moorage.io --type json --patch "[{op: replace, path: /spec/versions/0/storage, value: $1},
    {op: replace, path: /spec/versions/1/storage, value: $2}, {op: replace, path: /spec/versions/1/served, value: true}]" >/dev/null
  # Kubernetes does not report when its handlers follow a definition.
  sleep 5
}
apply_ancient() { volume ancient "$1" | s apply --server-side --filename - >/dev/null; } # DELETION-POLICY
ancient() { s get volumes.v1beta1.moorage.io ancient --output json | jq --compact-output --sort-keys "$1"; } # JQ-FILTER

step "install the last release with two clusters"
create_namespaces
if has_claim; then prepare_mounts; else say "SKIPPED: the mounted claim, because E2E_CSI is $E2E_CSI"; fi
install_former "${values[@]}"
if can_store_v1alpha1; then
  set_storage_version false true
  api_version=moorage.io/v1alpha1 apply_ancient Retain
  set_storage_version true false
  former_spec=$(ancient .spec)
fi
{
  volume photos Retain
  volume mounted Retain | sed 's/^  replicas: 3/&\n  mountable: true/'
  cluster | sed 's/count: 4/count: 2/; s/^  api:$/&\n    service: {type: NodePort}/'
  echo ---
  cluster | sed -E 's/name: main/name: second/; s/(nodes|replicas|count): [0-9]/\1: 1/'
} | k apply --filename - >/dev/null
# Two cores need longer for the first start of nine JVMs.
wait_for $((2 * patience)) "the first cluster is Ready" settled 3
wait_for "$patience" "the second cluster is Ready" settled 1 second
for name in photos mounted; do wait_for 60 "volume $name is Ready" volume_complete "$name" 3; done
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
start_client
start_load
if has_claim; then
  static_claim mounted ReadWriteMany mounted client
  pod writer mounted 10001 'sh /e2e/writer.sh writer'
fi
more_writes 30
wait_for 60 "the NodePort answers" node_port_answers
if has_claim; then started writer; fi
mount_lives_with "$E2E_FORMER_IMAGE"
former_service=$(service)
uids >"$work/before"
uids second >"$work/second"

if [ "${E2E_ROLLBACKS:-true}" = true ]; then
  step "a broken release stops at the first node of the first cluster"
  during broken-release
  install "${values[@]}" --set clusterImage="$client_image"
  broken() { get pod/main-node-2 '{.status.containerStatuses[0].restartCount}' | grep '[1-9]'; }
  wait_for "$patience" "a storage node fails to start" broken
  wait_for 60 "the second cluster waits for the first" progressing second "/main is before"
  more_writes 30
  equal "pods of the first cluster that were left alone" "$(uids | comm -12 - "$work/before" | wc -l)" 2
  second_is_untouched
  equal "the image of the mover" "$(get deployment/main-mover '{.spec.template.spec.containers[0].image}' | sed 's/@.*//')" "$image"
  mount_lives_with "$image"

  step "roll back"
  during rollback
  roll_back

  step "upgrade all nodes but the last, and go back"
  during going-back
  # While Helm waited for the driver, the operator could update the last node.
  install "${values[@]}" --wait=false
  two_are_new() { is "$(images app.kubernetes.io/component=storage-node | grep -cxF "$image")" 2; }
  wait_for $((2 * patience)) "two storage nodes have this release" two_are_new
  pause
  for name in main-node-{0,1,2}; do wait_for "$patience" "$name runs" runs "$name"; done
  wait_for "$patience" "the volume has all replicas" volume_complete photos 3
  more_writes 100
  mount_lives_with "$image"
  two_are_new || die "the update did not stop"
  roll_back
  verify
else
  say "SKIPPED: the rollbacks, because E2E_ROLLBACKS is $E2E_ROLLBACKS"
fi

step "upgrade; the second cluster waits for its maintenance window"
during upgrade
change "\"updateStrategy\":{\"windows\":[{\"start\":\"0 $(((10#$(date -u +%H) + 12) % 24)) * * *\",\"duration\":\"1h\"}]}" second
install "${values[@]}"
wait_for $((3 * patience)) "the first cluster runs this release" runs_image main "$image"
recovered
wait_for 60 "the second cluster names its window" progressing second "next window"
second_is_untouched
change '"updateStrategy":{"windows":[]}' second
mount_lives_with "$image"
equal "type, address, traffic policy and NodePorts of the Service" "$(service)" "$former_service"
wait_for 60 "the NodePort answers" node_port_answers

step "compare every acknowledged byte"
stop_load
verify
if has_claim; then
  stop_writer writer
  verify_mounted
fi

step "the second cluster is updated without its window"
wait_for "$patience" "the second cluster runs this release" runs_image second "$image"
wait_for "$patience" "the second cluster has recovered" settled 1 second

if can_store_v1alpha1; then
  step "v1alpha1 is not served, but a resource that was stored with it is read whole, and can be applied"
  if kubectl get --raw "/apis/moorage.io/v1alpha1/namespaces/$system/volumes" >/dev/null 2>&1; then die "v1alpha1 is still served"; fi
  equal "the spec" "$(ancient .spec)" "$former_spec"
  # Kubernetes adds the defaults of the stored version, and only v1beta1 has one for the status.
  equal "the status, which shows that the stored version is still v1alpha1" "$(ancient .status)" null
  apply_ancient Delete
  equal "the applied spec" "$(ancient .spec)" "$(jq --compact-output '.deletionPolicy = "Delete"' <<<"$former_spec")"
else
  say "SKIPPED: the resource of v1alpha1, because E2E_DEFINITIONS is $E2E_DEFINITIONS"
fi
summary
