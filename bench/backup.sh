#!/usr/bin/env bash
# Backs up a tree from a local cluster, changes 1% of its bytes, backs it up again, and restores it. Does the same with
# restic from the local disk. Prints times, rates, and the growth of the repositories. Needs Linux and restic.
#
#   bench/backup.sh DIRECTORY
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
source=${1:?name a directory with files to back up}
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage RESTIC_REPOSITORY=$work/restic RESTIC_CACHE_DIR=$work/cache RESTIC_PASSWORD=bench
PATH=$home:$PATH

# Prints the CPU seconds of the cluster's processes whose names match a pattern.
cpu() {
  for file in "$MOORAGE_DATA"/run/$1.pid; do cat "/proc/$(cut -d' ' -f1 "$file")/stat"; done |
    awk -v hz="$(getconf CLK_TCK)" '{ ticks += $14 + $15 } END { print ticks / hz }'
}

measure() { # LABEL COMMAND...
  local label=$1 TIMEFORMAT='%R %U %S' before times
  shift
  before="$(bytes_in "$work"/{backups,restic}) $(cpu supervisor) $(cpu 'local-node-*')"
  times=$({ time "$@" >"$work/output" 2>&1; } 2>&1) || { cat "$work/output" >&2; exit 1; }
  echo "$times $before $(bytes_in "$work"/{backups,restic}) $(cpu supervisor) $(cpu 'local-node-*')" |
    awk -v label="$label" -v total="$total" -v program="$1" '{
      printf "%-8s %-12s %5.1f s %5.0f MiB/s  stored %7.2f MiB (%5.2f%%)  CPU: command %.1f s", program, label,
        $1, total / 1048576 / $1, ($7 - $4) / 1048576, 100 * ($7 - $4) / total, $2 + $3
      print program == "moorage" ? sprintf(", operator %.1f s, nodes %.1f s", $8 - $5, $9 - $6) : "" }'
}

copy_tree "$source" "$work/tree"
mkdir "$work/backups" "$work/changed"
total=$(bytes_in "$work/tree")
moorage up --port-base "${PORT_BASE:-22000}" --volume tree >/dev/null
moorage put -r "$work/tree/." tree:
restic --quiet init >/dev/null
measure first moorage backup create tree --to "file://$work/backups"
measure first restic backup "$work/tree"

# Replaces files all over the tree by random bytes, which neither compress nor deduplicate.
left=$((total / 100))
while read -r -d '' size path; do
  if [ "$size" -le "$left" ] && [ "$size" -le $((total / 1000)) ]; then
    mkdir -p "$work/changed/$(dirname "./$path")"
    head -c "$size" /dev/urandom >"$work/changed/$path"
    left=$((left - size))
  fi
done < <(find "$work/tree" -type f -size +0 -printf '%s %P\0' | shuf -z)
cp -rf "$work/changed/." "$work/tree"
moorage put -r "$work/changed/." tree:
measure incremental moorage backup create tree --to "file://$work/backups"
measure incremental restic backup "$work/tree"

measure restore moorage restore --from "file://$work/backups" --volume tree --as restored
measure restore restic restore latest --target "$work/restic-restored"
moorage get -r restored: "$work/restored"
diff -r "$work/tree" "$work/restored"
echo "every restored byte is the same"
