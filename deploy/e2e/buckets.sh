#!/usr/bin/env bash
# Two teams with only the role edit claim buckets. Executes the code blocks of docs/how-to/claim-a-bucket.md, and then tries what a team
# and the operator must not be able to do.
#
# common.sh has more settings. This scenario also needs the image that the page names.
# No other release on this Kubernetes may have bucketClaims.enabled, because its roles would reach the teams of this scenario.
# Needs: helm jq openssl
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
# shellcheck source=deploy/e2e/blocks.sh
. "$home/deploy/e2e/blocks.sh"

shop=$id-shop blog=$id-blog page=how-to/claim-a-bucket.md
apps=$shop operator=system:serviceaccount:$system:$release
substitutions=(-e "s/namespace\(:\{0,1\}\) storage/namespace\1 $namespace/" -e "s/namespace shop/namespace $shop/" -e "s/\[shop\]/[$shop]/")
before_finish() { show_failed_section; }
delete_more() { kubectl delete namespace "$blog" --wait=false; }

create_team() { # NAMESPACE
  kubectl create namespace "$1" >/dev/null
  kubectl label namespace "$1" "team=$id" >/dev/null
  kubectl create rolebinding team --namespace "$1" --clusterrole edit --user "$1" >/dev/null
}
as_team() { kubectl --namespace "$1" --as "$1" "${@:2}"; } # NAMESPACE ARGUMENTS...
as_operator() { kubectl --namespace "$shop" --as "$operator" "$@"; }
type_as_team() { # HEADING
  step "the team types: $1"
  # shellcheck disable=SC2317,SC2329
  kubectl() { command kubectl --as "$shop" "$@"; }
  run_section $page "$1"
  unset -f kubectl
}
refused() { # PATTERN COMMAND...
  if "${@:2}" >"$work/refused" 2>&1; then die "'${*:2}' has succeeded: $(cat "$work/refused")"; fi
  grep -qE -- "$1" "$work/refused" || die "'${*:2}' lacks '$1': $(cat "$work/refused")"
}
manifest() { # NAME FIELDS
  echo "{apiVersion: $api_version, kind: BucketClaim, metadata: {name: $1}, spec: {clusterRef: {name: main, namespace: $namespace}, $2}}"
}
claim() { manifest "$2" "$3" | as_team "$1" apply --filename - >/dev/null; } # NAMESPACE NAME FIELDS
has_reason() { # NAMESPACE NAME REASON
  as_team "$1" get bucketclaim "$2" --output json | jq --exit-status --arg reason "$3" '.status.conditions, (.status.observedGeneration ==
    .metadata.generation and any(.status.conditions[]?; .type == "Reconciling" and .reason == $reason))' --compact-output
}
shows() { wait_for 90 "$1/$2 shows $3" has_reason "$@"; }
entry() { as_team "$1" get secret "$2" --output "go-template={{index .data \"$3\" | base64decode}}"; } # NAMESPACE SECRET ENTRY
key_of() { echo "$(entry "$1" "$2" AWS_ACCESS_KEY_ID):$(entry "$1" "$2" AWS_SECRET_ACCESS_KEY)"; }    # NAMESPACE SECRET
request() { # KEY PATH CURL-ARGUMENTS: prints the status. Without a key, the request has no credentials
  in_client "curl -s -m 60 -o /tmp/answer -w '%{http_code}' --cacert /credentials/ca.crt \
    ${1:+--aws-sigv4 aws:amz:us-east-1:s3 -u $1 -H x-amz-content-sha256:UNSIGNED-PAYLOAD} ${3:-} 'https://main-api:9000/$2'"
}
answers() { is "$(request "${@:2}")" "$1"; }                      # STATUS KEY PATH CURL-ARGUMENTS
expect() { wait_for 30 "the status $1 for $3" answers "$@"; }
rules() { change "\"bucketClaims\": [$1]"; }
listed='{"namespaces": ["'$shop'"], "maxSize": "100Gi", "maxClaims": 10, "allowPublicRead": true}'
selected='{"namespaceSelector": {"matchLabels": {"team": "'$id'"}}, "maxSize": "10Mi", "maxClaims": 3}'
hello=$shop.uploads/docs/hello.txt
# clients.sh runs the section about browsers.
equal "sections of the page" "$(sections $page | wc -l)" 7

