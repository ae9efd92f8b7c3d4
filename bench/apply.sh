#!/usr/bin/env bash
# JMH benchmark of the state machine: microseconds that the apply thread needs per put, for values of 100 B and 4 KiB,
# and for 10,000 and 1,000,000 keys.
#
#   bench/apply.sh                                   everything, in five minutes
#   bench/apply.sh -p valueBytes=100 -p keys=10000   a part, by options of JMH
#   BENCHMARK=EncryptedStoreBenchmark bench/apply.sh   what encryption costs the store
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
cd "$home"
./mvnw -q -pl bench -am -DskipTests package dependency:build-classpath '-Dmdep.outputFile=${project.build.directory}/classpath'
exec java -cp "bench/target/classes:$(cat bench/target/classpath)" org.openjdk.jmh.Main \
  -jvmArgs "-Xmx768m -XX:+UseSerialGC" "${BENCHMARK:-ApplyBenchmark}" "$@"
