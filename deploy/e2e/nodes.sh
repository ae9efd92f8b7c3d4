#!/usr/bin/env bash
# Changes the number of storage nodes. Fails unless a manifest can be applied again after autoscaling, the REST API removes an autoscaled
# node, Karpenter's taint empties a machine, and a dead node can be scaled away.
#
# common.sh says what it needs, and has more settings. This test also needs E2E_MACHINES, and TAINTS those machines for a while.
set -euo pipefail
: "${E2E_MACHINES:?set it to the label of four or more machines}"
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

taint=karpenter.sh/disrupted:NoSchedule
untaint() { # returns the exit code of the previous command, for finish
  local code=$? machine
  for machine in $(kubectl get nodes --selector "$machines" --output 'jsonpath={.items[*].metadata.name}'); do
    kubectl taint node "$machine" "$taint-" >/dev/null 2>&1 || true
  done
  return "$code"
}
trap 'untaint && :; finish' EXIT

apply_manifest() { # MIN-NODES
  { cluster | sed 's/replicas: 2/replicas: 1/; s/count: 4/count: 2/; s/replaceAfter: 2m/replaceAfter: 30s/; /replaceDiskAfter/d'
    echo "  autoscaling: {minNodes: $1, maxNodes: 4, targetUsedPercent: 95, coolDown: 1h}"; } |
    k apply --server-side --field-manager git --filename - >/dev/null
}
choice() { get storagecluster/main '{.metadata.annotations.moorage\.io/autoscaled-nodes}'; }
remove_last() { # prints the response
  jq --raw-output '.data | "user = \"\(.accessKeyId | @base64d):\(.secretAccessKey | @base64d)\""' "$work/admin" |
    k exec --stdin client --container client -- \
      curl -sS -m 60 --config - --cacert /credentials/ca.crt -X DELETE https://main-admin:8001/storage/nodes/main-node-3
}
is_drained() { is "$(node_status "$1" state)" Drained; }

step "autoscaling adds a node, and the manifest still applies"
create_namespaces
install --set operator.replicas=1
apply_manifest 4
volume photos Delete | k apply --filename - >/dev/null
k apply --filename - >/dev/null <<YAML
apiVersion: $api_version
kind: StorageUser
metadata: {name: boss}
spec: {clusterRef: {name: main}, clusterRole: Operator}
YAML
wait_for "$patience" "the cluster has four nodes" settled 4
apply_manifest 4
equal "spec.nodes" "$(nodes)" 3
equal "the choice of autoscaling" "$(choice)" "nodes=4,spec.nodes=3"
wait_for "$patience" "volume photos is Ready" volume_complete photos 3
start_client
start_load
more_writes 10
stop_load

step "the REST API removes that node, also if the request is repeated"
apply_manifest 3
k get secret boss --output json >"$work/admin"
# The pause keeps the node until the second request.
change '"paused":true'
is_removed() { remove_last | jq --exit-status '., .name == "main-node-3"'; }
wait_for 60 "the request is accepted" is_removed
is_removed >"$work/again" || die "the second response is about something else: $(cat "$work/again")"
equal "the choice of autoscaling" "$(choice)" ""
k scale storagecluster/main --replicas 4 >/dev/null
change '"paused":false'
recovered

step "Karpenter's taint empties a machine"
change '"storage":{"whenMachineDrained":"Delete"}'
kubectl taint node "$(machine_of main-node-0)" "$taint" >/dev/null
wait_for "$patience" "main-node-0 is drained" is_drained main-node-0
change '"storage":{"whenMachineDrained":"Retain"}'
recovered

step "a dead node is scaled away"
kubectl taint nodes --selector "$machines" --overwrite "$taint" >/dev/null
kill_pods main-node-3
k scale storagecluster/main --replicas 3 >/dev/null
recovered
verify
untaint
equal "machines that keep the taint" "$(kubectl get nodes --selector "$machines" --output 'jsonpath={.items[*].spec.taints}' | grep -cF "${taint%:*}" || true)" 0
summary
