#!/usr/bin/env bash
# Two teams type docs/how-to/claim-a-bucket.md. Then each client of that page's table stores and reads an object in the page's pod, with
# only its line from the table. At last a page in Chromium uploads a file by a presigned link, through a Gateway of Traefik.
#
# The pod gets the clients from a directory of this machine, and Traefik runs here. common.sh has more settings.
#   E2E_JAVA_IMAGE   image of Debian or Ubuntu with curl and a JDK 25; eclipse-temurin:25
#   E2E_CLIENT_TOOLS directory in which the clients are installed and stay; target/e2e-clients
# Needs: helm jq openssl ip python3 traefik go npm micromamba apt-get chromium
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
# shellcheck source=deploy/e2e/blocks.sh
. "$home/deploy/e2e/blocks.sh"

shop=$id-shop blog=$id-blog page=how-to/claim-a-bucket.md tools=${E2E_CLIENT_TOOLS:-$home/target/e2e-clients}
apps=$shop port=18445 origin=http://127.0.0.1:18446
before_finish() { show_failed_section; }
delete_more() { kubectl delete "namespace/$blog" "gatewayclass/$id" --wait=false; }
need_local_machine

type_as() { # TEAM HEADING: the page's pod only waits, and has the clients
  substitutions=(-e "s/namespace\(:\{0,1\}\) storage/namespace\1 $namespace/" -e "s/namespace shop/namespace $1/" -e "s/\[shop\]/[$1]/"
    -e "s|image: .*|image: ${E2E_JAVA_IMAGE:-docker.io/library/eclipse-temurin:25}|" -e 's/command: .*/command: [sleep, "3600"]/'
    -e "s/^  restartPolicy: .*/  terminationGracePeriodSeconds: 1/" -e "s/--for jsonpath.*=Succeeded/--for condition=Ready/"
    -e "s|^      volumeMounts:|&\n        - {name: tools, mountPath: $tools, readOnly: true}|"
    -e "s|^  volumes:|&\n    - {name: tools, hostPath: {path: $tools}}|")
  run_section $page "$2"
}
in_pod() { kubectl --namespace "$1" exec --stdin uploader -- env AWS_EC2_METADATA_DISABLED=true "${@:2}"; } # TEAM COMMAND...
works() { # TEAM CLIENT VARIABLES...
  in_pod "$1" "${@:3}" timeout 120 sh -s "$tools" "$2" <"$home/deploy/e2e/clients/run.sh" >"$work/client" 2>"$work/errors" &&
    is "$(cat "$work/client")" hello
}

step "install the clients, and start a cluster"
"$home/deploy/e2e/clients/install.sh" "$tools" >"$work/install" 2>&1 || die "cannot install the clients: $(tail -n 5 "$work/install")"
define_gateway_api
create_namespaces
install --set operator.replicas=1,bucketClaims.enabled=true
cluster | sed 's/count: 4/count: 1/; s/^    replicas: 2/    replicas: 1/' | k apply --filename - >/dev/null
recovered

for team in "$shop" "$blog"; do
  step "the platform team admits $team, which claims its bucket"
  kubectl create namespace "$team" >/dev/null
  for heading in "Admit the namespace" "Claim the bucket" "Store a file from a pod"; do type_as "$team" "$heading"; done
done
works "$blog" boto3 || die "the second team cannot store: $(tail -n 3 "$work/errors")"
if works "$blog" boto3 "BUCKET_NAME=$shop.uploads" || ! grep -q AccessDenied "$work/errors"; then die "$blog is not refused by the bucket of $shop"; fi

