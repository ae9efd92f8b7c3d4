#!/usr/bin/env bash
# Compares volumes with compression, encryption and deduplication with a plain one, in one local cluster. Needs Linux.
#
#   bench/forms.sh speed            puts and gets random bytes and text by turns; prints the medians of rate and CPU time
#   bench/forms.sh space DIRECTORY  stores a tree in each volume and with restic; prints the bytes on one disk
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage
PATH=$home:$PATH
port=${PORT_BASE:-22000}
declare -A options=([none]="--compression none" [lz4]="--compression lz4" [zstd]="--compression zstd"
  [encrypted]="--compression none --encrypt" [deduplicated]="--compression none --deduplication"
  [zstd-deduplicated]="--compression zstd --deduplication" [all]="--compression zstd --deduplication --encrypt")

create() { # VOLUME...
  # shellcheck disable=SC2086
  for volume in "$@"; do moorage volume create "$volume" ${options[$volume]} >/dev/null; done
}

cpu_ms() {
  for file in "$MOORAGE_DATA"/run/local-*.pid; do cat "/proc/$(cut -d' ' -f1 "$file")/stat"; done |
    awk -v hz="$(getconf CLK_TCK)" '{ ticks += $14 + $15 } END { printf "%.0f\n", 1000 * ticks / hz }'
}

transfer() { # RESULT CURL_ARGUMENTS...; appends MiB/s and the cluster's CPU milliseconds for each MiB to files
  local result=$work/$1 cpu start
  shift
  cpu=$(cpu_ms) start=$(date +%s%N)
  curl -K "$MOORAGE_DATA/curlrc" --fail --no-progress-meter --parallel --parallel-immediate "$@" >/dev/null
  echo $((128 * 1000000000 / ($(date +%s%N) - start))) >>"$result.rate"
  awk "BEGIN { printf \"%.1f\n\", ($(cpu_ms) - $cpu) / 128 }" >>"$result.cpu"
}

median() { tail -n +2 "$1" | sort -n | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'; }

speed() {
  local volumes=(none lz4 zstd encrypted deduplicated all) files
  create "${volumes[@]}"
  for content in ${CONTENTS:-random text}; do
    # Round 0 warms up. Every round has new bytes, so that deduplication finds nothing.
    for round in $(seq 0 "${ROUNDS:-7}"); do
      for i in 1 2 3 4; do
        if [ "$content" = random ]; then
          head -c 32M /dev/urandom
        else
          head -c 32M <(shuf -r -i 1-99999999 | sed 's|.*|10.0.0.7 - - "GET /images/&.png HTTP/1.1" 200|')
        fi >"$work/$i"
      done
      for volume in $(shuf -e "${volumes[@]}"); do
        files=http://127.0.0.1:$port/storage/volumes/$volume/files/$content-$round
        transfer "$content-$volume-put" -T "$work/{1,2,3,4}" "$files/"
        transfer "$content-$volume-get" "$files/{1,2,3,4}"
      done
    done
    for volume in "${volumes[@]}"; do
      printf '%-7s %-13s' "$content" "$volume"
      for result in "$work/$content-$volume"-{put,get}; do
        printf '  %s %4d MiB/s, CPU %4.1f ms/MiB' "${result##*-}" "$(median "$result.rate")" "$(median "$result.cpu")"
      done
      echo
    done
  done
}

# Extent files of one node. Small files are in RocksDB, which compresses them in the same way for all volumes.
extent_bytes() { find "$MOORAGE_DATA" -path '*local-node-0*' -name '*.ext' -printf '%b\n' | awk '{ sum += 512 * $1 } END { printf "%.0f\n", sum }'; }

space() {
  local total before
  copy_tree "$1" "$work/tree"
  find "$work/tree" -type f -size -65537c -delete
  total=$(bytes_in "$work/tree")
  report() { awk "BEGIN { printf \"%-26s %5.0f MiB  %5.1f%%\n\", \"$1\", $2 / 1048576, 100 * $2 / $total }"; }
  report "files above 64 KiB" "$total"
  for volume in none lz4 zstd deduplicated zstd-deduplicated all; do
    create "$volume"
    before=$(extent_bytes)
    # One file at a time: a chunk that two uploads send at once takes its space twice for 10 minutes.
    moorage put --jobs 1 -r "$work/tree/." "$volume:" >/dev/null 2>&1
    moorage fsck "$volume" >/dev/null
    report "$volume" $(($(extent_bytes) - before))
  done
  moorage get -r all: "$work/read" >/dev/null 2>&1
  diff -rN "$work/tree" "$work/read"
  moorage volume analyze none
  for compression in off auto; do
    export RESTIC_REPOSITORY=$work/restic-$compression RESTIC_PASSWORD=bench
    restic --quiet --no-cache init >/dev/null
    restic --quiet --no-cache backup --compression "$compression" "$work/tree"
    report "restic, compression $compression" "$(bytes_in "$RESTIC_REPOSITORY")"
  done
}

[ "${1:-}" = speed ] || [ "${1:-} $#" = "space 2" ] || { echo "usage: $0 speed | space DIRECTORY" >&2; exit 2; }
moorage up --port-base "$port" >/dev/null
"$@"