# ------------------------------------------------------------------------------------------------------------------------------
step "without the chart's value, neither a team nor the operator has a right for claims"
create_namespaces
install --set operator.replicas=1
cluster | sed 's/count: 4/count: 1/; s/^    replicas: 2/    replicas: 1/' | k apply --filename - >/dev/null
create_team "$shop"
create_team "$blog"
refused forbidden claim "$shop" early 'size: 1Gi'
refused forbidden as_operator create secret generic any
wait_for "$patience" "the cluster is ready" settled 3
start_client
uids >"$work/before"

step "the platform team admits the namespace"
install --set operator.replicas=1,bucketClaims.enabled=true
run_section $page "Admit the namespace"
type_as_team "Claim the bucket"
printed "^uploads +$shop.uploads +10Gi +0 +True"
equal "the pods of the storage nodes" "$(uids)" "$(cat "$work/before")"
type_as_team "Store a file from a pod"
printed ' hello.txt$'
type_as_team "Read without a stored key"
printed '^hello$'
first=$(key_of "$shop" uploads)
type_as_team "Rotate the key"
is_rotated() { [ "$(key_of "$shop" uploads)" != "$first" ]; }
wait_for 30 "the Secret has the new key" is_rotated
second=$(key_of "$shop" uploads)
expect 200 "$second" "$hello"
expect 200 "$first" "$hello"
type_as_team "Delete the claim"
expect 403 "$first" "$hello"
expect 403 "$second" "$hello"
claim "$shop" uploads 'size: 10Gi'
shows "$shop" uploads Applied
key=$(key_of "$shop" uploads)
expect 200 "$key" "$hello"

step "view reads claims, and edit and admin cannot write their status"
for role in view admin; do kubectl create rolebinding "$role" --namespace "$shop" --clusterrole "$role" --user "$id-$role" >/dev/null; done
may() { kubectl auth can-i --namespace "$shop" --as "$@" || true; }
equal "view lists" "$(may "$id-view" list bucketclaims.moorage.io)" yes
equal "view creates" "$(may "$id-view" create bucketclaims.moorage.io)" no
equal "admin creates" "$(may "$id-admin" create bucketclaims.moorage.io)" yes
equal "admin writes the status" "$(may "$id-admin" patch bucketclaims.moorage.io --subresource status)" no
refused forbidden as_team "$shop" create --filename - <<<"{apiVersion: $api_version, kind: Volume, metadata: {name: own}, spec: {clusterRef: {name: main}}}"

step "the operator can neither read nor overwrite another Secret"
as_team "$shop" create secret generic database --from-literal password=private >/dev/null
version=$(as_team "$shop" get secret database --output 'jsonpath={.metadata.resourceVersion}')
policy='only the Secrets of BucketClaims'
secret() { # NAME TYPE: looks like the Secret of a claim
  jq --null-input --arg name "$1" --arg type "$2" '{apiVersion: "v1", kind: "Secret", type: $type, metadata: {name: $name,
    labels: {"moorage.io/bucket-claim": $name}, annotations: {"kubernetes.io/service-account.name": "default"},
    ownerReferences: [{apiVersion: "moorage.io/v1beta1", kind: "BucketClaim", name: $name, uid: "0"}]}}' >"$work/secret.json"
}
secrets=/api/v1/namespaces/$shop/secrets
refused 'cannot get' as_operator get secret database
refused 'cannot list' as_operator get secrets
equal "the operator watches" "$(may "$operator" watch secrets)" no
equal "the operator patches" "$(may "$operator" patch secrets)" no
secret database Opaque
refused "$policy" kubectl --as "$operator" replace --raw "$secrets/database" --filename "$work/secret.json"
refused "$policy" kubectl --as "$operator" delete --raw "$secrets/database"
secret token kubernetes.io/service-account-token
refused "$policy" kubectl --as "$operator" create --raw "$secrets" --filename "$work/secret.json"
refused "$policy" as_operator create secret generic any
claim "$shop" database 'size: 1Gi, deletionPolicy: Delete'
shows "$shop" database SecretNotOurs
as_team "$shop" delete bucketclaim database >/dev/null
equal "the version of the team's Secret" "$(as_team "$shop" get secret database --output 'jsonpath={.metadata.resourceVersion}')" "$version"

