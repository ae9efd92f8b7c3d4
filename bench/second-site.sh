#!/usr/bin/env bash
# A drill with two local clusters, east and west, and a writer that keeps a ledger of acknowledged writes. The link between
# them is cut, slowed and healed; east is killed; west is promoted by force in the middle of a round; east fails back, and
# takes over again as planned. Fails if a write is missing that the status had reported as replicated, or if any other
# write is not in the snapshot of diverged writes. Last, it fails over with maxLag, and fails if both sites accept writes at
# any time. Needs kubectl, jq and python3.
#
#   [NODES=3] [CODE=2+1] bench/second-site.sh DIRECTORY
#
# With CODE, both volumes have that erasure code, and their data is coded at once. DIRECTORY then needs a file of 1 MiB or more that does not compress.
set -euo pipefail
source=${1:?name a directory with files to store}
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
PATH=$home:$PATH
base=${PORT_BASE:-24000}
declare -A port=([east]=$base [west]=$((base + 500))) proxy=([east]=$((base + 498)) [west]=$((base + 499)))
end_drill() {
  local code=$? site
  for site in east west; do at $site moorage down --signal KILL >/dev/null 2>&1 || true; done
  stop
  if ((code == 0)); then rm -rf "$work"; else echo "the drill failed; data and logs are in $work" >&2; fi
}
trap end_drill EXIT

at() { MOORAGE_DATA=$work/$1 KUBECONFIG=$work/$1/kubeconfig "${@:2}"; }
say() { printf '%4d s  %s\n' $SECONDS "$*"; }
link() { echo "$1" >"$work/link"; }
status() { at "$1" kubectl get mvol orders -o json | jq -cr ".status.replication | $2"; }
set_spec() { at "$1" kubectl patch mvol orders --type merge -p "spec: $2" >/dev/null; }
request() { curl -K "$work/$1/curlrc" -s -o /dev/null -w '%{http_code}' "${@:3}" "http://127.0.0.1:${port[$1]}/storage/volumes/orders/files/$2" 2>/dev/null || true; }
has() { [[ $(request "$1" "$2" --head) == 200 ]]; }
answers() { [[ $(request "$2" "$3" -T "$0") == "$1" ]]; } # STATUS SITE FILE; of a write
shows() { [[ $(status "$1" "$2") == true ]]; }
is_coded() { [[ -z ${CODE:-} ]] || at "$1" kubectl get mvol orders -o json | jq -e '.status.erasureCoding.codedBytes > 0' >/dev/null; }
has_carried() { (($(<"$work/carried") > $1)); }
await() {
  local end=$((SECONDS + 300))
  until "$@"; do
    if ((SECONDS > end)); then
      echo "not true after five minutes: $*" >&2
      for site in east west; do at $site kubectl get mvol orders -o yaml >&2; done
      exit 1
    fi
    sleep 1
  done
}
await_checkpoint() { # PRIMARY; waits until the other site has all earlier writes
  local now
  now=$(date -u +%FT%T.%3NZ)
  request "$1" mark -T "$0" >/dev/null
  await shows "$1" ".checkpointTime > \"$now\""
}

# Writes SITE/1, SITE/2, ... until the site is read-only. Notes each digest with the time of its acknowledgement in ms.
write() {
  local number=1
  while sleep 0.1; do
    head -c $((RANDOM / 8 + 1)) /dev/urandom >"$work/$1.next"
    until [[ $(request "$1" "$1/$number" -T "$work/$1.next" | tee "$work/$1.code") == 20? ]]; do
      [[ $(<"$work/$1.code") != 409 ]] || return 0
      sleep 1
    done
    echo "$(date +%s%3N) $(sha256sum <"$work/$1.next" | cut -d' ' -f1) $((number++))" >>"$work/$1.ledger"
  done
}

check_ledger() { # SITE STATE WRITER; fails unless the state has a gapless beginning of the ledger, and sets $found to its length
  rm -rf "$work/got"
  at "$1" moorage get -r "$2:$3/" "$work/got" >/dev/null 2>&1
  found=$(find "$work/got" -type f | wc -l)
  head -n "$found" "$work/$3.ledger" | awk '{ print $2 "  " $3 }' | (cd "$work/got" && sha256sum --check --quiet)
}

declare_site() { # SITE OTHER_SITE ROLE
  at "$1" kubectl patch storagecluster local --type merge -p \
    "spec: {sites: [{name: $2, endpoint: 'http://127.0.0.1:${proxy[$2]}', credentialsSecretRef: {name: site-$2}}]}" >/dev/null
  at "$2" kubectl get secret replication -o json | jq ".metadata = {name: \"site-$2\"}" | at "$1" kubectl apply -f - >/dev/null
  set_spec "$1" "{role: $3, replicateTo: {site: $2}}"
}

link up
python3 "$home/bench/link.py" "$work" "${proxy[east]}:${port[east]}" "${proxy[west]}:${port[west]}" &
pids+=($!)
for site in east west; do
  at $site moorage up --nodes "${NODES:-3}" --port-base "${port[$site]}" --volume orders >/dev/null
  at $site moorage user create replication --grant orders:Admin >/dev/null
  if [[ -n ${CODE:-} ]]; then
    at $site kubectl patch storagecluster local --type merge -p 'spec: {rebalancing: {codeAfter: 0s}}' >/dev/null
    set_spec $site "{erasureCoding: '$CODE'}"
  fi
