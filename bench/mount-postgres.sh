#!/usr/bin/env bash
# Runs PostgreSQL on an exclusive mount of a local cluster. In the middle of pgbench it kills the mount's daemon, and later kills it
# again and deletes its state directory. Each transaction that pgbench has seen committed must be there afterwards.
#
#   bench/mount-postgres.sh [SECONDS]
#
# SECONDS is the length of each run of pgbench; 20. Needs root, FUSE, and PostgreSQL's programs on the PATH, as in /usr/lib/postgresql/15/bin.
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=bench/servers.sh
. "$home/bench/servers.sh"
seconds=${1:-20}
export MOORAGE_DATA=$work/moorage PGHOST=$work/run PGUSER=nobody PGDATABASE=postgres PGDATA=$work/mount/db

die() { echo "FAILED: $*" >&2 && exit 1; }
# PostgreSQL refuses to run as root, so it runs as the Unix user "nobody".
as_nobody() { (cd / && setpriv --reuid nobody --regid nogroup --clear-groups "$@"); }
ask() { psql --no-psqlrc --tuples-only --no-align --command "$1"; }
kill_daemon() { pkill -KILL --parent "$holder"; }

mount_volume() {
  "$home/moorage" mount db "$work/mount" --exclusive --allow-other --state-directory "$work/state" &
  holder=$!
  pids+=("$holder")
  until mountpoint -q "$work/mount"; do kill -0 "$holder" || die "moorage mount has exited"; sleep 0.2; done
}
start_postgres() { as_nobody pg_ctl start --silent --timeout 300 --log "$work/run/log" --options "-k $PGHOST -c listen_addresses="; }
end_postgres() { pkill -KILL --full "postgres.*$PGHOST" || true; }
trap 'end_postgres; umount --force --lazy "$work/mount" 2>/dev/null; finish' EXIT

# pgbench logs a line when it has got the answer to a COMMIT.
load() { pgbench --no-vacuum --client 4 --time "$seconds" --log --log-prefix "$work/commits" 2>&1 | grep -E '^tps|aborted' | head -n 1; }
check() {
  local acknowledged stored
  acknowledged=$(cat "$work"/commits.* | wc -l)
  stored=$(ask 'select count(*) from pgbench_history')
  echo "$acknowledged transactions were acknowledged, and $stored are stored"
  [ "$stored" -ge "$acknowledged" ] || die "transactions are lost"
  [ "$(ask 'select (select sum(abalance) from pgbench_accounts) = (select sum(delta) from pgbench_history)')" = t ] || die "the balances are wrong"
  pg_amcheck --install-missing --heapallindexed
}

chmod 755 "$work"
mkdir "$work/mount"
install --directory --owner nobody "$work/run"
"$home/moorage" up --port-base 27300 >/dev/null
"$home/moorage" volume create db --mountable
mount_volume
install --directory --owner nobody "$PGDATA"
as_nobody initdb --data-checksums >/dev/null
start_postgres
pgbench --initialize --scale 5 --quiet

echo "== the daemon is killed"
(sleep $((seconds / 2)) && kill_daemon) &
load || die "pgbench has noticed it"
check

echo "== the daemon is killed, and its state directory is deleted"
(sleep $((seconds / 2)) && kill -STOP "$holder" && kill_daemon && rm -rf "$work/state" && kill -CONT "$holder") &
if load; then die "pgbench has not noticed it"; fi
end_postgres
umount --lazy "$work/mount"
wait "$holder" || true
for lease in $("$home/moorage" volume mounts db | awk 'NR > 1 { print $1 }'); do "$home/moorage" volume end-mount db "$lease"; done
mount_volume
start_postgres
check
as_nobody pg_ctl stop --silent
as_nobody pg_checksums | grep 'Bad checksums'
echo "passed"