step "a restored Secret is adopted, and a deleted one returns"
as_team "$shop" delete bucketclaim uploads --cascade=orphan >/dev/null
claim "$shop" uploads 'size: 10Gi'
shows "$shop" uploads Applied
expect 403 "$key" "$hello"
key=$(key_of "$shop" uploads)
expect 200 "$key" "$hello"
as_team "$shop" delete secret uploads >/dev/null
wait_for 90 "the Secret has returned" as_team "$shop" get secret uploads
equal "the key" "$(key_of "$shop" uploads)" "$key"

step "a team wants more than its share"
claim "$blog" pages 'size: 4Mi'
shows "$blog" pages NamespaceNotAllowed
rules "$listed, $selected"
shows "$blog" pages Applied
greedy=$(key_of "$blog" pages)
refused 'without an exponent' claim "$blog" huge 'size: "1e999999999"'
for name in a b c d e f; do
  echo ---
  manifest "$name" 'size: 4Mi, deletionPolicy: Delete'
done | as_team "$blog" create --filename - >/dev/null
one_is_granted() { is "$(as_team "$blog" get bucketclaims | grep -c Applied) $(as_team "$blog" get bucketclaims | grep -c LimitExceeded)" "2 5"; }
wait_for 90 "one of six simultaneous claims is granted" one_is_granted
as_team "$blog" get bucketclaims --output wide | sed 's/^/   | /'
as_team "$blog" delete bucketclaims a b c d e f >/dev/null
claim "$blog" pages 'size: 11Mi'
shows "$blog" pages LimitExceeded
claim "$blog" pages 'size: 4Mi, publicRead: true'
shows "$blog" pages PublicNotAllowed
claim "$blog" thief 'source: {kind: BucketClaim, name: uploads, access: ReadOnly}'
shows "$blog" thief SourceNotBound
in_client 'head -c 3000000 /dev/urandom >/tmp/large'
expect 200 "$greedy" "$blog.pages/one" '-T /tmp/large'
expect 507 "$greedy" "$blog.pages/two" '-T /tmp/large'
expect 403 "" "$blog.pages/one"
expect 403 "$greedy" "$hello"
expect 403 "$greedy" "$blog.more" '-X PUT'
expect 403 "$greedy" "$blog.pages?policy=" '-X PUT -d {}'
as_team "$blog" get bucketclaims,events --output yaml >"$work/seen"
if grep "$shop" "$work/seen"; then die "the namespace $blog learns of $shop"; fi
grep -q 'reason: LimitExceeded' <(as_team "$blog" get events --output yaml) || die "no event names the refusal"

step "a public bucket"
claim "$shop" uploads 'size: 10Gi, publicRead: true'
expect 200 "" "$hello"
expect 403 "" "$shop.uploads"

step "the claim's CORS rules admit a page of the team"
claim "$shop" uploads 'size: 10Gi, publicRead: true, versioning: Enabled, lifecycle: [{id: old, noncurrentDays: 7}],
  cors: [{allowedMethods: [PUT], allowedOrigins: ["https://shop.example"]}]'
preflight='-X OPTIONS -H Access-Control-Request-Method:PUT -H Origin:https://'
expect 200 "" "$hello" "${preflight}shop.example"
expect 403 "" "$hello" "${preflight}other.example"
expect 200 "$key" "$shop.uploads?lifecycle="
expect 403 "$key" "$shop.uploads?cors=" '-X DELETE'

step "a suspended user locks out its team"
k patch "$(k get storageusers --selector "moorage.io/claim-namespace=$blog" --output name | head -n 1)" --type merge --patch '{"spec": {"suspended": true}}' >/dev/null
shows "$blog" thief Suspended
expect 403 "$greedy" "$blog.pages/one"
k patch "$(k get storageusers --selector "moorage.io/claim-namespace=$blog" --output name | head -n 1)" --type merge --patch '{"spec": {"suspended": false}}' >/dev/null
expect 200 "$greedy" "$blog.pages/one"

