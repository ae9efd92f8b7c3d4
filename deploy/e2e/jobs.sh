#!/usr/bin/env bash
# The mover on a real Kubernetes. Runs two backups, a restore, a key rotation and replication at once, and compares the
# network traffic of the mover with the budget, and that of the operator with its idle traffic. Kills the mover in
# each kind of job that copies files, and compares every byte. Then stops the operator while a client writes to a volume
# with a write lease. The bucket and the standby are in a cluster of one node, in the operator's namespace.
#
# common.sh has more settings.
#   E2E_BULK_MIB       MiB of random data in each of four volumes; 128
#   E2E_AWAY_SECONDS   how long the operator is away; 600
# Needs: helm jq
# Minutes: 90
# shellcheck disable=SC2154
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
budget=$((4 << 20)) east=https://main-api.$namespace.svc west=https://main-api.$system.svc

at_west() { (namespace=$system "$@"); } # COMMAND...
create() { printf 'apiVersion: %s\nkind: %s\nmetadata: {name: %s}\nspec: {%s}\n' "$api_version" "$@" | k apply --filename - >/dev/null; } # KIND NAME SPEC
create_volume() { create Volume "$1" "clusterRef: {name: main}, compression: None, $2"; }                                                 # NAME FIELDS
change_volume() { k patch "volume/$1" --type merge --patch "spec: {$2}" >/dev/null; }                                                     # NAME FIELDS
set_budget() { change "\"rebalancing\":{\"bytesPerSecond\":\"$1\"}"; }
repository() { echo "repository: {url: s3://backups/$1, endpoint: '$west:9000', credentialsSecretRef: {name: west}, keySecretRef: {name: west}}"; }
backup() { create Backup "$1" "source: {volumeRef: {name: $2}}, $(repository "$1")"; } # NAME VOLUME
has_ca() { k get secret peer --output 'go-template={{index .data "ca.crt" | base64decode}}' | grep CERTIFICATE; }
trusted_peer() { # creates a user for the other site, and prints its Secret
  create StorageUser peer "clusterRef: {name: main}, grants: [{volume: '*', access: Admin}]"
  wait_for 60 "the user for the other site has keys and the CA" has_ca
  k get secret peer --output json
}
add_site() { # NAME URL: its Secret also has the key of the repositories
  jq --arg name "$1" '{apiVersion, kind, metadata: {$name}, data: (.data + {key: ("key" | @base64)})}' "$work/$1" | k apply --filename - >/dev/null
  change '"sites":[{"name":"'"$1"'","endpoint":"'"$2"':8000","credentialsSecretRef":{"name":"'"$1"'"}}]'
}
await_condition() { wait_for 600 "$1 has the condition $2" holds "$1" "$2"; }
compare() { for name; do client verify "$name" /work/ledger.bulk || die "volume $name has other bytes"; done; }

jobs_json() { in_client 'curl --config /tmp/curlrc -fsS https://main-admin:8001/storage/jobs'; }
copying() { # KIND...: each has a job that has copied something and has not ended
  jobs_json | jq --exit-status '[.items[] | select(.state != "done" and .state != "failed" and .doneBytes > 0) | .kind] | debug | $ARGS.positional - . == []' --args "$@"
}
mover() { k get pods --selector app.kubernetes.io/component=mover --field-selector status.phase=Running --output name; }
operator() { at_west k get pods --selector app.kubernetes.io/component=operator --field-selector status.phase=Running --output name; }
received() { k exec "$1" -- cat /proc/net/dev | awk '$1 == "eth0:" { print $2 }'; } # POD
measure() { # SECONDS: sets the bytes per second that mover and operator receive
  local mover_pod operator_pod mover_before operator_before from
  mover_pod=$(mover) operator_pod=$(operator)
  operator_before=$(at_west received "$operator_pod") mover_before=$(received "$mover_pod") from=$(date +%s%3N)
  sleep "$1"
  mover_rate=$((($(received "$mover_pod") - mover_before) * 1000 / ($(date +%s%3N) - from)))
  operator_rate=$((($(at_west received "$operator_pod") - operator_before) * 1000 / ($(date +%s%3N) - from)))
}
kill_mover_in() { # KIND...
  wait_for "$patience" "jobs of the kinds $* copy" copying "$@"
  say "killing the mover in: $*"
  k delete "$(mover)" --grace-period 0 --force >/dev/null 2>&1
}

