#!/usr/bin/env bash
# Runs the image as one server, in a pod and outside Kubernetes, and follows docs/how-to/move-into-a-cluster.md.
#
#   deploy/e2e/serve.sh [STEP...]    by default all that can run here
#
#   plain      under containerd, without arguments
#   minio      under containerd, with the command line of Testcontainers' MinIOContainer
#   operator   a pod without arguments runs the operator
#   pod        `serve /data` in a pod, with the limits of docs/examples/compose.yaml
#   move       from a server under containerd into a cluster, with an encrypted volume and two users named admin
#
# plain, minio and move need root, curl, and a containerd that has the image. Their containers use the network of this machine.
#   E2E_CTR     the command ctr, with the options that select that containerd and its namespace; ctr
#   E2E_PORT    first of two free ports of this machine; 19000
#   E2E_HOST    for move: address of this machine that pods reach
# common.sh has more settings.
# Needs: helm jq curl
# shellcheck disable=SC2329 # Steps and conditions are called by their names.
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
for name; do
  case $name in
    plain | minio | operator | pod) ;;
    move) : "${E2E_HOST:?set it to an address of this machine that pods reach}" ;;
    *) echo "there is no step '$name'; choose of plain, minio, operator, pod and move" >&2 && exit 2 ;;
  esac
done
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

app=app:secret-of-the-app
read -r -a ctr <<<"${E2E_CTR:-ctr}"
if [ $# = 0 ]; then
  if ! "${ctr[@]}" images list --quiet 2>/dev/null | grep -xF "$image" >/dev/null; then
    say "SKIPPED: plain, minio and move, because '${ctr[*]}' does not list $image; see E2E_CTR"
    set -- operator pod
  elif [ -z "${E2E_HOST:-}" ]; then
    say "SKIPPED: move, which needs E2E_HOST"
    set -- plain minio operator pod
  else
    set -- plain minio operator pod move
  fi
fi
s3_port=${E2E_PORT:-19000}
rest_port=$((s3_port + 1))
sigv4=(--silent --show-error --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 --header x-amz-content-sha256:UNSIGNED-PAYLOAD)

# --- a container outside Kubernetes -----------------------------------------------------------------------------------------------
container="" runner="" has_namespaces=false has_cluster=false
run_container() { # NAME CTR-OPTIONS... IMAGE ARGUMENTS...; the image's name must be followed by $container
  mkdir -p "$work/$1" && chmod 777 "$work/$1" && touch "$work/$1/.gitkeep"
  "${ctr[@]}" run --rm --net-host --mount "type=bind,src=$work/$1,dst=/data,options=rbind:rw" "${@:2}" </dev/null >"$work/container.log" 2>&1 &
  runner=$!
  has_started() { ! kill -0 "$runner" 2>/dev/null || grep -q 'There is one copy' "$work/container.log"; }
  wait_for 180 "the container is ready" has_started
  sed '/Secret key/d; s/^/   /' "$work/container.log"
  kill -0 "$runner" 2>/dev/null || die "the container has ended"
}
in_container() { "${ctr[@]}" tasks exec --exec-id "e$RANDOM$RANDOM" "$container" "$@" </dev/null; }
stop_container() {
  "${ctr[@]}" tasks kill "$container"
  wait "$runner" || die "the container did not stop cleanly: $(tail -n 3 "$work/container.log")"
  container=""
}
local_s3() { curl --noproxy '*' "${sigv4[@]}" --user "$app" "http://127.0.0.1:$s3_port/$1" "${@:2}"; } # PATH CURL-OPTIONS...
local_status() { curl --noproxy '*' --silent --location --output /dev/null --write-out '%{http_code}' "$@"; }
finish_all() {
  local code=$?
  set +e
  if [ -n "$container" ]; then
    sed '/Secret key/d' "$work/container.log" | tail -n 20 >&2
    "${ctr[@]}" tasks kill --signal KILL "$container" && wait "$runner"
  fi
  if $has_namespaces; then (exit "$code"); finish; fi
  rm -rf "$work"
  [ "$code" != 0 ] || echo "all steps passed"
  exit "$code"
}
trap finish_all EXIT

# --- Kubernetes -------------------------------------------------------------------------------------------------------------------
need_namespaces() { $has_namespaces || { has_namespaces=true; create_namespaces; }; }
need_cluster() {
  if $has_cluster; then return; fi
  step "create a cluster, and a client"
  need_namespaces
  install --set operator.replicas=1
  cluster | k apply --filename - >/dev/null
  recovered
  start_client
  has_cluster=true
}
status() { k exec client -- curl --silent --output /dev/null --write-out '%{http_code}' "$@"; } # URL CURL-OPTIONS...
signed() { k exec client -- curl "${sigv4[@]}" --cacert /credentials/ca.crt --user "$@"; }    # KEY:SECRET URL CURL-OPTIONS...
key_of() { jq --raw-output '.accessKeyId + ":" + .secretAccessKey'; }
start_pod() {
  k apply --filename - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata:
  name: moorage
  labels: {app: moorage}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 4711, runAsGroup: 4711, fsGroup: 4711, seccompProfile: {type: RuntimeDefault}}
  automountServiceAccountToken: false
  containers:
    - name: moorage
      image: $image
      imagePullPolicy: $pull
      args: [serve, /data]
      env:
        - {name: MINIO_ROOT_USER, value: "${app%:*}"}
        - {name: MINIO_ROOT_PASSWORD, value: "${app#*:}"}
        - {name: MOORAGE_BUCKETS, value: "photos,assets:public"}
        - {name: MOORAGE_ALLOW_HTTP, value: "true"}
      resources: {requests: {cpu: 100m}, limits: {memory: 768Mi}}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
      readinessProbe: {tcpSocket: {port: 9000}, periodSeconds: 1}
      volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: moorage}}]