step "S3 for the files of a PersistentVolumeClaim"
# These objects are as the CSI provisioner leaves them, so that the step needs no driver.
mounted=pvc-$id
kubectl apply --filename - >/dev/null <<YAML
apiVersion: $api_version
kind: Volume
metadata: {name: $mounted, namespace: $namespace, labels: {moorage.io/csi-driver: csi.moorage.io}}
spec: {clusterRef: {name: main}, size: 1Gi, mountable: true}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $mounted, labels: {e2e: $id}}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteMany]
  claimRef: {namespace: $shop, name: files}
  csi: {driver: csi.moorage.io, volumeHandle: $namespace/$mounted, nodePublishSecretRef: {namespace: $namespace, name: $mounted}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files, namespace: $shop}
spec: {storageClassName: "", volumeName: $mounted, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
YAML
from_files='source: {kind: PersistentVolumeClaim, name: files, access: ReadWrite}'
claim "$shop" files "$from_files"
claim "$blog" thief "$from_files"
shows "$shop" files Applied
shows "$blog" thief SourceNotBound
of_files=$(key_of "$shop" files)
expect 200 "$of_files" "$mounted/one" '-T /tmp/large'
as_team "$shop" delete persistentvolumeclaim files >/dev/null
expect 403 "$of_files" "$mounted/one"

step "withdrawal warns, suspends the keys, and deletes nothing"
warning() { { k patch storagecluster main --type merge --dry-run=server --patch "{\"spec\": {\"bucketClaims\": [$1]}}" >/dev/null; } 2>&1; }
equal "the warning for another limit" "$(warning "${listed/100Gi/200Gi}, ${selected/10Mi/20Mi}")" ""
grep -q "no longer lists $shop;" <(warning "$selected") || die "kubectl does not warn of a lost namespace"
grep -q "loses a namespaceSelector" <(warning "$listed") || die "kubectl does not warn of a lost selector"
rules "$listed"
expect 403 "$greedy" "$blog.pages/one"
rules "$listed, $selected"
shows "$blog" pages PublicNotAllowed
expect 200 "$greedy" "$blog.pages/one"

step "a quota refuses the Secret"
kubectl create quota secrets --namespace "$shop" --hard secrets=0 >/dev/null
wait_for 30 "the quota is counted" kubectl wait --namespace "$shop" quota/secrets --for 'jsonpath={.status.used.secrets}' --timeout 5s
claim "$shop" second 'size: 1Gi, deletionPolicy: Delete'
shows "$shop" second RejectedByKubernetes
kubectl delete quota secrets --namespace "$shop" >/dev/null
shows "$shop" second Applied
as_team "$shop" delete bucketclaim second >/dev/null

step "namespaces are deleted without an operator, and only the listed one inherits"
kubectl --namespace "$system" scale deployment "$release" --replicas 0 >/dev/null
kubectl --namespace "$system" wait pod --selector app.kubernetes.io/component=operator --for delete --timeout 60s >/dev/null
kubectl delete namespace "$shop" "$blog" --timeout 90s >/dev/null
create_team "$shop"
create_team "$blog"
claim "$blog" pages 'size: 4Mi'
kubectl --namespace "$system" scale deployment "$release" --replicas 1 >/dev/null
wait_for "$patience" "the former key has ended" answers 403 "$key" "$hello"
expect 403 "$greedy" "$blog.pages/one"
expect 403 "" "$hello"
shows "$blog" pages BucketNameTaken
claim "$shop" uploads 'size: 10Gi'
shows "$shop" uploads Applied
expect 200 "$(key_of "$shop" uploads)" "$hello"
rules "$listed, ${selected%\}}, \"inheritBuckets\": true}"
shows "$blog" pages Applied
expect 200 "$(key_of "$blog" pages)" "$blog.pages/one"

step "the Secret follows a rotation of the CA"
former=$(entry "$shop" uploads ca.crt)
k annotate storagecluster main moorage.io/rotate-ca=1 >/dev/null
follows() {
  local trusted
  trusted=$(entry "$shop" uploads ca.crt)
  [ "$trusted" != "$former" ] && is "$trusted" "$(get configmap/main-ca '{.data.ca\.crt}')"
}
wait_for "$patience" "the Secret has the new CA" follows
summary
