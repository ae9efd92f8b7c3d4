#!/usr/bin/env bash
# Stops slow copies on `moorage serve`: by their deadline, or by Ctrl-C of the command and then SIGKILL of the server.
# Prints how many seconds of work each stop made the copy repeat, and compares the restored bytes. Fails if a stop costs
# more than a minute. Without arguments it runs all ten cases, each in about two minutes. Needs Linux, kubectl and jq.
#
#   bench/resume.sh [backup|restore|in-place small|large deadline|signals]
#
# The copy runs at 1 MiB/s. Repeated work is the time that it runs after a stop, less one second for each MiB that it gains.
# Progress comes in pieces of 4 MiB, so each figure may be wrong by 4 s. A restore into a new volume has no deadline.
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
if [ $# = 0 ]; then
  for run in {backup,in-place}/{small,large}/{deadline,signals} restore/{small,large}/signals; do
    IFS=/ read -r copy shape stops <<<"$run"
    "$0" "$copy" "$shape" "$stops"
  done
  exit
fi
if ! [[ $* =~ ^((backup|in-place)\ (small|large)\ deadline|(backup|restore|in-place)\ (small|large)\ signals)$ ]]; then
  echo "usage: $0 [backup|restore|in-place small|large deadline|signals]" >&2
  exit 2
fi
copy=$1 shape=$2 stops=$3 port=${PORT_BASE:-22000} mib=$((1 << 20)) size=$((80 << 20)) status=0
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
# The server is one of $pids, so there is no local cluster to take down.
trap 'stop; rm -rf "$work"' EXIT
export MOORAGE_DATA=$work/data XDG_STATE_HOME=$work/state
moorage=${MOORAGE:-$home/moorage} repository=file://$work/backups
[ "$copy" = backup ] && kind=backup || kind=restore

quiet() { "$@" >"$work/output" 2>&1 || { cat "$work/output" >&2; exit 1; }; }
kube() { kubectl --kubeconfig "$MOORAGE_DATA/kubeconfig" --cache-dir "$work/cache" "$@"; }
rest() { curl -sf --user bench-admin:bench-admin-secret "http://127.0.0.1:$port$1"; }
await() { # COMMAND...; waits for up to five minutes
  local end=$((SECONDS + 300))
  until "$@"; do
    [ $SECONDS -lt $end ] || { echo "gave up waiting for: $*" >&2; tail "$work/serve.log" >&2; exit 1; }
    sleep 1
  done
}
serve() {
  MOORAGE_ACCESS_KEY=bench-admin MOORAGE_SECRET_KEY=bench-admin-secret "$moorage" serve "$MOORAGE_DATA" --port "$port" \
    --s3-port $((port + 1)) --kubernetes-port $((port + 2)) >>"$work/serve.log" 2>&1 &
  pids=($!)
  await curl -sf -o /dev/null "http://127.0.0.1:$((port + 1))/minio/health/ready"
}
has_budget() { rest /storage/jobs | jq -e ".budgetBytesPerSecond == $1" >/dev/null; }
budget() { # BYTES_PER_SECOND; 0 is no limit
  quiet kube patch storagecluster local --type merge -p "{\"spec\": {\"rebalancing\": {\"bytesPerSecond\": \"$1\"}}}"
  await has_budget "$1"
}
create() { # VOLUME
  quiet curl -sSf --retry 5 --aws-sigv4 aws:amz:us-east-1:s3 --user bench-admin:bench-admin-secret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    -X PUT "http://127.0.0.1:$((port + 1))/$1"
}
fill() { # VOLUME; gets 2,560 files of 32 KiB, or one of 80 MiB
  mkdir "$work/$1"
  head -c $size /dev/urandom | split -a 4 -b "$([ "$shape" = small ] && echo 32K || echo $size)" - "$work/$1/"
  create "$1"
  quiet "$moorage" put -r "$work/$1/." "$1:"
}
has_reason() { # RESOURCE REASON; whether a resource of this kind or name has the reason, or is ready if that is "True"
  kube get "$1" -o json 2>/dev/null |
    jq -e --arg wanted "$2" 'any(.. | objects; .type == "Ready" and (.reason == $wanted or .status == $wanted))' >/dev/null
}

# Sets $position to the bytes that the copy has done. Fails, and leaves it alone, if no copy runs.
look() {
  local bytes
  bytes=$(rest "/storage/jobs?kind=$kind" | jq -e '[.items[] | select(.state == "running") | .doneBytes] | max') || return
  position=$bytes
}
has_reached() { look && [ "$position" -ge "$1" ]; }
has_met_deadline() { ! look && has_reason "$resource" DeadlineExceeded; }
report() { # STOP MIB; lets the copy run until it is so many MiB beyond its position at the stop
  local before=$position start seconds
  await look
  start=$SECONDS
  await has_reached $((before + $2 * mib))
  seconds=$((SECONDS - start - (position - before) / mib))
  printf '%-8s %-5s %-8s at %2d MiB: repeated %2d s\n' "$copy" "$shape" "$1" $((before / mib)) $((seconds < 0 ? 0 : seconds))
  [ $seconds -le 60 ] || status=1
}
start_command() {
  # A job in the background would ignore SIGINT without job control.
  set -m
  "$moorage" "${command[@]}" >"$work/command.log" 2>&1 &
  set +m
  pids+=($!)
}

mkdir "$work/backups"
serve
fill source
await test -s "$MOORAGE_DATA/kubeconfig"
case $copy in
  backup) command=(backup create source --to "$repository") resource=backups ;;
  restore) command=(restore --from "$repository" --volume source --as target) resource=volumes.moorage.io/target ;;
  in-place) command=(restore --from "$repository" --volume source --as target --in-place) resource=restores ;;
esac
[ "$copy" = backup ] || quiet "$moorage" backup create source --to "$repository"
[ "$copy" != in-place ] || fill target

with_deadline() { # prints resources that do what the command does, with a deadline of one minute
  if [ "$copy" = backup ]; then
    # The backup of an empty volume creates the repository and its Secret.
    create empty
    quiet "$moorage" backup create empty --to "$repository"
    kube get backups -o json | jq '.items[0] | {apiVersion, kind, metadata: {name: "first"}, spec}
      | .spec.deadline = "1m" | .spec.source.volumeRef.name = "source"'
    quiet kube delete backups --all
  else
    "$moorage" "${command[@]}" --manifests | sed 's/^spec:$/&\n  deadline: 1m/'
  fi
}

if [ "$stops" = deadline ]; then
  with_deadline >"$work/first"
  budget $mib
  quiet kube create -f "$work/first"
  await has_met_deadline
  start_command
  report deadline 1
else
  budget $mib
  start_command
  await has_reached $((4 * mib))
  kill -INT -- "-${pids[1]}"
  wait "${pids[1]}" || true
  # The copy continues in the server. Repeating the command must not start a second copy beside it.
  start_command
  # The kill must follow the first notes of progress, which come after 30 s. A restore into a new volume needs none.
  report Ctrl-C "$([ "$copy" = restore ] && echo 16 || echo 36)"
  kill -KILL "${pids[0]}"
  stop 2>/dev/null
  serve
  report SIGKILL 1
fi

budget 0
if [ "$stops" = deadline ]; then
  wait "${pids[1]}" || { cat "$work/command.log" >&2; exit 1; }
else
  await has_reason "$resource" True
fi
[ "$copy" != backup ] || quiet "$moorage" restore --from "$repository" --volume source --as target
quiet "$moorage" get -r target: "$work/restored"
diff -r "$work/source" "$work/restored"
echo "  the restored bytes are equal"
[ $status = 0 ]
