#!/usr/bin/env bash
# The oracle of the operator's memory. With each set of values that the chart has, a team creates and deletes 300 BucketClaims again and
# again. The operator must never restart, and must keep answering a second team. The scenario prints its waits and its largest memory.
#
# common.sh has more settings.
#   E2E_VALUES    the files of values in the chart's directory; values-small.yaml values-minikube.yaml values.yaml
#   E2E_SECONDS   how long the claims come and go with each of them; 1800
#   E2E_CLAIMS    their number; 300
# Needs: helm jq
# Minutes: 130
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

crowd=$id-crowd other=$id-other count=${E2E_CLAIMS:-300}
delete_more() { kubectl delete namespace "$crowd" "$other" --wait=false; }

manifest() { # NAME
  echo "{apiVersion: $api_version, kind: BucketClaim, metadata: {name: $1},
    spec: {clusterRef: {name: main, namespace: $namespace}, size: 1Mi, deletionPolicy: Delete}}"
  echo ---
}
operators() { kubectl --namespace "$system" get pods --selector app.kubernetes.io/component=operator --output json; }
check_operators() { # notes their anonymous memory
  local machine
  operators >"$work/operators"
  jq --exit-status --argjson uids "$first_uids" '[.items[].metadata.uid] == $uids and all(.items[].status.containerStatuses[]; .restartCount == 0)' \
    "$work/operators" >/dev/null ||
    die "an operator has restarted: $(jq --compact-output '[.items[].status.containerStatuses[].lastState]' "$work/operators")"
  for machine in $(jq --raw-output '[.items[].spec.nodeName] | unique[]' "$work/operators"); do
    kubectl get --raw "/api/v1/nodes/$machine/proxy/stats/summary?only_cpu_and_memory=true" |
      jq --arg system "$system" '.pods[] | select(.podRef.namespace == $system).containers[].memory.rssBytes | select(. > 0) / 1048576 | ceil' >>"$work/mib"
  done
}
timed() { # RECORD COMMAND...: appends the command's seconds to that file
  local start=$SECONDS
  "${@:2}"
  echo $((SECONDS - start)) >>"$work/$1"
}
claim_beside() {
  manifest "beside-$SECONDS" | kubectl --namespace "$other" create --filename - >/dev/null
  kubectl --namespace "$other" wait bucketclaims --all --for condition=Ready --timeout 90s >/dev/null || die "the second team gets no bucket within 90 s"
}
watch_until() { # WHAT COMMAND...
  local limit=$((SECONDS + 3 * patience))
  until "${@:2}"; do
    [ $SECONDS -lt $limit ] || die "timeout: $1"
    check_operators
    timed "beside-$2" claim_beside
    kubectl --namespace "$other" delete bucketclaims --all --wait=false >/dev/null
    sleep 5
  done
}
are_ready() { [ "$(kubectl --namespace "$crowd" get bucketclaims | grep -c ' True ')" = "$count" ]; }
are_gone() {
  local left
  left=$(k get volumes,storageusers --selector "moorage.io/claim-namespace=$crowd" --output name) && [ -z "$left" ]
}
come() {
  for n in $(seq "$count"); do manifest "app-$n"; done | kubectl --namespace "$crowd" create --filename - >/dev/null
  watch_until "all claims are Ready" are_ready
}
go() {
  kubectl delete --raw "/apis/$api_version/namespaces/$crowd/bucketclaims" >/dev/null
  watch_until "all buckets and keys are gone" are_gone
}
spread() { sort -n "$work/$1" | awk '{ all[NR] = $1 } END { printf "median %d, at most %d", all[int((NR + 1) / 2)], all[NR] }'; } # RECORD

create_namespaces
for team in "$crowd" "$other"; do kubectl create namespace "$team" >/dev/null; done
for values in ${E2E_VALUES:-values-small.yaml values-minikube.yaml values.yaml}; do
  step "$count claims come and go with $values"
  install --reset-values --values "$home/charts/moorage/$values" --set watchAllNamespaces=false,bucketClaims.enabled=true
  if ! k get storagecluster main >/dev/null 2>&1; then
    cluster | sed 's/count: 4/count: 1/; s/^    replicas: 2/    replicas: 1/' | k apply --filename - >/dev/null
    change "\"bucketClaims\": [{\"namespaces\": [\"$crowd\", \"$other\"], \"maxSize\": \"10Gi\", \"maxClaims\": $count}]"
  fi
  recovered
  k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
  rm -f "$work"/{mib,beside-*,coming,going}
  touch "$work"/beside-are_{ready,gone}
  first_uids=$(operators | jq --exit-status --compact-output '[.items[] | select(.metadata.deletionTimestamp == null).metadata.uid] | select(length > 0)')
  end=$((SECONDS + ${E2E_SECONDS:-1800}))
  while [ $SECONDS -lt $end ]; do
    timed coming come
    timed going go
    say "Ready after $(tail -n 1 "$work/coming") s, gone after $(tail -n 1 "$work/going") s; MiB: $(spread mib)"
  done
  check_operators
  number "$values, limit $(jq --raw-output '.items[0].spec.containers[0].resources.limits.memory' "$work/operators"): $(wc -l <"$work/coming") times;" \
    "MiB: $(spread mib); seconds until all are Ready: $(spread coming);" \
    "of the second team while they come: $(spread beside-are_ready); while they go: $(spread beside-are_gone)"
done
summary
