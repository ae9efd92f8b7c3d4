# The last steps of csi.sh, whose cluster and functions they use: fsGroup, the protection of claims, a quota, a restore of the namespace
# as Velero makes it, and pods whose cluster is gone.
# Scenario: no
# shellcheck shell=bash disable=SC2154

step "fsGroup: a new claim, files of another group"
claim kept ReadWriteMany
group=2000 pod first kept 10001 'umask 077 && mkdir /data/private && echo precious >/data/private/file'
started first
kept=$(volume_of kept)
wait_for 30 "the file is written" in_pod first 'grep precious /data/private/file'
modes() { in_pod "$1" 'stat -c %a:%g /data /data/private /data/private/file' | xargs; }
equal "modes and groups of a new claim" "$(modes first)" "2777:2000 2700:2000 600:2000"
group=3000 pod second kept 10002
started second
equal "modes and groups for another fsGroup" "$(modes second)" "2777:3000 2770:3000 660:3000"
equal "the file for another user" "$(in_pod second 'cat /data/private/file')" precious
a delete pod first >/dev/null

step "the Volume of a bound claim is protected, is retained, and is a claim again when it is brought back"
kubectl label persistentvolume "$kept" "e2e=$id" >/dev/null
kubectl patch persistentvolume "$kept" --patch '{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}' >/dev/null
is_retained() { is "$(get "volume/$kept" '{.spec.deletionPolicy}')" Retain; }
wait_for 30 "the Volume follows the reclaim policy" is_retained
k patch storageuser client --type merge --patch '{"spec": {"clusterRole": "Admin"}}' >/dev/null
is_refused() { local answer; answer=$("$@" 2>&1 || true); echo "$answer"; [[ $answer == *"bound to PersistentVolumeClaim $apps/kept"* ]]; }
wait_for 10 "kubectl cannot delete it" is_refused k delete volume "$kept" --dry-run=server
wait_for 30 "S3 cannot delete it" is_refused s3 "$kept" --request DELETE
wait_for 30 "REST cannot delete it" is_refused rest "https://main-admin:8001/storage/volumes/$kept?force=true" --request DELETE
a delete pod second >/dev/null
k annotate volume "$kept" moorage.io/allow-deletion=true >/dev/null
k delete volume "$kept" >/dev/null
stays() { k get storagecluster main --output json | jq --exit-status --arg name "$kept" 'any(.status.deletedVolumes[]; .name == $name and .expirationTime == null)'; }
wait_for 60 "its data does not expire" stays
k apply --filename - >/dev/null <<<"{apiVersion: $api_version, kind: Volume, metadata: {name: $kept}, spec: {clusterRef: {name: main}}}"
has_user() { holds "storageuser/$kept" Ready; }
wait_for 60 "the claim has its user again" has_user
# It writes what the test puts into the FIFO, and closes the file only when it is killed.
holds_file='mkfifo /work/fifo && exec dd bs=7 of=/data/unsent <>/work/fifo'
# The next steps read the log of one node plugin.
on=$machine group=3000 pod open kept 10002 "$holds_file"
started open
equal "the file after the Volume is back" "$(in_pod open 'cat /data/private/file')" precious
k apply --filename - >/dev/null <<<"{apiVersion: $api_version, kind: Snapshot, metadata: {name: monday}, spec: {volumeRef: {name: $kept}}}"
k wait snapshot.moorage.io/monday --for condition=Ready --timeout 60s >/dev/null

step "the status quotes a quota that prevents pods"
k create quota team --hard limits.cpu=40 >/dev/null
k wait resourcequota/team --for 'jsonpath={.status.hard}' --timeout 60s >/dev/null
k apply --filename - >/dev/null <<<"{apiVersion: $api_version, kind: StorageCluster, metadata: {name: quota},
  spec: {nodes: 1, storage: {size: 1Gi, whenDeleted: Delete}, api: {replicas: 1}}}"
quotes() { get storagecluster/quota "{.status.conditions[?(@.type=='$1')].message}" | grep 'failed quota: team'; }
for type in Ready Progressing Degraded; do wait_for 60 "$type quotes the quota" quotes $type; done
say "$(quotes Ready)"
k delete storagecluster quota --cascade=foreground >/dev/null
k delete quota team >/dev/null

