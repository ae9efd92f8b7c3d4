#!/usr/bin/env bash
# Fuzzes our parsers with Jazzer, two at a time. Exits with 1 if it finds something. See CONTRIBUTING.md.
#
#   bench/fuzz.sh                      each target for ten minutes
#   bench/fuzz.sh 60 xml policies      these targets for 60 s each
#   bench/fuzz.sh quick                a fixed number of inputs from a fixed seed, as in CI
#   MOORAGE_NO_BUILD=1 bench/fuzz.sh   with the classes of the last build
set -euo pipefail
cd "$(dirname "$0")/.."

length=${1:-600}
work=${FUZZ_DIRECTORY:-system-tests/target/fuzz}
findings=system-tests/src/test/resources/fuzz
if [ "$length" = quick ]; then
  limit=(-seed=1)
  compilers=-XX:TieredStopAtLevel=1
elif [[ $length =~ ^[1-9][0-9]*$ ]]; then
  limit=("-max_total_time=$length")
  compilers=-XX:+TieredCompilation
else
  echo "the length '$length' must be a number of seconds, or 'quick'" >&2
  exit 2
fi

if [ -z "${MOORAGE_NO_BUILD:-}" ]; then ./mvnw -q -pl system-tests -am process-test-classes; fi
classpath=${FUZZ_CLASSPATH:-system-tests/target/test-classes:$(cat system-tests/target/test.classpath)}
java=("${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx512m -XX:+UseSerialGC -XX:-OmitStackTraceInFastThrow "$compilers" -cp "$classpath")

rm -rf "$work/seeds"
"${java[@]}" io.moorage.it.fuzz.Fuzzer "$work/seeds"
known=$(cd "$work/seeds" && echo *)
read -ra targets <<<"${*:2}"
if [ ${#targets[@]} -eq 0 ]; then read -ra targets <<<"$known"; fi
for target in "${targets[@]}"; do
  if [[ " $known " != *" $target "* ]]; then
    echo "there is no target '$target'; choose from: $known" >&2
    exit 2
  fi
done

fuzz() {
  local target=$1 log=$work/$1.log
  # Long runs continue from the inputs that earlier ones have collected.
  local corpus=$work/corpus/$target runs=-1
  if [ "$length" = quick ]; then
    corpus=$work/seeds/$target runs=5000
    # Each of its inputs starts a mount.
    if [ "$target" = fuse ]; then runs=1000; fi
  fi
  mkdir -p "$corpus"
  if [ -d "$findings/$target" ]; then cp "$findings/$target"/* "$work/seeds/$target"; fi
  if "${java[@]}" com.code_intelligence.jazzer.Jazzer --target_class=io.moorage.it.fuzz.Fuzzer "--target_args=$target" \
    '--instrumentation_includes=io.moorage.**' '--custom_hook_includes=io.moorage.**' "--reproducer_path=$work" \
    "${limit[@]}" "-runs=$runs" -max_len=32768 -timeout=120 -reload=0 -print_final_stats=1 "-artifact_prefix=$work/$target-" \
    "$corpus" "$work/seeds/$target" >"$log" 2>&1; then
    echo "$target: no finding in $(sed -n 's/^stat::number_of_executed_units: *//p' "$log") inputs"
  else
    echo "$target: FAILED. The log is $log. Mend the parser, and keep the input in $findings/$target."
    grep -aE -A12 '^== Java Exception|^Exception in|ERROR: |Test unit written' "$log" | cut -c1-200 | cat -v || true
    return 1
  fi
}

# Runs every second target, beginning with the one at this index.
lane() {
  local i status=0
  for ((i = $1; i < ${#targets[@]}; i += 2)); do fuzz "${targets[i]}" || status=1; done
  return $status
}

status=0
lane 1 &
lane 0 || status=1
wait $! || status=1
exit $status
