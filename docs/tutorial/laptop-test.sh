#!/usr/bin/env bash
# Executes the local cluster of the README and then the code blocks of laptop.md,
# with a temporary directory for ~/.moorage and other ports. Needs curl, aws and kubectl.
#
#   TOUR_PORTS=31000 docs/tutorial/laptop-test.sh     the first port; 21000 by default
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd) work=$(mktemp -d) port=${TOUR_PORTS:-21000}
# shellcheck source=deploy/e2e/blocks.sh
. "$home/deploy/e2e/blocks.sh"

unset "${!AWS_@}" MOORAGE_API MOORAGE_CREDENTIALS
export MOORAGE_DATA=$work/cluster AWS_CONFIG_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true
substitutions=(-e "s|~/.moorage|$MOORAGE_DATA|" -e "s|7700|$port|" -e "s|:7770|:$((port + 70))|")
# The answer "no" has the exit code 4.
substitutions+=(-e "s/.*moorage can ann write.*/answer=0; & || answer=\$?; [ \$answer = 4 ]/")
finish() {
  local code=$?
  show_failed_section
  "$home/moorage" down --delete-data >/dev/null 2>&1 || true
  rm -rf "$work"
  exit "$code"
}
trap finish EXIT

echo "== README"
sed -n '/^\.\/moorage up/,/^```/p' "$home/README.md" | grep -v -e '^```' -e 'moorage console' | sed "${substitutions[@]}" >"$work/readme.sh"
(cd "$home" && bash -e "$work/readme.sh")

export PATH=$home:$PATH
mkdir "$work/empty"
cd "$work/empty"
mapfile -t headings < <(sections tutorial/laptop.md)
for heading in "${headings[@]}"; do
  echo "== $heading"
  run_section tutorial/laptop.md "$heading"
done
echo "== done"
