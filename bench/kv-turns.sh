#!/usr/bin/env bash
# Compares Moorage with etcd, or with another checkout of Moorage. Both run at the same time and are measured in
# alternating turns of seconds. Prints the medians of the turns, and the ratios of rate and median latency to the other.
#
#   WARMUP=240 bench/kv-turns.sh                     puts of 100 B by 1, 64 and 256 clients, long-running servers
#   OPERATIONS=PUT,GET,CAS SIZE=4KiB CLIENTS=64 TURNS=5 bench/kv-turns.sh
#   BEFORE=../moorage-before bench/kv-turns.sh       beside another checkout, which must be built, instead of etcd
#   KIND=files SIZE=1MiB KEYS=100 CLIENTS=16 OPERATIONS=PUT,GET BEFORE=../moorage-before bench/kv-turns.sh
#                                                    files by REST
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"

targets=()
start_moorage() { # NAME CHECKOUT PORT_BASE; its data is under $work
  local data=$work/$1 endpoints="" running="" file i
  MOORAGE_DATA=$data "$2/moorage" up --port-base "$3" --volume bench 2>/dev/null
  for file in "$data"/run/local-*.pid; do running+="$(cut -d' ' -f1 "$file"),"; done
  if [ "${KIND:-moorage}" = files ]; then
    endpoints="http://$(user_info "$data")127.0.0.1:$3/storage/volumes/bench/files/"
  else
    for i in 0 1 2; do endpoints+="127.0.0.1:$(($3 + 10 + i)),"; done
  fi
  targets+=(--target "$1 ${KIND:-moorage} ${endpoints%,} ${running%,} $(tls_directory "$data")")
}
finish_turns() {
  [ -z "${BEFORE:-}" ] || MOORAGE_DATA=$work/before "$BEFORE/moorage" down --delete-data >/dev/null 2>&1 || true
  finish
}
trap finish_turns EXIT

start_moorage moorage "$home" 22000
if [ -n "${BEFORE:-}" ]; then
  start_moorage before "$BEFORE" 25000
else
  start_etcd
  targets+=(--target "etcd etcd 127.0.0.1:23380,127.0.0.1:23381,127.0.0.1:23382 $(IFS=,; echo "${pids[*]}")")
fi
java -Xmx1g -XX:+UseSerialGC -cp "$lib" io.moorage.bench.KvTurns --clients "${CLIENTS:-1,64,256}" --size "${SIZE:-100}" \
  --keys "${KEYS:-10000}" --operation "${OPERATIONS:-PUT}" --turns "${TURNS:-9}" --milliseconds "${MILLISECONDS:-2500}" \
  --warmup "${WARMUP:-60}" "${targets[@]}"
