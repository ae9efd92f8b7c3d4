#!/usr/bin/env bash
# Changes 1% of a volume after a snapshot. Times the difference beside the listing of both states, over REST on a local
# cluster of one node. Needs python3.
#
#   bench/difference.sh [ENTRIES]
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
export MOORAGE_DATA=$work/moorage
port=${PORT_BASE:-22000}

"$home/moorage" up --nodes 1 --port-base "$port" --volume photos >/dev/null
python3 "$home/bench/difference.py" "http://$(user_info "$MOORAGE_DATA")127.0.0.1:$port" "${1:-200000}"
