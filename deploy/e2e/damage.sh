#!/usr/bin/env bash
# Loses both Secrets with the default key for SSE-S3, and then a repository of backups. Fails if the operator draws a new key while an
# object needs the lost one, if the status hides the loss, or if a backup begins a new repository unasked.
# It also empties the term files of two nodes, and restores beside an unreadable backup.
#
# common.sh has more settings. The client's curl must sign requests, as it does from version 7.75 on.
# Needs: helm jq
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"

stores() { is "$(s3_status "$1" '-T /work/object -H x-amz-server-side-encryption:AES256')" 200; } # PATH
reads() { is "$(s3_status "$1")" 200 && in_client 'cmp /tmp/answer /work/object'; }                # PATH
is_refused() { [[ $(s3_status "$1") == [45]* ]] && in_client 'grep -qi key /tmp/answer'; }         # PATH
has_reason() { is "$(reason "$1" "$2")" "$3"; }
has_key() { k get secret main-s3-default-key; }

lose_key() { # The operator would restore either Secret from the other, so it must not run in between.
  kubectl --namespace "$system" scale deployment "$release" --replicas 0 >/dev/null
  kubectl --namespace "$system" wait pod --selector app.kubernetes.io/component=operator --for delete --timeout "${patience}s" >/dev/null
  k delete secret main-s3-default-key main-api-tls >/dev/null
  kubectl --namespace "$system" scale deployment "$release" --replicas 1 >/dev/null
  wait_for "$patience" "the cluster reports the lost key" has_reason storagecluster/main Degraded S3KeyLost
  wait_for "$patience" "the volume is not Ready" has_reason volume/photos Ready DataUnavailable
  holds volume/backups Ready || die "the other volume is not Ready"
  if has_key >/dev/null 2>&1; then die "the operator has drawn a new key"; fi
  k delete pod --selector app.kubernetes.io/component=api-server >/dev/null
  k rollout status deployment/main-api --timeout "${patience}s" >/dev/null
  wait_for "$patience" "the object is refused for want of its key" is_refused photos/object
}

step "install the operator and a cluster, and store an object with SSE-S3"
create_namespaces
install --set operator.replicas=1
{ volume photos Delete; volume backups Delete; cluster | sed 's/replicas: 2/replicas: 1/; s/count: 4/count: 1/'; } |
  k apply --filename - >/dev/null
recovered
for name in photos backups; do wait_for "$patience" "volume $name is Ready" volume_complete "$name" 3; done
start_client
in_client 'head -c 100000 /dev/urandom >/work/object'
wait_for "$patience" "the object is stored" stores photos/object

step "lose the key, and bring it back"
get secret/main-s3-default-key '{.data.keys}' | base64 --decode >"$work/keys"
lose_key
say "$(get volume/photos "{.status.conditions[?(@.type=='Ready')].message}")"
k create secret generic main-s3-default-key --from-file "$work/keys" >/dev/null
wait_for "$patience" "the object is read again" reads photos/object
wait_for "$patience" "the volume is Ready again" holds volume/photos Ready

step "lose the key, and delete the object"
lose_key
equal "status of the deletion" "$(s3_status photos/object '-X DELETE')" 204
wait_for "$patience" "the operator draws a new key" has_key
wait_for "$patience" "objects are stored again" stores photos/object
wait_for "$patience" "the volume is Ready again" holds volume/photos Ready

step "two nodes start with empty term files, and need no recovery"
# A leader that stops starts an election, which would write the files again.
uids | grep -v "^$(get volume/photos '{.status.leader}')=" >"$work/before"
read -r -a followers < <(cut -d = -f 1 "$work/before" | xargs)
for pod in "${followers[@]}"; do
  # shellcheck disable=SC2016 # the pod's shell expands it
  on_disk "$pod" 'files=$(find . -name raft-meta 2>/dev/null); truncate --size 0 $files'
done
kill_pods "${followers[@]}"
wait_for "$patience" "both pods are new" all_new
has_term_again() { k logs --selector app.kubernetes.io/component=storage-node --tail -1 | grep 'had lost its term'; }
wait_for "$patience" "a replica learns its term" has_term_again
recovered
wait_for "$patience" "the object is read again" reads photos/object

step "a restore waits while a backup is unreadable, and names its missing cold store"
k create secret generic backup-key --from-literal key=of-this-test >/dev/null
back_up first photos
wait_for "$patience" "the first backup is complete" holds backups.moorage.io/first Ready
unreadable=backups/repository/snapshots/$(printf '%064d' 0)
equal "status of the upload" "$(s3_status "$unreadable" '-T /work/object')" 200
volume restored Delete | sed "s|^  replicas: 3|&\n  tiering: {coldStore: absent, after: 1h}\n  restoreFrom: {volume: photos, repository: $(
  get backups.moorage.io/first '{.spec.repository}')}|" | k apply --filename - >/dev/null
names_damage() { message volume/restored Ready | grep 'set spec.restoreFrom.at to'; }
wait_for "$patience" "the volume names the damage" names_damage
equal "reason of Degraded" "$(reason volume/restored Degraded)" ColdStoreNotFound
equal "status of the deletion" "$(s3_status "$unreadable" '-X DELETE')" 204
wait_for "$patience" "the volume is restored" reads restored/object

step "a backup fails if its repository is gone"
in_client "curl -sf -o /dev/null --cacert /credentials/ca.crt -u \$(cat /credentials/accessKeyId):\$(cat /credentials/secretAccessKey) \
  -X DELETE \"\$API/storage/volumes/backups/files/repository/?recursive=true\""
back_up second photos
refused() { get "backups.moorage.io/$1" '{.status.conditions[*].message}' | grep -i 'new-repository'; }
wait_for "$patience" "the second backup names the missing repository" refused second
say "$(get backups.moorage.io/second "{.status.conditions[?(@.type=='Ready')].message}")"
# A restored cluster has no earlier Backup, so only the volume knows the repository.
for name in second first; do k delete "backups.moorage.io/$name" --timeout "${patience}s" >/dev/null; done
back_up third restored
wait_for "$patience" "the backup of the restored volume names it too" refused third
equal "status of the repository's config" "$(s3_status backups/repository/config)" 404
summary
