#!/usr/bin/env bash
# Damages small clusters within and beyond their tolerance, and compares the status, the metrics and fsck with what can be read.
# Exits with 1 if it finds something. Needs Linux, and root or user namespaces. See docs/development/testing.md.
#
#   bench/health.sh                      an hour, from seed 1
#   bench/health.sh 300 17               five minutes, from seed 17
#   bench/health.sh 300 17 ROT DRAIN     only these faults
#   MOORAGE_NO_BUILD=1 bench/health.sh   with the classes of the last build
set -euo pipefail
cd "$(dirname "$0")/.."

seconds=${1:-3600}
seed=${2:-1}
work=${HEALTH_DIRECTORY:-system-tests/target/health}
if [ -z "${MOORAGE_NO_BUILD:-}" ]; then ./mvnw -q -pl system-tests -am process-test-classes; fi
classpath=${HEALTH_CLASSPATH:-system-tests/target/test-classes:$(cat system-tests/target/test.classpath)}

mkdir -p "$work"
echo "the log of the nodes and the operator is $work/log"
# The disks are mounted in a namespace of their own, and vanish with the process.
namespace=(unshare --mount)
if [ "$(id -u)" != 0 ]; then namespace+=(--map-root-user); fi
exec "${namespace[@]}" "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m \
  -Dmoorage.test.speedUp=4 -cp "$classpath" io.moorage.it.nemesis.health.HealthBench "$(realpath "$work")" "$seed" "$seconds" "${@:3}"
