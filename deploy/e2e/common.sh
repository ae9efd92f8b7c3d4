# Shared by the scenarios on a real Kubernetes, which set $home before: output, assertions, a cluster, a client, and faults.
#
# They use the Kubernetes of KUBECONFIG, which needs a default StorageClass and room for ten small pods. deploy/e2e.sh runs them.
#   E2E_IMAGE          image of the operator and the clusters; the machines must have it or be able to pull it (required)
#   E2E_CHART          absolute path of a packed chart, such as that of a release; the chart of this checkout
#   E2E_PULL_POLICY    imagePullPolicy of all pods; IfNotPresent
#   E2E_OTHER_PULL_POLICY  that of the pods which also have other images than E2E_IMAGE; E2E_PULL_POLICY
#   E2E_CLIENT_IMAGE   image with sh, curl, tar and sha256sum; curlimages/curl:8.16.0
#   E2E_DEFINITIONS    true: replace the custom resource definitions, which all namespaces share, by those of this checkout;
#                      false: use the installed ones; true
#   E2E_PATIENCE       time limit of a change to the cluster, in seconds; 300
#   E2E_OWNER_CHECKS   false: accept a Kubernetes without the admission plugin OwnerReferencesPermissionEnforcement; true
#   E2E_KEEP           1: delete nothing at the end
#   E2E_MACHINES       label (KEY=VALUE) of five or more machines for the storage nodes. The test DRAINS them. The client needs
#                      another machine. By default the test only evicts its own pods
#   E2E_REPLACE_MACHINE  command that DESTROYS the one of these machines that its argument names, with its local disks, deletes
#                      its Node, and adds a new machine. By default no machine is lost
# Scenario: no
# shellcheck shell=bash disable=SC2154
: "${E2E_IMAGE:?set it to the image to test, such as localhost/moorage:dev}"
export MOORAGE_CLASS_ARCHIVES=off
pull=${E2E_PULL_POLICY:-IfNotPresent} client_image=${E2E_CLIENT_IMAGE:-docker.io/curlimages/curl:8.16.0}
other_pull=${E2E_OTHER_PULL_POLICY:-$pull}
patience=${E2E_PATIENCE:-300} machines=${E2E_MACHINES:-} api_version=moorage.io/v1beta1 disk_gib=2
chart=${E2E_CHART:-$home/charts/moorage}
id=$(basename "$0" .sh)-$(date +%H%M%S)
system=$id-system namespace=$id release=moorage
# The namespace of the pods that mount claims, if there is one.
apps=""
evidence=$home/target/e2e/$(basename "$0" .sh)
work=$(mktemp -d)
image=$E2E_IMAGE

# --- output ------------------------------------------------------------------------------------------------------------------
title="" began=$SECONDS times=()
finish_step() { [ -z "$title" ] || { times+=("$(printf '%5d s  %s' $((SECONDS - began)) "$title")"); printf '   done in %d s\n' $((SECONDS - began)); }; }
step() { finish_step; title=$1 began=$SECONDS; printf '\n== %s\n' "$title"; }
say() { printf '   %s\n' "$*"; }
numbers=()
number() { numbers+=("$*"); say "$*"; }
summary() { finish_step; printf '%s\n' "" "${times[@]}" "" "${numbers[@]}"; }
die() { printf 'FAILED: %s\n' "$*" >&2; exit 1; }
skipped_because=""
skip() { skipped_because=$*; exit 77; } # REASON: ends a scenario that cannot run here

k() { kubectl --namespace "$namespace" "$@"; }
get() { k get "$1" --output "jsonpath=$2"; }
condition() { get "$1" "{.status.conditions[?(@.type=='$2')].status}"; }
reason() { get "$1" "{.status.conditions[?(@.type=='$2')].reason}"; }   # RESOURCE CONDITION
message() { get "$1" "{.status.conditions[?(@.type=='$2')].message}"; } # RESOURCE CONDITION

