#!/usr/bin/env bash
# Measures how a cluster returns after all its storage nodes were killed at once: how fast each node replays its log, and
# how long after the nodes serve the first write succeeds.
#
#   bench/replay.sh                             9,900 small writes by one client: close to the longest replay
#   COUNT=200000 CLIENTS=64 bench/replay.sh     many writes in each log entry
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage

"$home/moorage" up --port-base 22000
"$home/moorage" volume create many
java -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$lib" io.moorage.bench.ManyFiles --tls "$(tls_directory "$MOORAGE_DATA")" \
  --nodes 127.0.0.1:22010,127.0.0.1:22011,127.0.0.1:22012 --volume many --count "${COUNT:-9900}" --clients "${CLIENTS:-1}"

run=$MOORAGE_DATA/run
millis() { date ${1:+--date "$1"} +%s%3N; }
longest_replay() { # NODE: "entries milliseconds" of the group with the longest log, since the node's last start
  awk '/opened the state/ { n = 0 } / replayed [0-9]+ log/ && $(NF-5) > n { n = $(NF-5); ms = $(NF-1) } END { if (n > 100) print n, ms }' \
    "$run/local-node-$1.log"
}
measure() { # NODE...: kills them; the supervisor starts them again
  local node killed written serving
  for node; do cut -d' ' -f1 "$run/local-node-$node.pid"; done | xargs kill -KILL
  killed=$(millis)
  curl -K "$MOORAGE_DATA/curlrc" -sf --retry 10 --retry-delay 1 -o /dev/null -X PUT -d x http://127.0.0.1:22000/storage/volumes/many/files/x
  written=$(millis)
  for node; do
    for _ in $(seq 600); do
      serving=$(millis "$(grep 'serves clients on port' "$run/local-node-$node.log" | tail -n 1 | cut -d' ' -f1)")
      if [ "$serving" -gt "$killed" ] && [ -n "$(longest_replay "$node")" ]; then break; fi
      sleep 0.1
    done
    longest_replay "$node" | awk -v node="$node" -v up=$((serving - killed)) \
      '{ printf "  node-%d serves after %.1f s, and replays %d entries in %d ms: %d a second\n", node, up / 1000, $1, $2, 1000 * $1 / $2 }'
  done
  echo "  the first write succeeds after $((written - killed)) ms"
}
echo "all nodes killed:"; measure 0 1 2
echo "one node killed:"; measure 1