YAML
  wait_for 120 "the server is ready" runs moorage
  wait_for 60 "its Service answers" status http://moorage:9000/minio/health/ready --fail --max-time 2
}

# --- steps ------------------------------------------------------------------------------------------------------------------------
step_plain() {
  step "without arguments, a container serves"
  container=$id-plain
  run_container plain --read-only --env "MOORAGE_S3_PORT=$s3_port" --env "MOORAGE_PORT=$rest_port" "$image" "$container"
  grep -q "There is one copy of the data, in /data" "$work/container.log" || die "it does not store in /data"
  equal "its probe, by HTTPS" "$(local_status --cacert "$work/plain/ca.crt" "https://127.0.0.1:$s3_port/minio/health/ready")" 200
  in_container moorage ready
  stop_container
}

step_minio() {
  step "a container takes MinIO's command line"
  container=$id-minio
  run_container minio --env "MINIO_ROOT_USER=${app%:*}" --env "MINIO_ROOT_PASSWORD=${app#*:}" --env MINIO_DEFAULT_BUCKETS=photos \
    "$image" "$container" java -cp @/app/class-path io.moorage.cli.ImageCommand \
    server --console-address ":$rest_port" --address ":$s3_port" /data
  grep -q "This is plain HTTP" "$work/container.log" || die "the start does not say that it serves plain HTTP"
  equal "the probe of MinIOContainer" "$(local_status "http://127.0.0.1:$s3_port/minio/health/live")" 200
  local_s3 photos/note --request PUT --data hello
  equal "the object" "$(local_s3 photos/note)" hello
  equal "the console at /" "$(local_status --header 'Accept: text/html' "http://127.0.0.1:$rest_port/")" 200
  in_container mc ready local
  if in_container mc admin info local 2>/dev/null; then die "mc admin seems to succeed"; fi
  stop_container
}

step_operator() {
  need_cluster
  step "without arguments, a pod runs the operator"
  local deployment
  deployment=$(kubectl --namespace "$system" get deployments --selector app.kubernetes.io/component=operator --output name)
  kubectl --namespace "$system" patch "$deployment" --type json \
    --patch '[{"op": "remove", "path": "/spec/template/spec/containers/0/args"}]' >/dev/null
  kubectl --namespace "$system" rollout status "$deployment" --timeout "${patience}s" >/dev/null
  only_new_pod() {
    kubectl --namespace "$system" get pods --selector app.kubernetes.io/component=operator --output json |
      jq --exit-status '(.items | length) == 1 and .items[0].spec.containers[0].args == null'
  }
  wait_for 120 "the former operator has ended" only_new_pod
  volume reconciled Delete | k apply --filename - >/dev/null
  wait_for "$patience" "the new pod creates a volume" volume_complete reconciled 3
}

