#!/usr/bin/env bash
# A disaster drill on a local cluster. Stores a tree, runs a writer that keeps a ledger of acknowledged writes, and makes
# a backup every minute. Then kills the cluster, deletes its disks, and restores a new one from location and key.
# Fails unless the tree, the resources, and all writes up to the last backup are back. Needs kubectl and five minutes.
#
#   bench/disaster.sh DIRECTORY
set -euo pipefail
source=${1:?name a directory with files to store}
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage KUBECONFIG=$work/moorage/kubeconfig
PATH=$home:$PATH
port=${PORT_BASE:-22000}
from=(--from "file://$work/backups" --key-file "$work/key")

# Writes the files 1, 2, 3, ... and notes the digest of each with the time of its acknowledgement, in milliseconds.
write() {
  for ((number = 1; ; number++)); do
    head -c $((RANDOM * 4)) /dev/urandom >"$work/next"
    until curl -K "$MOORAGE_DATA/curlrc" -sf -o /dev/null -T "$work/next" \
      "http://127.0.0.1:$port/storage/volumes/journal/files/$number" 2>/dev/null; do sleep 1; done
    echo "$(date +%s%3N) $(sha256sum <"$work/next" | cut -d' ' -f1) $number" >>"$work/ledger"
    sleep 0.1
  done
}

settings() {
  kubectl get volumes.moorage.io,storageusers,scheduledbackups -o \
    jsonpath='{range .items[*]}{.metadata.name} {.spec.size} {.spec.policy} {.spec.grants} {.spec.keep} {.spec.suspend}{"\n"}{end}'
}

await_next_backups() {
  local due
  kubectl wait scheduledbackup/minutely --for=condition=Progressing=False --timeout=10m >/dev/null
  due=$(kubectl get scheduledbackup/minutely -o jsonpath='{.status.nextScheduleTime}')
  for _ in $(seq 300); do
    [[ $(kubectl get scheduledbackup/minutely -o jsonpath='{.status.lastSuccessfulTime}') < $due ]] || return 0
    sleep 2
  done
  echo "the backups that were due at $due are not complete after ten minutes" >&2
  return 1
}

copy_tree "$source" "$work/tree"
moorage up --port-base "$port" --volume tree >/dev/null
moorage volume create journal --quota 10GiB
moorage user create ada --grant tree:ReadOnly >/dev/null
moorage put -r "$work/tree/." tree:
kubectl patch volumes.moorage.io tree --type merge --patch 'spec:
  policy: >-
    {"Version": "2012-10-17", "Statement":
    [{"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::tree/*"}]}'
openssl rand -base64 32 >"$work/key"
kubectl create secret generic backup-key --from-file=key="$work/key" --dry-run=client -o yaml | kubectl apply -f -
write &
pids+=($!)
kubectl apply -f - <<END
apiVersion: moorage.io/v1beta1
kind: ScheduledBackup
metadata: {name: minutely}
spec:
  schedule: "* * * * *"
  keep: {last: 10}
  repository: {url: "file://$work/backups", keySecretRef: {name: backup-key}}
END
await_next_backups
await_next_backups
settings >"$work/settings"

moorage down --signal KILL --delete-data
stop
SECONDS=0
moorage up --port-base "$port" >/dev/null
started=$SECONDS
last=$(moorage backup ls "${from[@]}" | awk '$1 == "journal" { time = $2 } END { print time }')
moorage restore "${from[@]}" --resume-schedules
echo "new cluster after $started s, restored after $SECONDS s, from a repository of $(bytes_in "$work/backups") bytes"

settings | diff "$work/settings" -
moorage get -r tree: "$work/restored"
diff -r "$work/tree" "$work/restored"
moorage get -r journal: "$work/journal"
promised=$(awk -v last="$(date -d "$last" +%s%3N)" '$1 < last' "$work/ledger" | wc -l)
restored=$(find "$work/journal" -type f | wc -l)
echo "$(wc -l <"$work/ledger") writes were acknowledged, $promised before the last backup; $restored are restored"
((promised > 0 && restored >= promised))
# A backup is one moment, so it has a gapless beginning of the ledger.
head -n "$restored" "$work/ledger" | awk '{ print $2 "  " $3 }' | (cd "$work/journal" && sha256sum --check --quiet)
await_next_backups
moorage backup verify "${from[@]}"
echo "the tree, the ledger and the resources are the same, and the new cluster makes backups"
