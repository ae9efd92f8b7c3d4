#!/usr/bin/env bash
# Executes the README's code blocks for Docker and Kubernetes, in the form that release/readme.sh gives it for a release.
#
# The blocks of a release get E2E_IMAGE and the chart of common.sh. That of Docker is left out unless the local Docker has this image, and
# needs the ports 7910 and 7911. The block with deploy/local.sh builds its own image, and is left out unless that script accepts this
# Kubernetes as local. It ends by deleting the custom resource definitions, and so is also left out with E2E_DEFINITIONS=false.
# The scenario skips itself if one of the README's namespaces exists.
# Needs: helm curl
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
# shellcheck source=deploy/e2e/blocks.sh
. "$home/deploy/e2e/blocks.sh"

need_unused moorage-system storage
system=moorage-system namespace=storage has_container=false has_local_installation=false
before_finish() { show_failed_section; }
delete_more() {
  if $has_container; then docker rm --force "$id"; docker volume rm "$id"; fi
  if $has_local_installation; then deploy/local.sh --delete; fi
}

# run_section reads the pages below $home/docs.
mkdir "$work/docs"
"$home/release/readme.sh" >"$work/README.md"
readme() { step "README: $1"; home=$work run_section ../README.md "$1"; } # HEADING
cd "$home"

if docker image inspect "$image" >/dev/null 2>&1; then
  has_container=true
  substitutions=(-e "s|^docker run |&--detach --name $id |" -e "s|-v moorage:|-v $id:|" -e "s|[^ ]*/moorage:[0-9][^ ]*|$image|")
  readme "With Docker"
  wait_for "$patience" "S3 answers" curl -fsS --max-time 20 --noproxy '*' http://127.0.0.1:7910/minio/health/ready
  wait_for "$patience" "REST answers" curl -fsS --max-time 20 --noproxy '*' http://127.0.0.1:7911/storage/health/ready
  docker stop "$id" >/dev/null
else
  say "SKIPPED: the block of Docker, which does not run or lacks $image"
fi

settings="image.repository=${image%:*},image.tag=${image##*:},image.pullPolicy=$pull,definitions.apply=${E2E_DEFINITIONS:-true}"
substitutions=(-e "s|oci://[^ ]* --version [^ ]*|$chart --set $settings|")
readme "With Helm"
helm test "$release" --namespace "$system" --timeout "${patience}s" >/dev/null
helm uninstall "$release" --namespace "$system" --wait >/dev/null
kubectl delete namespace "$namespace" "$system" --timeout "${patience}s" >/dev/null

# Nothing is installed now, so --delete removes only leftovers. It shows whether the script accepts this Kubernetes.
if [ "${E2E_DEFINITIONS:-true}" != true ]; then
  say "SKIPPED: deploy/local.sh, because E2E_DEFINITIONS is $E2E_DEFINITIONS"
elif deploy/local.sh --delete >"$work/local" 2>&1; then
  has_local_installation=true substitutions=(-e '')
  readme "Run on Kubernetes"
  printed '^== Moorage is ready'
  printed '/videos condition met$'
  step "deploy/local.sh --delete"
  deploy/local.sh --delete
  has_local_installation=false
  equal "what remains" "$(kubectl get namespace "$namespace" "$system" --ignore-not-found --output name 2>&1)" ""
else
  grep -q 'nothing was changed, because' "$work/local" || die "deploy/local.sh: $(cat "$work/local")"
  say "SKIPPED: $(tail -n 1 "$work/local")"
fi
summary
