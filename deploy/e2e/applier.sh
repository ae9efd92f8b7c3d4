#!/usr/bin/env bash
# Runs ApplierOnKubernetesTest, which needs a real API server, and a default StorageClass that lets claims grow.
#
# common.sh has more settings.
# Needs: java jq
set -euo pipefail
home=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=deploy/e2e/common.sh
. "$home/deploy/e2e/common.sh"
cd "$home"

classes=$(kubectl get storageclasses --output json)
jq --exit-status 'any(.items[]; .allowVolumeExpansion and .metadata.annotations["storageclass.kubernetes.io/is-default-class"] == "true")' \
  <<<"$classes" >/dev/null || skip "needs a default StorageClass with allowVolumeExpansion"
if [ "${E2E_DEFINITIONS:-true}" = true ]; then
  kubectl apply --server-side --force-conflicts --kustomize charts/moorage/crds >/dev/null
fi

step "the operator applies its objects"
MOORAGE_KUBERNETES_TEST_NAMESPACE=$namespace ./mvnw --quiet -pl operator -am test -Dtest=ApplierOnKubernetesTest -Dsurefire.failIfNoSpecifiedTests=false
summary