step "each client works in the first team's pod"
unchanged=0 all=0
# The backticks are those of Markdown.
# shellcheck disable=SC2016
while IFS='|' read -r -u 3 _ names line _; do
  variable=$(sed -n 's/^ *`{name: \([A-Za-z_]*\), value: "\(.*\)"}`.*/\1=\2/p; s/^ *`\(SET .*\)`.*/DUCKDB_SETTING=\1/p
    s/^ *`\(keytool .*\)`.*/FIRST_COMMAND=\1/p' <<<"$line")
  read -r -a clients < <(sed 's/the SDKs\{0,1\} for//; s/rclone 1/rclone-1/; s/ and / /; s/,//g' <<<"$names")
  for client in "${clients[@]}"; do
    works "$shop" "$client" ${variable:+"$variable"} || die "$client fails${variable:+ with $variable}: $(tail -n 5 "$work/errors")"
    all=$((all + 1))
    [ -n "$variable" ] || unchanged=$((unchanged + 1))
  done
done 3< <(sed -n '/^| client |/,/^$/p' "$home/docs/$page" | sed '1,2d; /^$/d')
equal "the clients in the table" "$all" 14
if in_pod "$blog" "$tools/python/bin/aws" s3 cp "s3://$shop.uploads/boto3" - </dev/null 2>"$work/errors" || ! grep -q Forbidden "$work/errors"; then
  die "$blog is not refused an object of $shop: $(cat "$work/errors")"
fi
number "$unchanged of $all clients need no further line to trust the cluster"

step "the Secret names the address of a Gateway"
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=edge -keyout "$work/edge.key" -out "$work/edge.crt" \
  -addext 'subjectAltName=DNS:s3.gateway.test' 2>"$work/openssl" || die "openssl: $(cat "$work/openssl")"
k create secret tls edge --cert "$work/edge.crt" --key "$work/edge.key" >/dev/null
k apply --filename - >/dev/null <<YAML
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: $id}, spec: {controllerName: traefik.io/gateway-controller}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: edge}, spec: {gatewayClassName: $id,
  listeners: [{name: websecure, protocol: HTTPS, port: $port, tls: {certificateRefs: [{name: edge}]}}]}}
YAML
traefik --global.checkNewVersion=false --global.sendAnonymousUsage=false --providers.kubernetesGateway.namespaces="$namespace" \
  --entryPoints.websecure.address="127.0.0.1:$port" >"$work/traefik.log" 2>&1 &
change "\"api\": {\"gateway\": {\"name\": \"edge\", \"namespace\": \"$namespace\", \"s3Host\": \"s3.gateway.test\", \"port\": $port}}"
has_address() { is "$(kubectl --namespace "$shop" get secret uploads --output 'go-template={{.data.PUBLIC_ENDPOINT_URL | base64decode}}')" "https://s3.gateway.test:$port"; }
wait_for "$patience" "the Secret has PUBLIC_ENDPOINT_URL" has_address
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
kubectl --namespace "$shop" delete pod uploader >/dev/null
type_as "$shop" "Store a file from a pod"

step "a page uploads by a presigned link, but only from an origin that the claim names"
mkdir "$work/site"
link=$({ echo 'import os, boto3, botocore.config'; awk '/^```/ { inside = $0 == "```python"; next } inside' "$home/docs/$page"; echo 'print(link)'; } |
  in_pod "$shop" "$tools/python/bin/python3" -)
cat >"$work/site/index.html" <<HTML
<body><script>
fetch("$link", {method: "PUT", body: new File(["from a browser"], "photo.jpg", {type: "image/jpeg"})})
  .then(answer => "status " + answer.status, () => "blocked").then(text => document.body.textContent = text);
</script></body>
HTML
python3 -m http.server --bind 127.0.0.1 --directory "$work/site" "${origin##*:}" >/dev/null 2>&1 &
edge_key=$(openssl x509 -in "$work/edge.crt" -noout -pubkey | openssl pkey -pubin -outform der | openssl dgst -sha256 -binary | base64)
page_shows() { # TEXT ORIGIN
  chromium --headless --no-sandbox --no-proxy-server --user-data-dir="$(mktemp -d -p "$work")" --ignore-certificate-errors-spki-list="$edge_key" \
    --host-resolver-rules='MAP s3.gateway.test 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --virtual-time-budget=20000 --dump-dom "$2/" \
    2>/dev/null >"$work/page"
  is "$(sed -n 's|.*<body>\([^<]*\).*|\1|p' "$work/page")" "$1"
}
substitutions+=(-e "s|https://shop.example.org|$origin|")
run_section $page "Upload from a browser"
wait_for 90 "the page has uploaded the file" page_shows "status 200" "$origin"
page_shows blocked "${origin/127.0.0.1/localhost}" || die "the page of another origin is not blocked"
# shellcheck disable=SC2016
equal "the file" "$(in_pod "$shop" sh -c "$tools"'/python/bin/aws s3 cp "s3://$BUCKET_NAME/photo.jpg" -' </dev/null)" "from a browser"
summary
