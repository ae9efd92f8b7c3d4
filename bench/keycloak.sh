#!/usr/bin/env bash
# Signs in to the console and out again at a real Keycloak, which it downloads from Maven Central. Needs chromium.
# Keycloak logs to system-tests/target/keycloak.log.
set -euo pipefail
cd "$(dirname "$0")/.."

version=26.4.7
export KEYCLOAK_HOME=$PWD/target/keycloak-$version
./mvnw -q --non-recursive dependency:unpack "-Dartifact=org.keycloak:keycloak-quarkus-dist:$version:tar.gz" -DoutputDirectory=target

report=system-tests/target/failsafe-reports/TEST-io.moorage.it.journeys.KeycloakJourney.xml
rm -f "$report"
./mvnw verify -Pjourneys -pl system-tests -am -Dtest.journeys=KeycloakJourney
# Maven also succeeds if no class has that name.
test -f "$report"