done
copy_tree "$source" "$work/tree"
at east moorage put -r "$work/tree/." orders:tree/
await is_coded east
declare_site west east Standby
declare_site east west Primary
say "replication is declared"
await_checkpoint east
say "first copy of $(bytes_in "$work/tree") bytes: the link carried $(<"$work/carried")"
await is_coded west
[[ $(request west refused -T "$0") == 409 ]]
before=$(<"$work/carried")
at east moorage mv orders:tree/ orders:moved/ >/dev/null
await_checkpoint east
say "renamed the tree: the link carried $(($(<"$work/carried") - before)) bytes"

write east &
pids+=($!)
await_checkpoint east
say "link up: $(status east .)"
link cut
await shows east '.lagSeconds > 15'
say "link cut: $(status east .)"
head -c 12M /dev/urandom >"$work/large"
request east large -T "$work/large" >/dev/null
before=$(<"$work/carried")
link slow
await has_carried $((before + (10 << 20)))
link cut
say "link slow: $(status east .)"
at east moorage down --signal KILL >/dev/null
link up
at east moorage up >/dev/null
await_checkpoint east
at west moorage cat orders:large | cmp - "$work/large"
say "east was killed after 10 MiB of a file of 12 MiB, and resumed: the link carried $(($(<"$work/carried") - before)) bytes"

# The two files appear in one step, and only the short one arrives before the link is cut.
link cut
request east pair/long -T "$work/large" >/dev/null
request east pair/short -T "$0" >/dev/null
at east moorage mv orders:pair/ orders:moved/ >/dev/null
link slow
await has west moved/pair/short
link cut
shown=$(status west .checkpointTime)
say "link cut in a round: $(status east .)"
set_spec west '{role: Primary, promotion: {forceEpoch: 2}}'
await shows west '.role == "Primary"'
say "west is promoted by force"
[[ $(request west moved/pair/short --head) == 404 ]]
check_ledger west orders east
replicated=$found
promised=$(awk -v shown="$(date -d "$shown" +%s%3N)" '$1 < shown' "$work/east.ledger" | wc -l)
say "the status promised $promised writes; west has the first $replicated, and nothing of the incomplete round"
((promised > 0 && replicated >= promised))

east_writer=${pids[-1]}
write west &
pids+=($!)
await shows west '.lagEntries > 20'
link up
say "link healed"
await shows east '.role == "Fenced"'
wait "$east_writer"
say "east is fenced"
before=$(<"$work/carried")
set_spec east '{role: Standby}'
await_checkpoint west
await shows east '.role == "Standby" and .divergedSnapshot != null'
say "east follows west: the link carried $(($(<"$work/carried") - before)) bytes"
check_ledger east "orders@$(status east .divergedSnapshot)" east
((found == $(wc -l <"$work/east.ledger")))
say "its snapshot has all $found writes, of which $((found - replicated)) never reached west"

set_spec west '{role: Standby}'
at west kubectl wait mvol/orders --for=jsonpath='{.status.replication.demotionToken}' --timeout=5m >/dev/null
set_spec east "{role: Primary, promotion: {token: $(status west .demotionToken)}}"
await shows east '.role == "Primary"'
[[ $(request east switched -T "$0") == 201 ]]
wait "${pids[-1]}"
say "switched back as planned: no site took writes for $(($(date +%s%3N) - $(tail -n 1 "$work/west.ledger" | cut -d' ' -f1))) ms"
check_ledger east orders west
((found == $(wc -l <"$work/west.ledger")))
await has west switched
for site in east west; do at $site moorage get -r orders: "$work/$site.files" >/dev/null 2>&1; done
diff -r "$work/east.files" "$work/west.files"
diff -r "$work/tree" "$work/west.files/moved/tree"
(($(find "$work/west.files/east" -type f | wc -l) == replicated))
say "east has all $found writes of west, and both sites are equal"

for site in east west; do set_spec $site '{promotion: null, replicateTo: {maxLag: 30s}}'; done
await shows west '.writableUntil != null'
link cut
await answers 409 east until-read-only
at east kubectl wait mvol/orders --for=jsonpath='{.status.conditions[?(@.type=="Replicating")].reason}'=MaxLagExceeded >/dev/null
link up
await answers 201 east resumed
say "with maxLag, a cut link made east read-only, and healing it made east writable"

rm "$work/east.ledger"
write east &
pids+=($!)
await_checkpoint east
link cut
cut_ms=$(date +%s%3N)
set_spec west "{role: Primary, promotion: {forceEpoch: $(($(status west .epoch) + 1))}}"
await answers 201 west promoted
first_ms=$(date +%s%3N)
answers 409 east refused
wait "${pids[-1]}"
say "after the cut, east took writes for $(($(tail -n 1 "$work/east.ledger" | cut -d' ' -f1) - cut_ms)) ms; west began after $((first_ms - cut_ms)) ms"
at east moorage down --signal KILL >/dev/null
at east moorage up >/dev/null
await answers 409 east refused
[[ $(request east refused --head) == 404 ]]
say "east is still read-only after a restart, without any contact"