diagnose() { # for a reader who has only this output
  echo; echo "the step that failed: $title"
  k get storageclusters,volumes,snapshots,pods,persistentvolumeclaims --request-timeout 20s --output wide
  k get storageclusters,volumes,snapshots --request-timeout 20s --output 'jsonpath={range .items[*]}{.kind}/{.metadata.name}{"\n"}{range .status.conditions[*]}  {.type}={.status} {.reason}: {.message}{"\n"}{end}{end}'
  k get events --request-timeout 20s --sort-by .lastTimestamp | tail -n 40
  echo "logs, events and resources are in $evidence"
}
keep_evidence() { # NAMESPACE: of its Secrets, only the names are kept
  local directory=$evidence/$1 ask=(kubectl --namespace "$1" --request-timeout 20s) pod
  mkdir -p "$directory"
  "${ask[@]}" get events --sort-by .lastTimestamp --output wide >"$directory/events.txt"
  "${ask[@]}" get secrets --output name >"$directory/secrets.txt"
  "${ask[@]}" get moorage --output yaml >"$directory/moorage.yaml"
  "${ask[@]}" get all,persistentvolumeclaims,configmaps,poddisruptionbudgets,networkpolicies --output yaml >"$directory/resources.yaml"
  for pod in $("${ask[@]}" get pods --output name); do
    "${ask[@]}" logs "$pod" --all-containers --prefix --tail 20000 >"$directory/${pod#*/}.log" 2>&1
    "${ask[@]}" logs "$pod" --previous --tail 2000 >"$directory/${pod#*/}.previous.log" 2>/dev/null || rm "$directory/${pod#*/}.previous.log"
  done
}
# A scenario may define these anew. The first always runs, and the second deletes what is outside the scenario's namespaces.
before_finish() { :; }
delete_more() { :; }
finish() {
  local code=$? kept
  trap - EXIT
  set +e
  # A signal now ends only the command that runs. The runner kills a clean-up that takes too long.
  trap : INT TERM
  (before_finish)
  if [ "$code" != 0 ] && [ -z "$skipped_because" ]; then
    diagnose >&2
    for kept in "$system" "$namespace" $apps; do keep_evidence "$kept"; done
    kubectl get nodes,persistentvolumes --request-timeout 20s --output yaml >"$evidence/cluster.yaml"
  fi
  # shellcheck disable=SC2046
  kill $(jobs -p) 2>/dev/null
  if [ -z "${E2E_KEEP:-}" ]; then
    if [ -n "$apps" ]; then
      # Pods must be unmounted while the driver is installed.
      kubectl delete namespace "$apps" --timeout 90s
      kubectl delete persistentvolume --selector "e2e=$id" --wait=false
    fi
    (delete_more)
    helm uninstall "$release" --namespace "$system"
    kubectl delete namespace "$namespace" "$system" --wait=false
    kubectl delete clusterrolebinding "$id"
  fi >/dev/null 2>&1
  rm -rf "$work"
  [ "$code" != 0 ] || echo "all steps passed"
  [ -z "$skipped_because" ] || echo "SKIPPED: $skipped_because"
  exit "$code"
}
trap finish EXIT
# Otherwise finish would see the status of the last command that has ended, and could report success.
trap 'exit 130' INT
trap 'exit 143' TERM

# --- conditions and assertions ----------------------------------------------------------------------------------------------------
wait_for() { # SECONDS WHAT COMMAND...
  local limit=$((SECONDS + $1)) what=$2; shift 2
  until "$@" >"$work/wait" 2>&1; do
    [ $SECONDS -lt $limit ] || die "timeout: $what; last output: $(tail -n 3 "$work/wait")"
    sleep 2
  done
}
is() { # ACTUAL EXPECTED
  [ "$1" = "$2" ] || { echo "is '$1', expected '$2'"; return 1; }
}
equal() { is "$2" "$3" >"$work/equal" || die "$1: $(cat "$work/equal")"; }
holds() { is "$(condition "$1" "$2")" True; }
event() { k get events --field-selector "involvedObject.kind=$1,involvedObject.name=$2,type=$3${4:+,reason=$4}" --output name | grep -q .; }