step "install the operator, a cluster, and a second one for backups and standbys"
create_namespaces
kubectl create clusterrolebinding "$id" --clusterrole system:monitoring --serviceaccount "$namespace:default" >/dev/null
install --set "watchNamespaces={$namespace,$system}" --set operator.replicas=1
cluster | k apply --filename - >/dev/null
cluster | sed -E 's/(nodes|replicas|count): [0-9]/\1: 1/' | at_west k apply --filename - >/dev/null
at_west create_volume backups "replicas: 1"

k create secret generic volume-key --from-literal "masterKey=$(head -c 24 /dev/urandom | base64)" >/dev/null
for name in photos a sent; do create_volume "$name" "replicas: 3"; done
create_volume secret "replicas: 3, encryption: {keySecretRef: {name: volume-key}}"
recovered
at_west recovered
trusted_peer >"$work/east"
at_west trusted_peer >"$work/west"
add_site west "$west"
at_west add_site east "$east"
for name in photos sent late; do at_west create_volume "$name" "replicas: 1, role: Standby, replicateTo: {site: east}"; done
equal "may the mover read Secrets" "$(k auth can-i get secrets --as "system:serviceaccount:$namespace:main-mover" || true)" no

step "store files, and make a first backup"
start_client
k patch storageuser/client --type merge --patch 'spec: {clusterRole: Viewer}' >/dev/null
in_client "mkdir /work/bulk; for i in \$(seq $((${E2E_BULK_MIB:-128} / 4))); do head -c 4194304 /dev/urandom >/work/bulk/\$i; done"
for name in a sent secret; do
  await_condition "volume/$name" Ready
  client put "$name" /work/bulk bulk/ "/work/ledger.$name"
done
in_client 'cp /work/ledger.a /work/ledger.bulk'
backup first a
await_condition backups.moorage.io/first Ready

step "a restore starts at once beside two backups"
set_budget "$budget"
measure 20
idle_rate=$operator_rate idle_mover_rate=$mover_rate
backup second a
backup third sent
wait_for "$patience" "the backups copy" copying backup
asked=$SECONDS
create_volume restored "replicas: 3, restoreFrom: {volume: a, $(repository first)}"
wait_for 60 "the restore copies" copying restore backup
number "a restore beside two backups had copied its first bytes after $((SECONDS - asked)) s"

step "with a key rotation and replication too, all jobs keep to the budget, and the operator stays idle"
change_volume sent "replicateTo: {site: west}"
change_volume secret "encryption: {keyGeneration: 2}"
wait_for "$patience" "restore, backups and replication copy" copying restore backup replication
measure 60
number "the budget is $((budget >> 10)) KiB/s; the mover received $((mover_rate >> 10)) KiB/s, and $((idle_mover_rate >> 10)) KiB/s when idle"
number "the operator received $((operator_rate >> 10)) KiB/s, and $((idle_rate >> 10)) KiB/s when idle"
[ $((mover_rate * 10)) -le $((budget * 11)) ] && [ $((mover_rate * 10)) -ge $((budget * 9)) ] || die "the jobs are not within 10% of the budget"
[ "$operator_rate" -le $((idle_rate + budget / 20)) ] || die "the operator's traffic grows with the jobs"

