#!/usr/bin/env bash
# Encrypts a volume that shares its group and holds a directory, while clients write small files and large ones, and count. Then
# compares everything, and searches the disks for plain text. Needs jq, and curl 7.84 or newer.
#
#   bench/encrypt.sh DIRECTORY
#   KILL_EVERY=30 bench/encrypt.sh DIRECTORY    also kills a storage node every 30 s, and starts it again. The hand-over
#                                               waits for all nodes, so leave them time to catch up
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage
api=http://127.0.0.1:22000
url=$api/storage/volumes/payroll
moorage() { "$home/moorage" "$@"; }
call() { curl -K "$MOORAGE_DATA/curlrc" -s "$@"; }
files_with_plain_text() { { grep -rlF --exclude='*.log' confidential "$MOORAGE_DATA" 2>/dev/null || true; } | wc -l; }

copy_tree "${1:?name a directory with files to store}" "$work/tree"
head -c 1000000 /dev/urandom | base64 | sed 's/^/confidential /' >"$work/large"
moorage up --port-base 22000 --volume payroll
moorage put -r "$work/tree/." payroll:confidential/
moorage snapshot create payroll@before

# Each line of a ledger is a request: its seconds, its status and its URL.
report='%{stderr}%{time_total} %{http_code} %{url}\n'
curl -K "$MOORAGE_DATA/curlrc" -s -w "$report" --rate 20/s -X PUT -d confidential "$url/files/small/[1-1000000]" >/dev/null 2>"$work/small.ledger" &
pids+=($!)
curl -K "$MOORAGE_DATA/curlrc" -s -w "$report" --rate 1/s -T "$work/large" "$url/files/large/[1-100000]" >/dev/null 2>"$work/large.ledger" &
pids+=($!)
for ((count = 1; ; count++)); do
  value=$(call --fail --retry 20 --retry-all-errors -X POST -H "Idempotency-Key: $count" "$api/kv/payroll/count?op=increment" | jq .number)
  echo "$count $value" >>"$work/count.ledger"
  sleep 0.2
done &
pids+=($!)

began=$SECONDS killed=$SECONDS last=""
moorage volume encrypt payroll --no-wait
until state=$(call "$url" | jq --raw-output '.encryption | "\(.ready) \(.message)"') && [ "${state%% *}" = true ]; do
  [ "${state//[0-9]/}" = "$last" ] || echo "$((SECONDS - began)) s: ${state#* }"
  last=${state//[0-9]/}
  if [ $((SECONDS - killed)) -ge "${KILL_EVERY:-1000000}" ]; then
    node=node-$((RANDOM % 3))
    moorage node stop $node --signal KILL >/dev/null 2>&1
    moorage node start $node >/dev/null 2>&1
    echo "$((SECONDS - began)) s: killed $node"
    killed=$SECONDS
  fi
  sleep 1
done
echo "encrypted after $((SECONDS - began)) s"
stop

for kind in small large; do
  awk -v kind=$kind '$2 !~ /^20/ { failed++ } $1 > worst { worst = $1 }
    END { printf "%d %s writes, %d failed, the longest took %.1f s\n", NR, kind, failed, worst }' "$work/$kind.ledger"
done
awk '$1 != $2 { print "increment " $1 " returned " $2; exit 1 } END { print NR " increments, each applied once" }' "$work/count.ledger"
awk '$2 ~ /^20/ { print $3 }' "$work/large.ledger" | while read -r file; do call "$file" | cmp - "$work/large"; done
awk '$2 ~ /^20/ { print "url = " $3 }' "$work/small.ledger" | call --fail --fail-early -K - >/dev/null
moorage get -r payroll@before:confidential/ "$work/copy"
diff -r "$work/tree" "$work/copy"
moorage fsck payroll
# What interrupted uploads leave behind is freed only after a day.
[ -z "${KILL_EVERY:-}" ] || { echo "all files are equal"; exit; }
echo "$(files_with_plain_text) files have plain text; waiting until the former extents are freed, for up to 25 minutes"
for _ in $(seq 50); do
  [ "$(files_with_plain_text)" = 0 ] && echo "all files are equal, and no plain text is left on the disks" && exit
  sleep 30
done
grep -rlF --exclude='*.log' confidential "$MOORAGE_DATA"
exit 1
