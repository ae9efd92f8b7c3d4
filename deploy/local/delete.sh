# shellcheck shell=bash
# Deletes what install.sh has made, with all data, and keeps whatever others use. Needs the other parts in this directory.
# shellcheck disable=SC2154 # they set the variables

# Pods without a controller, such as that of the tutorial, do not keep a namespace.
workloads=deployments,statefulsets,daemonsets,cronjobs,persistentvolumeclaims
own_claims='data-main-node-*'

# Prints a line for each PersistentVolume of a claim in the namespace: name, claim, phase, reclaim policy and path.
list_disks() {
  k get persistentvolumes --output "jsonpath={range .items[?(@.spec.claimRef.namespace=='$namespace')]}\
{.metadata.name} {.spec.claimRef.name} {.status.phase} {.spec.persistentVolumeReclaimPolicy} {.spec.hostPath.path}{\"\\n\"}{end}"
}

delete_cluster() {
  local disks disk claim phase policy path others="" awaited="" abandoned="" keeps_disks=false left_claims="" retained=""
  disks=$(list_disks)
  while read -r disk claim phase policy path; do
    [ -n "$disk" ] || continue
    # A disk that was released and retained belongs to an earlier cluster.
    # shellcheck disable=SC2053 # it is a pattern
    if [[ $claim != $own_claims || ($phase != Bound && $policy != Delete) ]]; then
      keeps_disks=true retained+=" $claim "
    elif is_left_behind "$path"; then
      abandoned+=" $disk" left_claims+=" $claim"
    else
      awaited+=" $disk"
      if [ "$policy" != Delete ]; then k patch persistentvolume "$disk" --patch '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'; fi
    fi
  done <<<"$disks"

  if $owns_namespace; then others=$(k get "$workloads" --selector 'moorage.io/cluster!=main' --output name); fi
  if $owns_namespace && [ -z "$others" ]; then
    k delete namespace "$namespace" --timeout 5m
  elif $has_namespace; then
    keeps_disks=true
    if $has_cluster; then
      k delete storagecluster/main volume/photos storageuser/photo-app --ignore-not-found --cascade=foreground --timeout 5m
    fi
    k delete persistentvolumeclaims,secrets,configmaps --selector moorage.io/cluster=main --timeout 5m
    others=${others//$'\n'/, }
    echo "The namespace $namespace stays, because ${others:+it has }${others:-this script has not created it}."
  fi

  if [[ $retained == *" "$own_claims ]]; then
    # The pattern would also match the directories of the retained disks.
    for claim in $left_claims; do [[ $retained == *" $claim "* ]] || remove_leftover_disks "$claim"; done
  elif $keeps_disks; then
    remove_leftover_disks "$own_claims"
  else
    remove_leftover_disks ""
  fi
  for disk in $abandoned; do k delete persistentvolume "$disk" --ignore-not-found --wait=false; done
  for disk in $awaited; do
    k wait "persistentvolume/$disk" --for delete --timeout 3m ||
      die "the PersistentVolume $disk still has data, because its provisioner has not deleted it; kubectl describe shows why"
  done
}

delete_operator() {
  local users=$other_operators others
  if $has_release; then h uninstall moorage --wait; fi
  if [ -n "$definitions" ]; then
    if [ -z "$users" ]; then users=$(k get "${definitions//$'\n'/,}" --all-namespaces --output name); fi
    if [ -n "$users" ]; then
      echo "The custom resource definitions stay, because these use them: ${users//$'\n'/, }."
    else
      # shellcheck disable=SC2086 # each word is a name
      k delete customresourcedefinitions $definitions --timeout 5m
      definitions=""
    fi
  fi
  $has_release || return 0
  others=$(k_system get "$workloads" --selector 'app.kubernetes.io/instance!=moorage' --output name)
  if [ -n "$others" ]; then
    echo "The namespace $system stays, because it has ${others//$'\n'/, }."
  else
    k delete namespace "$system" --ignore-not-found --timeout 5m
  fi
}

delete() {
  local disks
  $has_release || [ -z "$other_operators" ] || refuse_foreign "the operator $other_operators"
  if $has_release || $has_cluster || $owns_namespace; then
    stage "deleting the cluster with its data" delete_cluster
    stage "deleting the operator" delete_operator
  else
    echo "This script has no installation there."
    # A deletion that has failed may have left directories, which the next cluster would get as its disks.
    disks=$(list_disks)
    if ! $has_namespace && [ -z "$disks" ]; then remove_leftover_disks ""; fi
  fi
  stage "removing old images" remove_old_images
}
