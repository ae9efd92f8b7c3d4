#!/usr/bin/env bash
# Troubles that need a real Kubernetes. Each row causes one, tries a write, and checks that the health route, the metric, the console and
# the status of the resource agree. Then it follows the remedy, and waits until no finding is left.
#
#   deploy/e2e/troubles.sh [REASON...]
#
# Without arguments it runs all rows, which are at the end of this file. It needs promtool, which evaluates the chart's alerts on the
# scraped findings. common.sh has more settings.
# Needs: helm jq promtool
# shellcheck disable=SC2329 # trouble and wait_for call the functions
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
for word; do grep -q "^trouble $word " "$0" || { echo "there is no row '$word'; see the end of $0" >&2 && exit 64; }; done
chosen="$*"
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
command -v promtool >/dev/null || skip "needs promtool, which comes with Prometheus"

# Calls the API server at its own address, because the Service drops it during an outage.
call() { # PATH CURL-OPTIONS...
  k exec client --container client -- curl --silent --show-error --max-time 40 --cacert /credentials/ca.crt --connect-to "::$server:8001" \
    --user "$key" --cookie /work/cookies --cookie-jar /work/cookies "${@:2}" "https://main-admin:8001/$1"
}
secret() { k get secret root --output "go-template={{index .data \"$1\" | base64decode}}"; }
writes() { is "$(call "storage/volumes/photos/files/$SECONDS-$RANDOM" --request PUT --data x --output /dev/null --write-out '%{http_code}')" "$1"; }
# The disks of the machines may really fill up.
is_well() { call storage/health | jq --compact-output --exit-status '[.findings[] | select(.reason != "DisksFilling")] | ., length == 0'; }
is_shown() { # REASON SEVERITY RESOURCE
  call storage/health | jq --compact-output --exit-status --arg row "$*" '[.findings[] | "\(.reason) \(.severity) \(.resource)"] | ., any(. == $row)' &&
    call storage/metrics >"$work/metrics" && grep -F "moorage_finding{reason=\"$1\",resource=\"$3\"" "$work/metrics"
}
in_console() { call console/ >"$work/page" && grep -F "$2, $1" "$work/page"; }                                             # REASON RESOURCE
in_status() { k get "$2" --output json | jq --exit-status --arg reason "$1" 'any(.status | .. | .reason?; . == $reason)'; } # REASON RESOURCE
is_retried() { [ -n "$(get statefulset/main-node '{.metadata.annotations.moorage\.io/retried-at}')" ]; }
alerts() { # REASON SEVERITY
  grep '^moorage_finding{' "$work/metrics" | jq --raw-input --null-input --arg rules "$home/charts/moorage/alerts/rules.yaml" --arg reason "$1" --arg severity "$2" '
    {rule_files: [$rules], tests: [{interval: "1m", input_series: [inputs | {series: sub(" [^ ]*$"; ""), values: "1x40"}], promql_expr_test: [{
      expr: "group(ALERTS{alertstate=\"firing\", reason=\"\($reason)\", severity=\"\($severity)\"})",
      eval_time: "35m", exp_samples: [{labels: "{}", value: 1}]}]}]}' >"$work/alerts.json"
  promtool test rules "$work/alerts.json" >/dev/null
}
trouble() { # REASON SEVERITY RESOURCE STATUS-OF-A-WRITE CAUSE REMEDY FURTHER-CHECKS...
  [[ -z $chosen || " $chosen " == *" $1 "* ]] || return 0
  local check
  step "$1"
  "$5" >/dev/null
  wait_for "$patience" "the finding is shown" is_shown "$1" "$2" "$3"
  alerts "$1" "$2" || die "the finding raises no $2 alert"
  wait_for 60 "a write gets $4" writes "$4"
  for check in "${@:7}"; do wait_for 60 "the check $check passes" "$check" "$1" "$3"; done
  "$6" >/dev/null
  wait_for "$patience" "no finding is left" is_well
  wait_for 60 "a write succeeds" writes 201
}

delete_claim() { k delete persistentvolumeclaim data-main-node-2 --wait=false; }
delete_its_pod() { replace_node main-node-2 k delete pod main-node-2; }
scale_operator() { kubectl --namespace "$system" scale "deployment/$release" --replicas "$1"; }
has_no_operator() { [ -z "$(kubectl --namespace "$system" get pods --selector app.kubernetes.io/component=operator --field-selector status.phase=Running --output name)" ]; }
stop_operator() { scale_operator 0 && wait_for 90 "the operator has stopped" has_no_operator; }
start_operator() { scale_operator 1; }
# A quota keeps deleted pods from coming back.
has_quota() { [ -n "$(get resourcequota/no-pods '{.status.hard.pods}')" ]; }
stop_pods() { k create quota no-pods --hard pods=0 && wait_for 60 "the quota is in force" has_quota && k delete pod "$@"; }
allow_pods() { k delete quota no-pods && start_operator; }
stop_node() { stop_pods main-node-2; }
stop_mover() { stop_pods --selector app.kubernetes.io/component=mover; }
stop_majority_and_operator() { stop_operator && stop_pods main-node-1 main-node-2; }
stop_majority() { stop_pods main-node-1 main-node-2; }
# A storage node refuses to start with this timeout.
break_config() { change '"config":{"raft.election-timeout":"1ms"},"updateStrategy":{"nodeTimeout":"1m"}'; }
restore_config() { change '"config":null,"updateStrategy":{"nodeTimeout":"15m"}'; }
withdraw_rights() { stop_operator && k delete rolebinding main-api; }

step "a healthy cluster has no findings"
create_namespaces
install --set operator.replicas=1
cluster | sed 's/^    replicas: 2$/    replicas: 1/' | k apply --filename - >/dev/null
volume photos Retain | k apply --filename - >/dev/null
printf 'apiVersion: %s\nkind: StorageUser\nmetadata: {name: root}\nspec: {clusterRef: {name: main}, clusterRole: Admin}\n' "$api_version" | k apply --filename - >/dev/null
recovered
start_client
wait_for 60 "the administrator has a key" holds storageuser/root Ready
key=$(secret accessKeyId):$(secret secretAccessKey)
server=$(k get pods --selector app.kubernetes.io/component=api-server --output 'jsonpath={.items[0].status.podIP}')
wait_for "$patience" "there is no finding" is_well
call console/sign-in --fail --data-urlencode "key=${key%%:*}" --data-urlencode "secret=${key#*:}" >/dev/null

# Each row ends with its FindingKind, which TroubleRowsTest reads.
trouble ClaimDeleted critical StorageCluster/main 201 delete_claim delete_its_pod in_console in_status # CLAIM_DELETED
trouble NodesSilent warning StorageCluster/main 201 stop_node allow_pods in_console in_status # REPLICAS_LOST
trouble MoverUnavailable warning StorageCluster/main 201 stop_mover allow_pods in_console # MOVER_UNAVAILABLE
trouble StateUnknown warning StorageCluster/main 201 withdraw_rights start_operator in_console # STATE_UNKNOWN
trouble OperatorSilent warning StorageCluster/main 201 stop_operator start_operator in_console # OPERATOR_SILENT
trouble UpdateStuck warning StorageCluster/main 201 break_config restore_config in_console in_status # UPDATE_STUCK
trouble PodsRefused critical StorageCluster/main 503 stop_majority allow_pods in_status is_retried # CLUSTER_NOT_READY
trouble NoLeader critical Volume/photos 503 stop_majority_and_operator allow_pods # NO_LEADER
summary
