#!/usr/bin/env bash
# Makes the class archive of the container image, with the image's own JVM and jars. The build runs it; see docs/development/design/runtime.md.
#
#   image/class-archive.sh IMAGE.tar LIBRARIES FILES
#
# LIBRARIES has the jars of the moorage command. FILES has the image's class path in class-path, and gets image.jsa.
set -euo pipefail
image=$1 libraries=$2 files=$3
die() { echo "class archive: $*; to build the image without one, add -P'!class-archive'" >&2; exit 1; }

work=$(mktemp -d "$image.XXXXXX")
trap 'chmod -R u+w "$work"; rm -rf "$work" "$image"' EXIT
root=$work/root
mkdir "$root"
rm -f "$files/image.jsa"
tar -xf "$image" -C "$work"
# The archive records the times of the jars, which tar keeps. The JVM accepts another common directory.
grep -o '[0-9a-f]*\.tar\.gz' "$work/manifest.json" | while read -r layer; do
  tar -xzf "$work/$layer" -C "$root" --no-same-owner --exclude 'dev/*' 2> >(grep -v 'unknown extended header keyword' >&2)
done

jvm=$(find "$root" -path '*/lib/server/libjvm.so' -print -quit)
[ -n "$jvm" ] || die "the base image has no HotSpot JVM"
java=${jvm%/lib/server/libjvm.so}/bin/java
if ! "$java" -version >/dev/null 2>&1; then
  echo "class archive: this machine cannot run the image's Java, so the image gets no archive, and its programs start more slowly" >&2
  exit 0
fi

class_path=""
IFS=: read -r -a jars <<<"$(cat "$files/class-path")"
for jar in "${jars[@]}"; do
  [ -f "$root$jar" ] || die "$jar is on the class path, but not in the image"
  class_path+=${class_path:+:}$root$jar
done
"$java" -Dmoorage.classes="$work/made" -cp "$libraries/*" io.moorage.cli.ClassArchives "$class_path" ||
  die "it was not made; see the messages above"
mv "$work/made/image.jsa" "$files"
