#!/usr/bin/env bash
# Runs all properties and simulations with fresh seeds. Exits with 1 if one fails. See CONTRIBUTING.md.
#
#   bench/seeds.sh 1h                        all of them for an hour; also 10m or 90s
#   bench/seeds.sh 5m Mount KvStore          those with one of these words in Class.method
#   SEED=42 bench/seeds.sh once NAME         repeats a seed
#   LANES=4 bench/seeds.sh 1h                in four JVMs; the default is 2
#   MOORAGE_NO_BUILD=1 bench/seeds.sh 1h     with the classes of the last build
set -euo pipefail
cd "$(dirname "$0")/.."

length=${1:-} lanes=${LANES:-2} seed=
work=$PWD/system-tests/target/seeds
if [[ $length == once && ${SEED:-} =~ ^[0-9]{1,18}$ ]]; then
  seconds=0 lanes=1 seed=$SEED work=$work-once
elif [[ $length =~ ^([1-9][0-9]*)([smh]?)$ ]]; then
  case ${BASH_REMATCH[2]} in h) unit=3600 ;; m) unit=60 ;; *) unit=1 ;; esac
  seconds=$((BASH_REMATCH[1] * unit))
else
  echo "the length '$length' must be like 90s, 10m or 1h, or 'once' with a number in SEED" >&2
  exit 2
fi
if [[ ! $lanes =~ ^[1-9][0-9]*$ ]]; then
  echo "LANES is '$lanes', and must be a positive number" >&2
  exit 2
fi

if [ -z "${MOORAGE_NO_BUILD:-}" ]; then ./mvnw -q -pl system-tests -am process-test-classes; fi
classpath=$(printf '%s:' "$PWD"/*/target/test-classes "$PWD"/*/target/classes)$(cat system-tests/target/test.classpath)
rm -rf "$work"
mkdir -p "$work"

# Tests expect a module as their working directory.
cd system-tests
pids=()
trap 'kill "${pids[@]}" 2>/dev/null; exit 130' INT TERM
for ((lane = 1; lane <= lanes; lane++)); do
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" -ea -Xmx1g -XX:+UseSerialGC -XX:-OmitStackTraceInFastThrow -Dmoorage.test.speedUp=4 \
    -cp "$classpath" io.moorage.it.seeds.SeedSearch .. "$work/$lane" "$seconds" "$seed" "${@:2}" &
  pids+=($!)
done
status=0
for ((lane = 1; lane <= lanes; lane++)); do
  wait "${pids[lane - 1]}" || status=$?
  if [[ ! -f $work/$lane.counts && $status != 2 ]]; then
    echo "lane $lane has ended early; see $work/$lane.log" >&2
    status=1
  fi
done
if [ $status = 2 ]; then exit 2; fi

sort "$work"/*.counts | awk '
  !($1 in seeds) { names[++count] = $1 }
  { seeds[$1] += $2; tries[$1] += $3; ms[$1] += $4; failed[$1] += $5; allSeeds += $2; allTries += $3; allFailed += $5 }
  END {
    printf "%9s %10s %8s %7s\n", "seeds", "tries", "seconds", "failed"
    for (i = 1; i <= count; i++) {
      name = names[i]
      ran += seeds[name] > 0
      printf "%9d %10d %8d %7d  %s\n", seeds[name], tries[name], ms[name] / 1000, failed[name], name
    }
    printf "%d of %d properties ran with %d seeds and %d tries; %d failed\n", ran, count, allSeeds, allTries, allFailed
  }'
exit $((status != 0))
