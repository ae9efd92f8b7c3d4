#!/usr/bin/env bash
# Runs `serve /data` from the image, with the limits of docs/examples/compose.yaml, and follows docs/how-to/move-into-a-cluster.md.
#
# common.sh says what it needs, and has more settings.
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

app=app:secret-of-the-app
moorage() { k exec moorage -- env AWS_ACCESS_KEY_ID="${app%:*}" AWS_SECRET_ACCESS_KEY="${app#*:}" moorage "$@"; }
status() { k exec client -- curl --silent --output /dev/null --write-out '%{http_code}' "$@"; } # URL CURL-OPTIONS...
signed() { # KEY:SECRET URL CURL-OPTIONS...
  k exec client -- curl --silent --show-error --fail-with-body --cacert /credentials/ca.crt --aws-sigv4 aws:amz:us-east-1:s3 \
    --header x-amz-content-sha256:UNSIGNED-PAYLOAD --user "$@"
}
has_objects() { # ENDPOINT
  signed "$app" "$1/photos/large" --output /work/fetched && in_client 'cmp /work/large /work/fetched' &&
    is "$(signed "$reader" "$1/photos/encrypted")" hello && is "$(status "$1/assets/page" --cacert /credentials/ca.crt)" 200
}
start_server() {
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
        - {name: MOORAGE_BUCKETS, value: "photos,assets:public,move"}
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

step "create a cluster, and a client"
create_namespaces
install --set operator.replicas=1
cluster | k apply --filename - >/dev/null
recovered
start_client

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
start_server
k logs moorage
in_client 'head -c 33554432 /dev/urandom >/work/large'
signed "$app" http://moorage:9000/photos/large --upload-file /work/large
signed "$app" http://moorage:9000/photos/encrypted --request PUT --data hello --header x-amz-server-side-encryption:AES256
signed "$app" http://moorage:9000/assets/page --request PUT --data hello
equal "a private object without credentials" "$(status http://moorage:9000/photos/large)" 403
equal "the console" "$(status http://moorage:8000/console/sign-in)" 200

step "commands and the health check run in the container"
k exec moorage -- java -cp @/app/class-path io.moorage.cli.ImageCommand ready
moorage status
reader=$(moorage user create reader --grant photos:ReadOnly --json | jq --raw-output '.accessKeyId + ":" + .secretAccessKey')
wait_for 30 "all objects are readable" has_objects http://moorage:9000
equal "restarts of the server" "$(get pod/moorage '{.status.containerStatuses[0].restartCount}')" 0

step "a new pod has the data"
k delete pod moorage >/dev/null
start_server
has_objects http://moorage:9000 || die "an object is missing after the restart"

step "move into the cluster"
for bucket in photos assets; do moorage backup create "$bucket" --to s3://move --endpoint http://moorage:9000; done
moorage restore --from s3://move --endpoint http://moorage:9000 --manifests main --keep-keys --replicas 3 | k create -f -
k wait volumes.moorage.io,storageusers --all --for=condition=Ready --timeout="${patience}s"
k delete secrets -l moorage.io/kept-key
k rollout restart deployment/main-api
k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
equal "restarts of the server" "$(get pod/moorage '{.status.containerStatuses[0].restartCount}')" 0
k delete pod moorage >/dev/null
wait_for 60 "the cluster has the objects, for the same keys" has_objects https://main-api:9000
wait_for 60 "the volume has three copies" volume_complete photos 3
summary
