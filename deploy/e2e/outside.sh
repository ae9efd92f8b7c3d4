#!/usr/bin/env bash
# A client in another network namespace reaches one cluster in three ways: through Traefik by a Gateway and by the chart's Ingress, and by
# a NodePort. outside.py is that client. Meanwhile the CA is rotated, and all pods are updated.
#
# Traefik runs on this machine, which must therefore reach the pods. It gets the options of docs/how-to/reach-a-cluster-from-outside.md.
# The test installs the definitions of the Gateway API and of Traefik from their Go modules, unless Kubernetes has them. It stores 9 GiB.
#   E2E_PYTHON   a Python 3.15 or newer that has boto3; python3
# Needs: helm jq openssl curl root ip traefik go java
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

python=${E2E_PYTHON:-python3} disk_gib=8
edge=203.0.113.1 outsider=203.0.113.7 port=18443 network=moorage-outside
"$python" -c 'import boto3' 2>/dev/null || skip "$python lacks boto3; set E2E_PYTHON"
need_local_machine
if is_defined httproutes.gateway.networking.k8s.io && ! is_defined backendtlspolicies.gateway.networking.k8s.io; then
  skip "needs the Gateway API 1.4 or newer, and does not replace the installed one"
fi

ip netns add "$network"
delete_more() {
  ip netns delete "$network"
  rm -rf "/etc/netns/$network"
  kubectl delete gatewayclass "$id"
}

