#!/usr/bin/env bash
# Measures the disk space that small files take on one replica, with the Raft log and the change feed. Fails if a file
# takes more than 1.3 times its size plus 200 bytes; with few files the log alone exceeds that.
#
#   bench/small-files.sh                    a million files of 1 KiB
#   COUNT=500000 SIZE=4096 bench/small-files.sh
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage
count=${COUNT:-1000000} size=${SIZE:-1024} port=${PORT_BASE:-22000}

"$home/moorage" up --nodes 1 --port-base "$port" --volume small
java -Xmx512m -XX:+UseSerialGC -cp "$lib" io.moorage.bench.ManyFiles --tls "$(tls_directory "$MOORAGE_DATA")" \
  --nodes "127.0.0.1:$((port + 10))" --volume small --count "$count" --size "$size" --realistic
# Stopping writes RocksDB's memtables to the disk.
"$home/moorage" down

find "$MOORAGE_DATA/data" -printf '%b %f\n' | awk -v count="$count" -v size="$size" '
  function row(name, bytes) { printf "%-16s %6.0f MiB %6.0f B per file\n", name, bytes / 2^20, bytes / count }
  { part[$2 ~ /\.blob$/ ? "RocksDB blobs" : $2 ~ /\.sst$/ ? "RocksDB tables" : $2 ~ /^log_/ ? "Raft log" : "other"] += $1 * 512 }
  END {
    for (name in part) { row(name, part[name]); total += part[name] }
    limit = count * (1.3 * size + 200)
    row("total", total); row("limit", limit)
    exit total > limit
  }'
