#!/usr/bin/env bash
# Publishes a release that deploy/release.sh has made: the image for all platforms, the chart, and the Java client with its parent POM.
#
#   deploy/publish.sh 0.1.0 REGISTRY/PATH MAVEN-REPOSITORY-URL [MAVEN-OPTION...]
#
# Jib and Helm use your logins to the registry. Maven uses the server "releases" of your settings.xml.
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
die() { echo "publish: $*" >&2; exit 1; }
[ $# -ge 3 ] || die "give the version, the registry with its path, and the URL of the Maven repository"
version=$1 registry=$2 repository=$3
shift 3
chart=$home/target/release/$version/moorage-$version.tgz
[ -f "$chart" ] || die "$chart does not exist; run deploy/release.sh $version first"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git -c advice.detachedHead=false clone --quiet --branch "v$version" "$home" "$work/source"
cd "$work/source"

helm_options=() jib_options=()
case $registry in localhost:* | 127.0.0.1:*) helm_options=(--plain-http) jib_options=(-Djib.allowInsecureRegistries=true) ;; esac
./mvnw -Pimage -Dmaven.test.skip=true -pl image -am -Djib.to.image="$registry/moorage:$version" "${jib_options[@]}" "$@" package
helm push "$chart" "oci://$registry/charts" "${helm_options[@]}"
# A Maven repository takes a version only once, so this comes last.
./mvnw -Prelease -Dmaven.test.skip=true -pl sdk -am -DaltDeploymentRepository="releases::$repository" "$@" deploy