step_pod() {
  need_cluster
  step "serve as any user id, on a read-only root file system, in 768 MiB"
  # The Service comes first, so that the pod gets its variables, such as MOORAGE_PORT=tcp://...
  k apply --filename - >/dev/null <<YAML
apiVersion: v1
kind: Service
metadata: {name: moorage}
spec: {selector: {app: moorage}, ports: [{name: s3, port: 9000}, {name: rest, port: 8000}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: moorage}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: ${disk_gib}Gi}}}
YAML
  start_pod
  k logs moorage
  in_client 'head -c 33554432 /dev/urandom >/work/large'
  signed "$app" http://moorage:9000/photos/large --upload-file /work/large
  signed "$app" http://moorage:9000/photos/encrypted --request PUT --data hello --header x-amz-server-side-encryption:AES256
  signed "$app" http://moorage:9000/assets/page --request PUT --data hello
  equal "a private object without credentials" "$(status http://moorage:9000/photos/large)" 403
  equal "the console" "$(status http://moorage:8000/console/sign-in)" 200

  step "commands and the health check run in the pod"
  k exec moorage -- java -cp @/app/class-path io.moorage.cli.ImageCommand ready
  k exec moorage -- moorage status
  reader=$(k exec moorage -- moorage user create reader --grant photos:ReadOnly --json | key_of)
  wait_for 30 "all objects are readable" has_objects http://moorage:9000
  k exec moorage -- moorage backup create photos --to file:///data/tmp/repository
  equal "restarts of the server" "$(get pod/moorage '{.status.containerStatuses[0].restartCount}')" 0

  step "a new pod has the data"
  k delete pod moorage >/dev/null
  start_pod
  has_objects http://moorage:9000 || die "an object is missing after the restart"
  k delete pod moorage >/dev/null
}
has_objects() { # ENDPOINT
  signed "$app" "$1/photos/large" --output /work/fetched && in_client 'cmp /work/large /work/fetched' &&
    is "$(signed "$reader" "$1/photos/encrypted")" hello && is "$(status "$1/assets/page" --cacert /credentials/ca.crt)" 200
}

step_move() {
  need_cluster
  step "fill a server outside Kubernetes"
  k apply --filename - >/dev/null <<YAML
apiVersion: $api_version
kind: StorageUser
metadata: {name: admin}
spec: {clusterRef: {name: main}, clusterRole: Admin}
YAML
  local endpoint=http://$E2E_HOST:$s3_port bucket
  container=$id-move
  run_container move --read-only --env "MOORAGE_S3_PORT=$s3_port" --env "MOORAGE_PORT=$rest_port" --env MOORAGE_ALLOW_HTTP=true \
    --env "MOORAGE_ACCESS_KEY=${app%:*}" --env "MOORAGE_SECRET_KEY=${app#*:}" --env MOORAGE_BUCKETS=photos,assets:public "$image" "$container"
  moorage() { in_container env AWS_ACCESS_KEY_ID="${app%:*}" AWS_SECRET_ACCESS_KEY="${app#*:}" moorage "$@"; }
  equal "the server, for a pod at $endpoint" "$(status "$endpoint/minio/health/ready" --max-time 10 || true)" 200
  moorage volume create payroll --encrypt
  reader=$(moorage user create reader --grant photos:ReadOnly --json | key_of)
  in_client 'head -c 33554432 /dev/urandom >/work/large'
  signed "$app" "$endpoint/photos/large" --upload-file /work/large
  local_s3 photos/encrypted --request PUT --data hello --header x-amz-server-side-encryption:AES256
  local_s3 assets/page --request PUT --data hello
  local_s3 payroll/salary --request PUT --data secret

  step "move into the cluster"
  moorage volume create move
  for bucket in photos assets payroll; do moorage backup create "$bucket" --to s3://move --endpoint "$endpoint"; done
  moorage restore --from s3://move --endpoint "$endpoint" --manifests main --replicas 3 \
    --keep-keys --rename-user admin=former-admin | k create -f -
  k wait volumes.moorage.io,storageusers --all --for=condition=Ready --timeout="${patience}s"
  k delete secrets -l moorage.io/kept-key
  stop_container
  wait_for 60 "the cluster has the objects, for the same keys" has_objects https://main-api:9000
  equal "the object of the encrypted volume" "$(signed "$app" https://main-api:9000/payroll/salary)" secret
  wait_for 60 "that volume is encrypted" holds volume/payroll EncryptionReady
  wait_for 60 "the volume has three copies" volume_complete photos 3
  [ "$(get storageuser/admin '{.status.accessKeyId}')" != "${app%:*}" ] || die "the cluster's own admin was replaced"
}

for name; do "step_$name"; done
summary