settled() { # NODES [CLUSTER]: all nodes and replicas are ready, every group has a leader, and the operator changes nothing
  k get storagecluster "${2:-main}" --output json | jq --exit-status --argjson nodes "$1" '
    (.status.conditions | INDEX(.type)) as $is | $is.Progressing.message, $is.Degraded.message,
    .status.observedGeneration == .metadata.generation and .status.readyNodes == $nodes and (.status.nodes | length) == $nodes and
    $is.Ready.status == "True" and $is.Progressing.status == "False" and
    all(.status.groups[]; .replicas == .readyReplicas and .leader != null and .leader != "")'
}
volume_complete() { # NAME REPLICAS
  holds "volume/$1" Ready && is "$(get "volume/$1" '{.status.readyReplicas}')" "$2" && [ -n "$(get "volume/$1" '{.status.leader}')" ]
}
leaders_even() { # the numbers of leaders per node differ by at most one
  get storagecluster/main '{range .status.nodes[*]}{.leaders}{"\n"}{end}' |
    awk 'NR == 1 { min = max = $1 } { if ($1 < min) min = $1; if ($1 > max) max = $1 } END { print "leaders from " min + 0 " to " max + 0; exit NR == 0 || max - min > 1 }'
}
uids() { k get pods --selector "app.kubernetes.io/component=storage-node,moorage.io/cluster=${1:-main}" --output 'jsonpath={range .items[*]}{.metadata.name}={.metadata.uid}{"\n"}{end}' | sort; }
restarts() { k get pods --selector app.kubernetes.io/component=storage-node --output 'jsonpath={.items[*].status.containerStatuses[*].restartCount}'; }

as_host() { if [[ $1 == *:* ]]; then echo "[$1]"; else echo "$1"; fi; } # ADDRESS: as a URL has it
leader_metrics() { # metrics of the leading operator, for a token that may read them
  local holder address
  holder=$(kubectl --namespace "$system" get lease "$release" --output 'jsonpath={.spec.holderIdentity}')
  address=$(kubectl --namespace "$system" get pod "$holder" --output 'jsonpath={.status.podIP}')
  k create token default | k exec --stdin client --container client -- \
    sh -c "curl -ksf -H \"Authorization: Bearer \$(cat)\" https://$(as_host "$address"):9091/metrics"
}
kill_operator() { # kills the leading operator without a grace period
  local holder
  holder=$(kubectl --namespace "$system" get lease "$release" --output 'jsonpath={.spec.holderIdentity}')
  [ -n "$holder" ] || die "no operator leads"
  say "killing operator $holder"
  kubectl --namespace "$system" delete pod "$holder" --ignore-not-found --grace-period 0 --force >/dev/null 2>&1
}

# --- the client ---------------------------------------------------------------------------------------------------------------
client() { k exec client --container client -- sh /e2e/client.sh "$@"; }
in_client() { k exec client --container client -- sh -c "$1"; }
verify() { client verify photos /work/ledger || die "a stored file is missing or has other content"; }
acknowledged() { in_client "cat $1 2>/dev/null | wc -l"; }
s3_status() { # PATH CURL-ARGUMENTS: leaves the body in /tmp/answer of the client
  in_client "curl -s -m 60 -o /tmp/answer -w '%{http_code}' --cacert /credentials/ca.crt --aws-sigv4 aws:amz:us-east-1:s3 \
    -u \$(cat /credentials/accessKeyId):\$(cat /credentials/secretAccessKey) -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
    ${2:-} https://main-api:9000/$1"
}
node_port_answers() {
  local machine port
  machine=$(k get pods --selector moorage.io/cluster=main,app.kubernetes.io/component=api-server --output 'jsonpath={.items[0].status.hostIP}')
  port=$(get service/main-api "{.spec.ports[?(@.name=='http')].nodePort}")
  in_client "curl --config /tmp/curlrc -fsS -m 20 -o /dev/null --connect-to '::$(as_host "$machine"):$port' \$API/storage/volumes/photos/files/"
}

