#!/usr/bin/env bash
# Runs Moorage from this checkout on minikube, in place of steps 1 and 2 of docs/tutorial/kubernetes.md. It starts minikube if
# necessary, builds and loads the image, installs the chart, and creates a small cluster with a volume and a user. Then it points
# kubectl at minikube's namespace storage.
#
#   deploy/minikube.sh             installs; after a change, updates the cluster node by node
#   deploy/minikube.sh --delete    removes Moorage and the namespace storage, with all data; minikube keeps running
#
# Needs minikube, kubectl, helm and a JDK. It acts only on the profile MINIKUBE_PROFILE (minikube), whatever the current context is.
# MINIKUBE_CPUS (2) and MINIKUBE_MEMORY (4g, or what Docker has) apply when minikube creates that profile.
set -euo pipefail
home=$(cd "$(dirname "$0")/.." && pwd)
system=moorage-system namespace=storage profile=${MINIKUBE_PROFILE:-minikube}
say() { printf '\n== %s\n' "$*"; }
usage() { sed -n '2,10s/^# \{0,1\}//p' "$0"; }
case "$#:${1:-}" in
  0: | 1:--delete) ;;
  1:--help | 1:-h) usage; exit ;;
  *) usage >&2; exit 64 ;;
esac
for program in minikube kubectl helm; do
  command -v "$program" >/dev/null || { echo "$program is not on the PATH; install it first" >&2; exit 1; }
done
# minikube names the context after the profile.
m() { minikube --profile "$profile" "$@"; }
k() { kubectl --context "$profile" --namespace "$namespace" "$@"; }
h() { helm --kube-context "$profile" --namespace "$system" "$@"; }
machines() { k get nodes --output 'jsonpath={.items[*].metadata.name}'; }
memory() { # minikube refuses more than Docker has, and a Docker that was given 4 GB reports a little less
  local bytes
  bytes=$(docker info --format '{{.MemTotal}}' 2>/dev/null) || true
  if [[ $bytes =~ ^[1-9][0-9]*$ ]] && ((bytes >> 20 < 4096)); then echo "$((bytes >> 20))mb"; else echo 4g; fi
}

if [ "${1:-}" = --delete ]; then
  m status >/dev/null 2>&1 || { echo "nothing was deleted, because minikube's profile $profile is not running; start it first" >&2; exit 1; }
  h uninstall moorage --ignore-not-found --wait
  k delete namespace "$namespace" "$system" --ignore-not-found
  k delete --kustomize "$home/charts/moorage/crds" --ignore-not-found
  # minikube's provisioner deletes only the disks that it has made since its own start, and gives the others to the next claim of that name.
  disks=$(k get persistentvolumes --output "jsonpath={.items[?(@.spec.claimRef.namespace=='$namespace')].metadata.name}")
  for disk in $disks; do k delete persistentvolume "$disk" --ignore-not-found --wait=false; done
  names=$(machines)
  for machine in $names; do m ssh --node "$machine" -- sudo rm -rf "/tmp/hostpath-provisioner/$namespace"; done
  exit
fi

m status >/dev/null 2>&1 || {
  say "starting minikube"
  m start --cpus "${MINIKUBE_CPUS:-2}" --memory "${MINIKUBE_MEMORY:-$(memory)}"
}
provisioners=$(k get storageclasses --output 'jsonpath={.items[*].provisioner}')
if [[ $(machines) == *" "* && $provisioners == k8s.io/minikube-hostpath ]]; then
  echo "the profile $profile has several machines, on which only root can write to minikube's disks; set MINIKUBE_PROFILE to a new name" >&2
  exit 1
fi
# A new tag for each build, so that Kubernetes notices the change.
tag=dev-$(date -u +%Y%m%d%H%M%S)
architecture=$(k get nodes --output 'jsonpath={.items[0].status.nodeInfo.architecture}')
say "building localhost/moorage:$tag for $architecture"
(cd "$home" && ./mvnw -q -Pimage -DskipTests -pl image -am package -Dimage.goal=buildTar \
  -Djib.from.platforms="linux/$architecture" -Djib.to.image="localhost/moorage:$tag")
m image load "$home/image/target/moorage-image.tar"

say "installing the operator"
# An update keeps the values that were set since, such as those of the CSI driver.
h upgrade --install moorage "$home/charts/moorage" --create-namespace --reset-then-reuse-values \
  --values "$home/charts/moorage/values-minikube.yaml" --set "image.tag=$tag" --wait --timeout 5m >/dev/null
h test moorage --logs

say "waiting for a cluster of three nodes, a volume and a user"
k get namespace "$namespace" >/dev/null 2>&1 || k create namespace "$namespace"
# The overlay's cluster fits minikube. Its namespace is left out, because it would refuse the tutorial's pod.
sed '1,/^---$/d; /^  namespace:/d' "$home/deploy/kustomize/overlays/development/cluster.yaml" |
  k apply --filename - --filename "$home/deploy/examples/storage-user.yaml"
# A cluster is Ready throughout an update.
k wait storagecluster/main --for "jsonpath={.status.image}=localhost/moorage:$tag" --timeout 10m
k wait storagecluster/main --for condition=Reconciling=false --timeout 10m
k wait storagecluster/main volume/photos storageuser/photo-app --for condition=Ready --timeout 10m
k get moorage

say "ready"
kubectl config set-context "$profile" --namespace "$namespace" >/dev/null
kubectl config use-context "$profile" >/dev/null
echo "kubectl now uses the context $profile and the namespace $namespace. Continue with step 3 of docs/tutorial/kubernetes.md."
