#!/usr/bin/env bash
# Measures how much longer requests take while extents move between groups, as they do after a cluster has grown: turns with and
# without moves alternate. Files of the light client are 4 KiB and 1 MiB.
#
#   bench/relocation.sh
#   bench/relocation.sh --rate 10MiB --turns 20      see io.moorage.bench.RelocationTurns
#
# Former copies stay on the disk for ten minutes: it needs some 20 GB.
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"

data=$work/moorage
MOORAGE_DATA=$data "$home/moorage" up --nodes "${NODES:-3}" --port-base 22000 --volume bench 2>/dev/null
endpoints=""
for ((i = 0; i < ${NODES:-3}; i++)); do endpoints+="127.0.0.1:$((22010 + i)),"; done
java -Xmx512m -XX:+UseSerialGC -cp "$lib" io.moorage.bench.RelocationTurns --node "${endpoints%,}" \
  --tls "$(tls_directory "$data")" --url "http://$(user_info "$data")127.0.0.1:22000/storage/volumes/bench/files/" "$@"