step "kill the mover in a backup, a restore, a key rotation and replication"
set_budget 1Mi
backup fourth a
create_volume again "replicas: 3, restoreFrom: {volume: a, $(repository first)}"
create_volume late "replicas: 3"
await_condition volume/late Ready
client put late /work/bulk bulk/ /work/ledger.late
change_volume late "replicateTo: {site: west}"
change_volume secret "encryption: {keyGeneration: 3}"
kill_mover_in backup restore replication rewrite
set_budget 50Mi
for name in second third fourth; do await_condition "backups.moorage.io/$name" Ready; done
for name in restored again; do await_condition "volume/$name" Ready; done
await_condition volume/secret EncryptionReady
for name in sent late; do await_condition "volume/$name" Replicating; done
create_volume proof "replicas: 3, restoreFrom: {volume: a, $(repository fourth)}"
await_condition volume/proof Ready
compare restored again proof secret
k exec client -- sh -c 'cat /work/ledger.bulk' >"$work/ledger"
at_west start_client
at_west k exec --stdin client -- sh -c 'cat >/work/ledger.bulk' <"$work/ledger"
at_west compare sent late

step "kill the mover in a restore in place, a migration and an offload"
set_budget 2Mi
client rewrite restored /work/ledger.bulk 1000 /work/ledger.rewritten
create Restore undo "volumeRef: {name: restored}, source: {volume: a, $(repository first)}"
change '"coldStores":[{"name":"archive","url":"s3://backups/cold","endpoint":"'"$west"':9000","credentialsSecretRef":{"name":"west"}}]'
change_volume again "tiering: {coldStore: archive, after: 1m}"
create_volume clone "replicas: 3, cloneFrom: {volume: a}"
await_condition volume/clone Ready
change_volume clone "encryption: {keySecretRef: {name: volume-key}}"
kill_mover_in restore
kill_mover_in migration
kill_mover_in tiering
set_budget 50Mi
await_condition restores.moorage.io/undo Ready
await_condition volume/clone EncryptionReady
is_cold() { is "$(get volume/again '{.status.coldBytes}')" $((${E2E_BULK_MIB:-128} << 20)); }
wait_for "$patience" "all data of the volume is cold" is_cold
compare restored clone a again

step "a file that the standby refuses is named at both sites, and arrives when there is room"
at_west create_volume tight "replicas: 1, maxEntries: 1, role: Standby, replicateTo: {site: east}"
create_volume tight "replicas: 3, replicateTo: {site: west}"
await_condition volume/tight Replicating
in_client 'mkdir /work/two; echo 1 >/work/two/1; echo 2 >/work/two/2'
client put tight /work/two two/ /work/ledger.tight
names_unsent() { [[ $(get volume/tight '{.status.replication.unsentKeys}') == *refused* ]] && ! holds volume/tight Replicating; }
wait_for "$patience" "the primary names the file" names_unsent
wait_for "$patience" "the standby names the file" at_west names_unsent
at_west change_volume tight "maxEntries: 10"
await_condition volume/tight Replicating

step "the operator is away, and a volume with a write lease stays writable"
change_volume photos "replicateTo: {site: west, maxLag: 1m}"
has_lease() { [ -n "$(get volume/photos '{.status.replication.writableUntil}')" ]; }
wait_for "$patience" "the write lease is in force" has_lease
at_west k scale "deployment/$release" --replicas 0 >/dev/null
start_load
during operator-away
sleep "${E2E_AWAY_SECONDS:-600}"
stop_load
verify
in_client 'cat /work/ledger' | at_west k exec --stdin client -- sh -c 'cat >/work/ledger'
wait_for 60 "the standby has every write" at_west verify
number "without an operator for ${E2E_AWAY_SECONDS:-600} s, $(acknowledged /work/ledger) writes succeeded and reached the standby"
at_west k scale "deployment/$release" --replicas 1 >/dev/null
was=$(get volume/photos '{.status.replication.writableUntil}')
is_reported() { [ "$(get volume/photos '{.status.replication.writableUntil}')" != "$was" ] && holds volume/photos Replicating; }
wait_for "$patience" "the operator reports the replication again" is_reported
summary
