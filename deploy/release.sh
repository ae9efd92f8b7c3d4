#!/usr/bin/env bash
# Makes a release from the checked-out commit: version, changelog, tests, artifacts, tag, and the next development version.
# Works in a clone, so that a failure changes nothing here. Publishes nothing; it prints the commands that do.
#
#   deploy/release.sh 0.1.0 [MAVEN-OPTION...]
#
# Needs git, helm and perl. The artifacts go to target/release/VERSION.
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
die() { echo "release: $*" >&2; exit 1; }
version=${1:-}
[[ $version =~ ^([0-9]+)\.([0-9]+)\.([0-9]+)$ ]] || die "the version is '$version'; give three numbers, as in: deploy/release.sh 0.1.0"
next=${BASH_REMATCH[1]}.${BASH_REMATCH[2]}.$((BASH_REMATCH[3] + 1))-SNAPSHOT
shift
cd "$home"
command -v helm >/dev/null || die "helm is not on the PATH; install it, because it packs the chart"
[ -z "$(git status --porcelain)" ] || die "there are uncommitted changes; commit or stash them"
last=$(git tag --list 'v[0-9]*' --merged | sort -V | tail -n 1)
[ -z "$(git tag --list "v$version")" ] && printf '%s\n' "$last" "v$version" | sort -V -C ||
  die "$version is released already, or older than $last; choose a higher version"
notes=$(awk '/^## / { inside = /Unreleased/; next } inside' CHANGELOG.md)
[[ $notes == *[a-z]* ]] || die "CHANGELOG.md lists nothing under Unreleased; say there what has changed"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git clone --quiet . "$work/source"
for key in user.name user.email; do git -C "$work/source" config "$key" "$(git config "$key")"; done
cd "$work/source"

set_version() { # VERSION
  local former
  former=$(sed -n 's/^version: //p' charts/moorage/Chart.yaml)
  perl -0pi -e "s{(<artifactId>moorage</artifactId>\s*<version>)[^<]*}{\${1}$1}" pom.xml ./*/pom.xml
  perl -pi -e "s{(?<![\d.])\Q$former\E(?![\d.])}{$1}" charts/moorage/Chart.yaml deploy/kustomize/base/operator.yaml
  perl -pi -e "s{^version = .*}{version = \"${1/-SNAPSHOT/.dev0}\"}" clients/python/pyproject.toml
  perl -pi -e "s{<version>[^<]*}{<version>$1}" docs/how-to/use-the-java-client.md
}
set_version "$version"
perl -pi -e "s{^## \[Unreleased\]\$}{\$&\n\n## [$version] - $(date -u +%F)}" CHANGELOG.md
git commit --quiet --all --message "Release $version"
git tag --annotate "v$version" --message "Moorage $version"

# An archive holds the image of one platform. Publishing builds it for all.
./mvnw -Pimage -Dimage.goal=buildTar -Djib.from.platforms=linux/amd64 "$@" verify
out=$work/artifacts command=$work/moorage-$version
mkdir -p "$out" "$command/cli/target/moorage"
mv image/target/moorage-image.tar "$out/moorage-image-$version-amd64.tar"
cp image/target/classes/META-INF/sbom/moorage.cdx.json "$out/moorage-$version.cdx.json"
./mvnw --quiet -Prelease -DskipTests -pl sdk -am "$@" package
cp "sdk/target/moorage-sdk-$version"{,-sources,-javadoc}.jar "$out"
helm package charts/moorage --destination "$out" >/dev/null
awk 'FNR == 1 { print "---" } { print }' charts/moorage/crds/*.yaml >"$out/moorage-definitions-$version.yaml"
cp moorage LICENSE "$command"
cp -R cli/target/moorage/lib "$command/cli/target/moorage"
tar -czf "$out/moorage-cli-$version.tar.gz" -C "$work" "moorage-$version"
[[ $("$command/moorage" --version) == *"$version"* ]] || die "the packed command does not report version $version"
printf '%s\n' "$notes" >"$out/notes.md"
(cd "$out" && shasum --algorithm 256 moorage-* >SHA256SUMS)

set_version "$next"
git commit --quiet --all --message "Begin $next"
cd "$home"
git pull --quiet --ff-only --no-tags "$work/source"
git fetch --quiet "$work/source" tag "v$version"
mkdir -p "target/release/$version"
mv "$out"/* "target/release/$version"
cat <<TEXT

Moorage $version is tagged as v$version, and its artifacts are in target/release/$version. To publish it:
  git push --follow-tags
  deploy/publish.sh $version REGISTRY/PATH MAVEN-REPOSITORY-URL
TEXT