step "pods end although their cluster is gone"
claim lost ReadWriteMany
on=$machine pod stuck lost 10001 "$holds_file"
started stuck
lost=$(volume_of lost)
kubectl label persistentvolume "$lost" "e2e=$id" >/dev/null
k get volumes,snapshots.moorage.io,storageusers,storageclusters,secrets,configmaps --output json |
  jq '.items[] | select(.metadata.name != "kube-root-ca.crt")
    | del(.status, (.metadata | .uid, .resourceVersion, .generation, .creationTimestamp, .ownerReferences, .managedFields))' >"$work/backup"
identity() {
  k get storageusers --output 'jsonpath={.items[*].status.accessKeyId}'
  get secret/main-ca '{.data}'
  get snapshot.moorage.io/monday '{.status.version}'
}
before=$(identity | sha256sum)
k delete storagecluster main --cascade=foreground --timeout "${patience}s" >/dev/null
for writer in open stuck; do in_pod $writer 'echo unsent >/work/fifo'; done
plugin=$(driver_pod plugin '{.items[0].metadata.name}')
logged() { s logs "$plugin" | grep "$1"; }
wait_for 60 "the mount waits" logged "$lost: calls wait for the cluster"
s exec "$plugin" -- touch "/tmp/abandon/$lost"
a delete pod open stuck --timeout 120s >/dev/null
wait_for 30 "the log says what is lost" logged "Abandoned the mount of $lost on request: 7 unsent bytes are lost"
wait_for 60 "the log says what is kept" logged "keeps 7 unsent bytes of $kept"

step "a restore of the namespace, with the Secrets last"
k annotate volumes --all moorage.io/allow-deletion=true >/dev/null
k delete --filename "$work/backup" --ignore-not-found >/dev/null
k delete storageusers --all >/dev/null
jq 'select(.kind == "StorageCluster" or .kind == "StorageUser" or .kind == "Snapshot")' "$work/backup" | k create --filename - >/dev/null
awaits() { is "$(get "$1" "{.status.conditions[?(@.type=='Ready')].reason}")" AwaitingRestore; }
for resource in storagecluster/main storageuser/client; do wait_for 60 "$resource waits for its Secret" awaits $resource; done
jq 'select(.kind == "Volume" or .kind == "Secret" or .kind == "ConfigMap")' "$work/backup" | k apply --server-side --force-conflicts --filename - >/dev/null
recovered
k wait volumes,snapshots.moorage.io,storageusers --all --for condition=Ready --timeout "${patience}s" >/dev/null
equal "keys, CA and snapshot" "$(identity | sha256sum)" "$before"
for owned in secret/main-ca secret/client "storageuser/$kept"; do k wait "$owned" --for 'jsonpath={.metadata.ownerReferences[0].uid}' --timeout 60s >/dev/null; done
# It exits by itself at SIGTERM. The kernel then closes its file, and SIGKILL has no effect any more.
on=$machine pod last kept 10002 "mkfifo /work/fifo && trap 'exit 0' TERM && exec >/data/last <>/work/fifo && read -r _ && echo unsent && read -r _"
started last
equal "the claim after the restore" "$(in_pod last 'ls /data' | xargs)" "last private unsent"
wait_for 60 "the daemon has sent the kept bytes" in_pod last 'grep unsent /data/unsent'

step "the namespace can be deleted although claims are bound; a pod that waits in exit ends"
k wait "volume/$kept" --for 'jsonpath={.metadata.annotations.moorage\.io/bound-claim}' --timeout 60s >/dev/null
kubectl delete namespace "$namespace" --wait=false >/dev/null
k wait "volume/$kept" --for delete --timeout 120s >/dev/null
k wait pods --selector app.kubernetes.io/component=api-server --for delete --timeout 120s >/dev/null
in_pod last 'echo >/work/fifo'
a delete pod last --timeout 120s >/dev/null
wait_for 10 "the log says why the pod could end" logged "Releasing the mount of $kept"
# The daemon would otherwise use its whole grace period to wait for the deleted cluster.
s exec "$plugin" -- touch "/tmp/abandon/$kept"
wait_for 60 "the unsent bytes are given up" logged "Abandoned the mount of $kept on request"
