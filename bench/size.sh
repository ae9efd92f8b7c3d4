#!/usr/bin/env bash
# Measures starts, idling, fsck, backups, healing and deletions with 300,000 and with 3 million extents. --help lists the options.
#
#   bench/size.sh
#   bench/size.sh --stores serve --extents 30000 300000
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
[ -d "$home/bench/target/classes" ] || (cd "$home" && ./mvnw -q -DskipTests package)
exec python3 "$home/bench/size.py" --moorage "$home/moorage" \
  --class-path "$home/bench/target/classes:$home/cli/target/moorage/lib/*" "$@"
