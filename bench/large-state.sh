#!/usr/bin/env bash
# Lets a member return to a busy group whose state has grown to 10 GB while it was away. Fails unless it catches up with at most one
# copy of the state. Needs 3.5 times the state's size on the disk.
#
#   bench/large-state.sh [GB]
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage
port=${PORT_BASE:-22000} size=60000

"$home/moorage" up --port-base "$port" --volume small >/dev/null
"$home/moorage" node stop node-2 >/dev/null
# Random contents do not compress, and files of this size are part of the state.
java -Xmx512m -XX:+UseSerialGC -cp "$lib" io.moorage.bench.ManyFiles --tls "$(tls_directory "$MOORAGE_DATA")" --volume small \
  --nodes "127.0.0.1:$((port + 10)),127.0.0.1:$((port + 11))" --realistic --size $size --clients 32 --count $((${1:-10} * 10 ** 9 / size))

head -c 20000 /dev/urandom >"$work/body"
for writer in 1 2 3 4; do
  curl -s -K "$MOORAGE_DATA/curlrc" --rate 50/s -T "$work/body" -o /dev/null -w '%{stderr}%{http_code}\n' \
    "http://127.0.0.1:$port/storage/volumes/small/files/busy/$writer-[1-1000000]" >/dev/null 2>"$work/answers-$writer" &
  pids+=($!)
done
log=$MOORAGE_DATA/run/local-node-2.log
has_caught_up() {
  "$home/moorage" volume show small --json |
    python3 -c 'import json, sys; sys.exit(any(it["state"] != "ready" or it["lag"] > 100 for it in json.load(sys.stdin)["status"]["replicas"]))'
}
SECONDS=0
"$home/moorage" node start node-2 >/dev/null 2>&1 || true
until has_caught_up; do
  [ $SECONDS -lt 3600 ] || { echo "the member has not caught up within an hour" >&2; exit 1; }
  sleep 5
done
echo "caught up after $SECONDS s, beside $(cat "$work"/answers-* | grep -c '^20') puts; $(cat "$work"/answers-* | grep -vc '^20') others failed"
{ grep -E 'copied the state|cannot copy the state' "$log" || echo "it needed only the log"; } | tee "$work/copies"
[ "$(wc -l <"$work/copies")" = 1 ]
