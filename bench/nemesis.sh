#!/usr/bin/env bash
# Injects random faults into clusters of real processes while clients work, and checks that all their answers were
# possible. Prints for each fault how long no client got an answer. See docs/development/testing.md.
#
#   bench/nemesis.sh                                     20 rounds of 45 s of faults, each with a new cluster of four nodes
#   SEED=7 ROUNDS=1 bench/nemesis.sh                     repeats one seed
#   FAULTS=kill,pause,isolate ROUNDS=100 bench/nemesis.sh    only these faults
#   WORKLOADS=files bench/nemesis.sh                     only these clients
#   ENCRYPTED=true bench/nemesis.sh                      with an encrypted, compressed and deduplicated volume
#   COLD=true bench/nemesis.sh                           while extents are offloaded to a cold store and recalled
#   CODED=true NODES=6 bench/nemesis.sh                  while extents move between copies and the erasure codes 4+2 and 3+2
#   FAULTS=crash-leader NODES=3 WORKLOADS=register ROUNDS=1 SECONDS_EACH=600 bench/nemesis.sh
#                                                        how long clients wait for the next leader
set -euo pipefail
cd "$(dirname "$0")/.."
exec ./mvnw -q -pl system-tests -am test -Dtest=NemesisTest -Dsurefire.failIfNoSpecifiedTests=false \
  -Dnemesis.seed="${SEED:-1}" -Dnemesis.rounds="${ROUNDS:-20}" -Dnemesis.seconds="${SECONDS_EACH:-45}" \
  -Dnemesis.nodes="${NODES:-4}" -Dnemesis.faults="${FAULTS:-}" \
  -Dnemesis.workloads="${WORKLOADS:-}" -Dnemesis.encrypted="${ENCRYPTED:-false}" -Dnemesis.cold="${COLD:-false}" \
  -Dnemesis.coded="${CODED:-false}" ${MAVEN_OPTIONS:-}
