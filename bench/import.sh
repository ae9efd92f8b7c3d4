#!/usr/bin/env bash
# Copies a bucket from MinIO into `moorage serve`, by turns with `moorage import` and with `mc mirror`, and prints the ratio of their rates.
# The time of the import includes its plan and its finish. The mode pass compares the finish alone with a listing of MinIO.
# Needs Linux, minio, mc and kubectl.
#
#   bench/import.sh small|large|pass [OBJECTS]   objects of 4 KiB (100000), or of 64 MiB (16); pass leaves out mc mirror (1000000)
#   TURNS                                        runs of each program; 2
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
kind=${1:-}
case $kind in
  small) count=${2:-100000} size=4096 ;;
  pass) count=${2:-1000000} size=16 ;;
  large) count=${2:-16} size=$((64 << 20)) ;;
  *) echo "usage: bench/import.sh small|large|pass [OBJECTS]" >&2 && exit 2 ;;
esac
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
port=${PORT_BASE:-22000} source=http://127.0.0.1:$((${PORT_BASE:-22000} + 3))
export AWS_ACCESS_KEY_ID=bench AWS_SECRET_ACCESS_KEY=bench-secret MC_CONFIG_DIR=$work/mc MOORAGE_DATA=$work/data
export MC_HOST_old=http://bench:bench-secret@${source#http://} MC_HOST_new=http://bench:bench-secret@127.0.0.1:$port
PATH=$home:$PATH

seconds() { # COMMAND...
  local TIMEFORMAT=%R
  { time "$@" >"$work/output" 2>&1; } 2>&1 || { tail "$work/output" >&2; exit 1; }
}
ratio() { awk -v a="$1" -v b="$2" 'BEGIN { printf "%.2f", a / b }'; }
kube() { kubectl --kubeconfig "$MOORAGE_DATA/kubeconfig" "$@" >/dev/null; }
import() { moorage import "$source" --name "$1" --bucket source --rename "source=$1" --skip 'user:*' "${@:2}"; }

# MinIO keeps a small object as one file that does not contain its name, so links to that file fill a bucket much faster than puts.
fill() {
  head -c "$size" /dev/urandom >"$work/content"
  mc --quiet mb old/source >/dev/null
  if [ "$kind" = large ]; then
    for i in $(seq "$count"); do mc --quiet cp "$work/content" "old/source/$i" >/dev/null; done
    return
  fi
  mc --quiet cp "$work/content" old/source/0/0 >/dev/null
  python3 - "$work/minio/source" "$count" <<'PYTHON'
import os, shutil, sys
root, model = sys.argv[1], sys.argv[1] + "/0/0/xl.meta"
for i in range(1, int(sys.argv[2])):
    path = f"{root}/{i // 1000}/{i}"
    os.makedirs(path)
    if i % 1000 == 0:
        model = shutil.copy(model, path)
    else:
        os.link(model, path + "/xl.meta")
PYTHON
}

MINIO_UPDATE=off MINIO_BROWSER=off MINIO_SCANNER=off MINIO_ROOT_USER=bench MINIO_ROOT_PASSWORD=bench-secret \
  minio server "$work/minio" --address "${source#http://}" >"$work/minio.log" 2>&1 &
pids+=($!)
MOORAGE_ACCESS_KEY=bench MOORAGE_SECRET_KEY=bench-secret moorage serve "$MOORAGE_DATA" \
  --s3-port "$port" --port $((port + 1)) --kubernetes-port $((port + 2)) >"$work/serve.log" 2>&1 &
pids+=($!)
until curl -fs -o /dev/null "$source/minio/health/cluster" && grep -q 'Moorage is ready' "$work/serve.log"; do
  for pid in "${pids[@]}"; do kill -0 "$pid" || { tail "$work"/*.log >&2; exit 1; }; done
  sleep 1
done
fill
kube patch storagecluster local --type merge --patch '{"spec": {"rebalancing": {"bytesPerSecond": "0"}}}'
# The first command prepares the class archive of the command line.
moorage status >/dev/null
sleep 10

if [ "$kind" != pass ]; then
  for turn in $(seq "${TURNS:-2}"); do
    mc --quiet mb "new/mirror-$turn" >/dev/null
    mirror=$(seconds mc --quiet mirror old/source "new/mirror-$turn")
    ours=$(seconds import "import-$turn" --finish)
    echo "$count objects of $size bytes: mc mirror $mirror s, import $ours s, ratio of the rates $(ratio "$mirror" "$ours")"
  done
else
  echo "$count objects: the copy took $(seconds import last) s"
  listing=$(seconds mc ls --recursive old/source)
  ours=$(seconds import last --finish)
  echo "$count unchanged objects: mc ls $listing s, the finish $ours s, ratio of the times $(ratio "$ours" "$listing")"
fi
echo "the server's memory was at most $(awk '/VmHWM/ { print int($2 / 1024) }' "/proc/${pids[1]}/status") MiB"