problems() { get storagecluster/main "{.status.conditions[?(@.type=='Degraded')].reason} {.status.furtherProblems[*].reason}"; }
reports() { problems | grep -w "$1"; }
api_status() { is "$(get storagecluster/main "{.status.api.$1}")" "$2"; }
node_port() { get service/main-api "{.spec.ports[?(@.port==$1)].nodePort}"; }
secret() { k get secret root --output "go-template={{index .data \"$1\" | base64decode}}"; }
outside() { # COMMAND WAY
  local urls=("https://files.$2.test:$port" "https://s3.$2.test:$port")
  [ "$2" != nodeport ] || urls=("https://main-api.$namespace.svc:$rest_port" "https://s3.nodeport.test:$s3_port")
  ip netns exec "$network" env -u HTTPS_PROXY -u https_proxy AWS_EC2_METADATA_DISABLED=true MOORAGE_CREDENTIALS="$work/credentials" \
    CLIENT_ADDRESS="$outsider" STOP_FILE="$work/stop" "$python" "$home/deploy/e2e/outside.py" "$1" "${urls[@]}" "$work/trusted.crt"
}
start_all() { # COMMAND
  clients=()
  for way in gateway ingress nodeport; do
    outside "$1" "$way" >"$work/$way.log" 2>&1 &
    clients+=("$!:$way")
  done
}
await_all() {
  for one in "${clients[@]}"; do
    wait "${one%:*}" || die "by ${one#*:}: $(tail -n 5 "$work/${one#*:}.log")"
    [ ! -s "$work/${one#*:}.log" ] || number "$(tail -n 1 "$work/${one#*:}.log")"
  done
}
from_outside() { ip netns exec "$network" curl --silent --show-error --noproxy '*' --cacert "$work/trusted.crt" "$@"; }
answers() { is "$(from_outside --output /dev/null --write-out '%{http_code}' "https://$2:$port/")" "$1"; } # STATUS HOST
warnings() { # of the API server that answers at the port for administration
  curl --silent --show-error --fail --noproxy '*' --cacert "$work/trusted.crt" --user "$(secret accessKeyId):$(secret secretAccessKey)" \
    --connect-to "::$(get service/main-admin '{.spec.clusterIP}'):" https://main-admin:8001/storage/health | jq --raw-output '.ruleWarnings[]?'
}
warns() { warnings | grep "aws:SourceIp.*$1"; }

step "start a cluster that names a Gateway, and get a finding for each missing part"
ip link add outside0 type veth peer name eth0 netns "$network"
# Only these two addresses are taken, because this machine may need others of their network.
ip address add "$edge" peer "$outsider" dev outside0
ip link set outside0 up
ip -netns "$network" address add "$outsider" peer "$edge" dev eth0
ip -netns "$network" link set eth0 up
ip -netns "$network" route add default via "$edge"
mkdir -p "/etc/netns/$network"
echo "$edge" {files,s3,photos.s3}.{gateway,ingress}.test >"/etc/netns/$network/hosts"
echo "$machine" {s3,photos.s3}.nodeport.test "main-api.$namespace.svc" >>"/etc/netns/$network/hosts"
create_namespaces
install --set operator.replicas=1,ingress.enabled=true,ingress.cluster=main,ingress.tlsSecret=edge \
  --set ingress.host=files.ingress.test,ingress.s3Host=s3.ingress.test
# Traefik's requests come from this machine's address in the network of the pods.
pod=$(kubectl --namespace "$system" get pods --selector app.kubernetes.io/component=operator --output 'jsonpath={.items[0].status.podIP}')
proxy=$(ip -json route get "$pod" | jq --raw-output '.[0].prefsrc')
cluster | k patch --local --filename - --type merge --output yaml --patch "spec:
  api:
    gateway: {name: edge, namespace: $system, host: files.gateway.test, s3Host: s3.gateway.test, port: $port}
    service: {type: NodePort, annotations: {traefik.ingress.kubernetes.io/service.serversscheme: https}}
    s3: {domains: [s3.ingress.test, s3.nodeport.test]}
    trustedProxies: ['$proxy']" | k apply --filename - >/dev/null
volume photos Delete | k apply --filename - >/dev/null
printf 'apiVersion: %s\nkind: StorageUser\nmetadata: {name: root}\nspec: {clusterRef: {name: main}, clusterRole: Admin}\n' "$api_version" |
  k apply --filename - >/dev/null
is_defined httproutes.gateway.networking.k8s.io ||
  wait_for 90 "the missing definitions are reported" reports GatewayApiMissing
define_gateway_api
define serverstransports.traefik.io github.com/traefik/traefik/v3@v3.7.11 docs/content/reference/dynamic-configuration/kubernetes-crd-definition-v1.yml
wait_for 90 "the missing Gateway is reported" reports RouteNotAccepted

openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=edge -keyout "$work/edge.key" -out "$work/edge.crt" \
  -addext "subjectAltName=$(echo DNS:{files,s3,photos.s3}.{gateway,ingress}.test | tr ' ' ,)" 2>"$work/openssl" || die "openssl: $(cat "$work/openssl")"
for each in "$system" "$namespace"; do kubectl --namespace "$each" create secret tls edge --cert "$work/edge.crt" --key "$work/edge.key" >/dev/null; done
gateway() { # FROM-NAMESPACES
  kubectl --namespace "$system" apply --filename - >/dev/null <<YAML
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: $id}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: $id
  listeners:
    - {name: web, protocol: HTTP, port: $((port + 1)), allowedRoutes: {namespaces: {from: All}}}
    - {name: websecure, protocol: HTTPS, port: $port, tls: {certificateRefs: [{name: edge}]}, allowedRoutes: {namespaces: {from: $1}}}
YAML
}
gateway Same
mkdir -p "$evidence"
mapfile -t options < <(sed -n 's/^ *- \(--entryPoints\.websecure\..*\)/\1/p' "$home/docs/how-to/reach-a-cluster-from-outside.md")
traefik --global.checkNewVersion=false --global.sendAnonymousUsage=false --log.level=WARN --log.noColor \
  --providers.kubernetesGateway.namespaces="$system,$namespace" --providers.kubernetesIngress.namespaces="$namespace" \
  --providers.kubernetesCRD.namespaces="$namespace" --entryPoints.web.address="$edge:$((port + 1))" \
  --entryPoints.websecure.address="$edge:$port" --entryPoints.websecure.http.tls=true "${options[@]}" >"$evidence/traefik.log" 2>&1 &
is_refused() { get storagecluster/main '{.status}' | grep NotAllowedByListeners; }
wait_for 90 "the Gateway's refusal is reported" is_refused
api_status externalEndpoint "" || die "the status shows an address that does not work"

step "the Gateway accepts the routes, and the status shows their addresses"
gateway All
wait_for 90 "the status has the address of REST" api_status externalEndpoint "https://files.gateway.test:$port"
wait_for 30 "the status has the address of S3" api_status externalS3Endpoint "https://s3.gateway.test:$port"
recovered
k wait storagecluster/main --for condition=Degraded=false --timeout "${patience}s" >/dev/null
k wait volume/photos storageuser/root --for condition=Ready --timeout "${patience}s" >/dev/null
k annotate storagecluster main moorage.io/rotate-ca=1 >/dev/null
authorities() { is "$(get configmap/main-ca '{.data.ca\.crt}' | tee "$work/ca.crt" | grep -c BEGIN)" "$1"; }
wait_for "$patience" "clients are given both CAs" authorities 2
cat "$work/edge.crt" "$work/ca.crt" >"$work/trusted.crt"
printf '[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n' "$(secret accessKeyId)" "$(secret secretAccessKey)" >"$work/credentials"
rest_port=$(node_port 8000) s3_port=$(node_port 9000)
for way in gateway ingress; do wait_for 60 "S3 answers by $way" answers 403 "s3.$way.test"; done
equal "the answer to plain HTTP" "$(from_outside --output /dev/null --write-out '%{http_code}' "http://s3.gateway.test:$((port + 1))/")" 404

step "keys, links, a watch, the console, policies and the audit log"
outside policy gateway
equal "warnings while all addresses are known" "$(warnings 2>&1)" ""
start_all check
await_all
k logs --selector app.kubernetes.io/component=api-server --tail -1 | grep '"address"' >"$work/audit"
for way in gateway ingress nodeport; do
  equal "addresses in the audit log by $way" "$(grep "private/$way" "$work/audit" | grep -o '"address":"[^"]*"' | sort -u)" "\"address\":\"$outsider\""
done

step "uploads of 1 GiB that last over a minute"
start_all upload
await_all

step "update all pods under load, and finish the CA's rotation"
start_all load
uids >"$work/before"
change '"podTemplate":{"metadata":{"annotations":{"example.org/round":"2"}}},"api":{"podTemplate":{"metadata":{"annotations":{"example.org/round":"2"}}}}'
wait_for $((2 * patience)) "all storage nodes are updated" all_new
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
recovered
wait_for 600 "only the new CA is trusted" authorities 1
touch "$work/stop"
await_all
cat "$work/edge.crt" "$work/ca.crt" >"$work/trusted.crt"
for way in gateway ingress; do answers 403 "s3.$way.test" || die "Traefik does not follow the new CA by $way"; done

step "a policy on addresses gets a warning while the Service hides them"
change '"api":{"service":{"externalTrafficPolicy":"Cluster"}}'
wait_for 60 "the warning" warns externalTrafficPolicy
say "$(warnings)"

step "without the fields, the operator removes its routes"
change '"api":{"gateway":null,"service":{"type":"ClusterIP","externalTrafficPolicy":null,"annotations":null}}'
are_gone() { is "$(k get httproutes,backendtlspolicies,serverstransports --output name)" ""; }
wait_for 60 "routes, policy and transport are gone" are_gone
wait_for 30 "the status has no outside address" api_status externalEndpoint ""
wait_for 30 "the Gateway no longer serves the cluster" answers 404 s3.gateway.test
summary
