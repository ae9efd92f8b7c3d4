#!/usr/bin/env bash
# Kills a volume's leader again and again while a client writes over REST, and prints how long the writes waited. Each
# measurement lasts until the killed node runs again. Every second kill follows at once, without a wait for that node to
# catch up. Needs jq, and curl 7.84 or newer.
#
#   bench/failover.sh            a hundred kills
#   KILLS=10 bench/failover.sh
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage
url=http://127.0.0.1:22000/storage/volumes/steady

"$home/moorage" up --port-base 22000 --volume steady
touch "$work/writes"
curl -K "$MOORAGE_DATA/curlrc" -s --rate 20/s -X PUT -d x -w '%{stderr}%{time_total} %{http_code}\n' "$url/files/[1-1000000]" \
  >/dev/null 2>"$work/writes" &
pids+=($!)

await_writes() { # COUNT more
  local wanted=$(($(wc -l <"$work/writes") + $1))
  while [ "$(wc -l <"$work/writes")" -lt $wanted ]; do kill -0 "${pids[0]}"; sleep 0.1; done
}
await_volume() { # JQ-FILTER; prints its result
  for _ in $(seq 600); do
    if curl -K "$MOORAGE_DATA/curlrc" -s "$url" | jq --exit-status --raw-output "$1"; then return; fi
    sleep 0.2
  done
  echo "the volume did not recover within two minutes" >&2
  return 1
}

await_writes 200
for kill in $(seq "${KILLS:-100}"); do
  first=$(($(wc -l <"$work/writes") + 1)) kind=at-once
  if [ $((kill % 2)) = 1 ]; then
    kind=caught-up
    await_volume 'all(.status.replicas[]; .state == "ready" and .lag < 10)' >/dev/null
  fi
  leader=$(await_volume 'first(.status.replicas[] | select(.role == "leader") | .node)')
  "$home/moorage" node stop "$leader" --signal KILL >/dev/null 2>&1
  await_writes 2
  "$home/moorage" node start "$leader" >/dev/null 2>&1
  echo "$(tail -n +$first "$work/writes" | sort -n | tail -n 1 | cut -d' ' -f1) s, $kind, $leader" | tee -a "$work/gaps"
done
for kind in caught-up at-once ""; do
  grep "$kind" "$work/gaps" | sort -n | awk -v kind="${kind:-all}" '{ gap[NR] = $1 }
    function percentile(p) { return gap[int((NR * p + 99) / 100)] }
    END { printf "%-10s %3d kills: median %.1f s, p90 %.1f s, p99 %.1f s, worst %.1f s\n", kind, NR, percentile(50), percentile(90), percentile(99), gap[NR] }'
done
awk '$2 !~ /^20/ { failed++ } END { printf "%d writes, %d failed\n", NR, failed }' "$work/writes"