start_client() { # a user, and a pod with its keys on a machine that the test leaves alone
  local elsewhere="nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
    {matchExpressions: [{key: ${machines%=*}, operator: NotIn, values: [${machines#*=}]}]}]}}"
  k create configmap client --from-file "$home/deploy/e2e/client.sh" >/dev/null
  k apply --filename - >/dev/null <<YAML
apiVersion: $api_version
kind: StorageUser
metadata:
  name: client
spec:
  clusterRef:
    name: main
  grants:
    - volume: '*'
      access: ReadWrite
YAML
  trusted() { k get secret client --output 'go-template={{index .data "ca.crt" | base64decode}}' | grep CERTIFICATE; }
  wait_for 60 "the client has keys and the CA" trusted
  k apply --filename - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata:
  name: client
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
  affinity: {${machines:+$elsewhere}}
  enableServiceLinks: false
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  containers:
    - name: client
      image: $client_image
      imagePullPolicy: $other_pull
      command: [sh, -c, "trap 'exit 0' TERM; while :; do sleep 1; done"]
      # Without a request, pods that start on its machine take all CPU from it, and it measures its own pauses.
      resources: {requests: {cpu: 100m}}
      env:
        - {name: API, value: "https://main-api:8000"}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: script, mountPath: /e2e}
        - {name: work, mountPath: /work}
        - {name: credentials, mountPath: /credentials, readOnly: true}
  volumes:
    - {name: script, configMap: {name: client}}
    - {name: work, emptyDir: {}}
    - {name: credentials, secret: {secretName: client}}
YAML
  k wait pod/client --for condition=Ready --timeout "${patience}s" >/dev/null
}
start_load() { # writes and reads steadily until stop_load
  in_client 'rm -f /work/stop /work/gaps; echo nothing >/work/event'
  client load photos "load-$SECONDS/" /work/ledger /work/stop >"$work/load" 2>&1 & load=$!
}
during() { in_client "echo $1 >/work/event.new; mv /work/event.new /work/event"; } # NAME of what the load lives through from now on
stop_load() { # prints the longest times without a write and without a read for each name of "during"
  in_client 'touch /work/stop'
  wait "$load" || die "the steady client failed: $(cat "$work/load")"
  sed -n '/succeeded after/s/^/   /p' "$work/load"
  in_client 'cat /work/gaps' | awk '
    { for (i = 0; i < 2; i++) { e = i ? $1 : "(all)"; count[e, $2]++; retries[e] += $4; if ($3 > gap[e, $2]) gap[e, $2] = $3 } }
    END { for (e in retries) printf "%-15s %5d writes, %5d reads, %3d retries; at most %.1f s without a write, %.1f s without a read\n",
      e, count[e, "write"], count[e, "read"], retries[e], gap[e, "write"] / 100, gap[e, "read"] / 100 }' | sort >"$work/gaps"
  while read -r line; do number "$line"; done <"$work/gaps"
}

# --- resources ----------------------------------------------------------------------------------------------------------------
is_defined() { # CUSTOM-RESOURCE-DEFINITION
  local found
  found=$(kubectl get customresourcedefinition "$1" --ignore-not-found --output name) || die "cannot tell whether Kubernetes has $1"
  [ -n "$found" ]
}
define() { # DEFINITION GO-MODULE PATH
  if is_defined "$1"; then return; fi
  local module
  module=$(cd "$work" && go mod download -json "$2") || die "cannot download $2: $(jq --raw-output .Error <<<"$module")"
  kubectl apply --server-side --filename "$(jq --raw-output .Dir <<<"$module")/$3" >/dev/null
}
define_gateway_api() { define backendtlspolicies.gateway.networking.k8s.io sigs.k8s.io/gateway-api@v1.5.1 config/crd/standard; }
need_local_machine() { # sets $machine to its address
  machine=$(kubectl get nodes --output 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}')
  [[ $(ip -brief address) == *" $machine/"* ]] || skip "Kubernetes does not run on this machine, so Traefik would not reach its pods"
}
# Some provisioners give a retained disk to the next claim of its name, and the scenario would then delete that disk's data.
need_unused() { # NAMESPACE...: for a scenario that must use these names
  local name taken
  for name; do
    taken=$(kubectl get namespace "$name" --ignore-not-found --output name)
    taken+=$(kubectl get persistentvolumes --output "jsonpath={range .items[?(@.spec.claimRef.namespace=='$name')]} pv/{.metadata.name}{end}")
    [ -z "$taken" ] || skip "needs the namespace $name for itself, but found $taken"
  done
}
create_namespaces() {
  kubectl create namespace "$system" >/dev/null
  kubectl create namespace "$namespace" >/dev/null
  kubectl label namespace "$system" "$namespace" pod-security.kubernetes.io/enforce=restricted >/dev/null
}
change() { k patch storagecluster "${2:-main}" --type merge --patch "{\"spec\":{$1}}" >/dev/null; } # FIELDS-AS-JSON [CLUSTER]
use_outside_certificate() { # for the clusters that follow. Like one of a public CA, it has no name of a Service, and no ca.crt
  openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=files.example.org -addext subjectAltName=DNS:files.example.org \
    -keyout "$work/outside.key" -out "$work/outside.crt" 2>"$work/openssl" || die "openssl: $(cat "$work/openssl")"
  k create secret tls files-tls --cert "$work/outside.crt" --key "$work/outside.key" >/dev/null
  api_tls='tls: {secretName: files-tls}'
}
require_owner_checks() { # after install: the operator has no right to the finalizers of pods, so the plugin refuses this owner
  [ "${E2E_OWNER_CHECKS:-true}" = true ] || { say "SKIPPED: OwnerReferencesPermissionEnforcement"; return; }
  k create --dry-run=server --as "system:serviceaccount:$system:$release" --filename - >"$work/owner" 2>&1 <<YAML || true
apiVersion: v1
kind: ConfigMap
metadata:
  name: owned
  ownerReferences: [{apiVersion: v1, kind: Pod, name: owner, uid: "0", blockOwnerDeletion: true}]
YAML
  grep -q blockOwnerDeletion "$work/owner" ||
    die "enable the admission plugin OwnerReferencesPermissionEnforcement, or set E2E_OWNER_CHECKS=false: $(cat "$work/owner")"
}
cluster() { # the StorageCluster at the beginning
  cat <<YAML
apiVersion: $api_version
kind: StorageCluster
metadata:
  name: main
spec:
  nodes: 3
  groups:
    - replicas: 3
      count: 4
  imagePullPolicy: $pull
  storage:
    size: ${disk_gib}Gi
    whenScaled: Delete
  selfHealing:
    replaceAfter: 2m
    replaceDiskAfter: 1m
  placement:
    nodeSelector: {${machines/=/: }}
    antiAffinity: $([ -n "$machines" ] && echo Required || echo Preferred)
  resources:
    requests: {cpu: 20m, memory: 512Mi}
    limits: {memory: 768Mi}
  api:
    replicas: 2
    ${api_tls:-}
    # Comparisons must read from the storage nodes.
    cache: {memorySize: 0}
    resources:
      requests: {cpu: 20m, memory: 256Mi}
      limits: {memory: 512Mi}
YAML
}
volume() { # NAME DELETION-POLICY
  printf 'apiVersion: %s\nkind: Volume\nmetadata:\n  name: %s\nspec:\n  clusterRef:\n    name: main\n  replicas: 3\n  deletionPolicy: %s\n---\n' "$api_version" "$1" "$2"
}
back_up() { # NAME VOLUME: into the volume "backups", with the Secret "backup-key"
  k apply --filename - >/dev/null <<YAML
apiVersion: $api_version
kind: Backup
metadata: {name: $1}
spec:
  source: {volumeRef: {name: $2}}
  repository:
    url: s3://backups/repository
    endpoint: https://main-api.$namespace.svc:9000
    credentialsSecretRef: {name: client}
    keySecretRef: {name: backup-key}
YAML
}
# Restricts the operator to the namespace of this test, so that it does not take over other clusters on this Kubernetes.
install() { # MORE-HELM-ARGUMENTS...
  local skips_definitions=false
  # Helm 4 would apply the chart's definitions itself, and fail with a conflict if those of another release are installed.
  if is_defined volumes.moorage.io; then skips_definitions=true; fi
  helm upgrade --install "$release" "$chart" --namespace "$system" --create-namespace --skip-crds="$skips_definitions" \
    --set "watchNamespaces={$namespace}" --set definitions.apply="${E2E_DEFINITIONS:-true}" \
    --set image.repository="${image%:*}",image.tag="${image##*:}",image.pullPolicy="$pull" \
    --set operator.logFormat=text,operator.resources.requests.cpu=20m,operator.resources.requests.memory=256Mi --wait --timeout "${patience}s" "$@" >/dev/null
}
install_former() { # MORE-HELM-ARGUMENTS...
  local others
  if [ "${E2E_DEFINITIONS:-true}" = true ] && is_defined storageclusters.moorage.io; then
    others=$(kubectl get storageclusters --all-namespaces --output 'jsonpath={.items[*].metadata.namespace}')
    [ -z "$others" ] || skip "the definitions of the earlier release would drop newer fields from the clusters in: $others"
  fi
  image=$E2E_FORMER_IMAGE chart=$E2E_FORMER_CHART install "$@"
}

# --- faults -------------------------------------------------------------------------------------------------------------------
nodes() { get storagecluster/main '{.spec.nodes}'; }
recovered() { wait_for "$patience" "the cluster has recovered" settled "$(nodes)"; }
node_status() { get storagecluster/main "{.status.nodes[?(@.name=='$1')].$2}"; } # POD FIELD
machine_of() { get "pod/$1" '{.spec.nodeName}'; }
all_new() { uids >"$work/now" && is "$(comm -12 "$work/now" "$work/before" | wc -l)" 0; } # no pod of $work/before is left
kill_pods() { k delete pod "$@" --grace-period 0 --force >/dev/null 2>&1; }
runs() { holds "pod/$1" Ready; }

evict() { # POD: fails while the disruption budget forbids it
  printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"}}' "$1" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" --filename -
}
drain() { # POD...: their machines, each as soon as the disruption budget allows it
  local pod machine
  for pod; do
    if [ -z "$machines" ]; then wait_for "$patience" "$pod is evicted" evict "$pod"; continue; fi
    machine=$(machine_of "$pod")
    kubectl drain "$machine" --ignore-daemonsets --delete-emptydir-data --timeout "${patience}s" >"$work/drain" 2>&1 ||
      { kubectl uncordon "$machine"; die "$machine cannot be drained: $(tail -n 3 "$work/drain")"; }
    kubectl uncordon "$machine" >/dev/null
  done
  all_run() { is "$(k get pods --selector app.kubernetes.io/component=storage-node | grep -c '1/1 *Running')" "$(nodes)"; }
  wait_for "$patience" "all storage nodes run again" all_run
}
replace_node() { # POD COMMAND...: the command destroys the pod's disk
  local pod=$1 was members
  was=$(node_status "$pod" id)
  [ -n "$was" ] || die "the status has no id of $pod"
  "${@:2}" >/dev/null
  another() { local now; now=$(node_status "$pod" id); [ -n "$now" ] && [ "$now" != "$was" ]; }
  wait_for "$patience" "$pod is a new node" another
  recovered
  members=$(get storagecluster/main '{.status.groups[*].members[*].nodeId}')
  [[ " $members " != *" $was "* ]] || die "the former $pod is still a member of a group"
}
delete_disk() { k delete persistentvolumeclaim "data-$1" --wait=false; kill_pods "$1"; kill_operator; }
lose_disk() { replace_node "$1" delete_disk "$1"; }
need_machines() { # COUNT: with E2E_MACHINES, each storage node needs a machine of its own
  local count
  [ -n "$machines" ] || return 0
  count=$(kubectl get nodes --selector "$machines" --output name | wc -l)
  [ "$count" -ge "$1" ] || skip "needs $1 machines with the label $machines, and there are $((count))"
}
can_lose_machines() { [ -n "$machines" ] && [ -n "${E2E_REPLACE_MACHINE:-}" ]; }
lose_machine() { replace_node "$1" sh -c "$E2E_REPLACE_MACHINE $(machine_of "$1")"; }

on_disk() { k exec "$1" --container storage-node -- sh -c "cd /var/lib/moorage && $2"; } # POD COMMAND
# Some provisioners hand out directories of the machine's own disk, which must not be filled.
can_fill_disks() {
  local size
  size=$(on_disk main-node-0 'df --output=size -BG . | tail -n 1 | tr -dc 0-9') || die "cannot read the size of a disk"
  [ "$size" -le "$disk_gib" ]
}
fill_disk() { # POD: to the last byte, until the operator reports it
  on_disk "$1" 'fallocate -l $(($(df --output=avail -k . | tr -dc 0-9) - 8192))K filler; cat /dev/zero >>filler; true' 2>/dev/null
  wait_for 90 "the cluster reports the full disk" holds storagecluster/main Degraded
  say "$(get storagecluster/main "{.status.conditions[?(@.type=='Degraded')].message}" | cut -c 1-200)"
  more_writes 50
  wait_for 90 "the disk has room again" on_disk "$1" 'rm filler'
  recovered
}
more_writes() { # COUNT: waits for the steady client
  local wanted=$(($(acknowledged /work/ledger) + $1))
  enough() { [ "$(acknowledged /work/ledger)" -ge "$wanted" ]; }
  wait_for "$patience" "$1 more writes" enough
}
