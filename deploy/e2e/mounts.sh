# Shared by the scenarios that mount claims, after common.sh: a namespace for applications, claims, and pods that write to them.
#   E2E_KUBELET_DIR    the kubelet's --root-dir; /var/lib/kubelet
# Scenario: no
# shellcheck shell=bash disable=SC2154
kubelet=${E2E_KUBELET_DIR:-/var/lib/kubelet} driver=$id.moorage.io apps=$id-apps
driver_values=csi.enabled=true,csi.driverName=$driver,csi.kubeletDirectory=$kubelet
# Claims of existing volumes need no controller, whose sidecars the machines may lack. The chart's schema demands one replica.
# shellcheck disable=SC2034 # arguments for install
without_controller=(--set "$driver_values,csi.controller.replicas=0" --skip-schema-validation)

a() { kubectl --namespace "$apps" "$@"; }
s() { kubectl --namespace "$system" "$@"; }
in_pod() { a exec "$1" -- timeout "$patience" sh -c "$2"; } # POD COMMAND
of_pod() { a get "pod/$1" --output "jsonpath=$2"; }         # POD PATH
started() { a wait "${@/#/pod/}" --for condition=Ready --timeout "${patience}s" >/dev/null; } # POD...

prepare_mounts() { # after create_namespaces
  kubectl label namespace "$system" pod-security.kubernetes.io/enforce=privileged --overwrite >/dev/null
  kubectl create namespace "$apps" >/dev/null
  kubectl label namespace "$apps" pod-security.kubernetes.io/enforce=restricted >/dev/null
  a create configmap writer --from-file "$home/deploy/e2e/writer.sh" >/dev/null
}
static_claim() { # NAME ACCESS-MODE HANDLE SECRET [ATTRIBUTES]: a PersistentVolume for an existing volume, and its claim
  kubectl apply --filename - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: $id-$1, labels: {e2e: $id}}
spec:
  accessModes: [$2]
  capacity: {storage: 1Gi}
  claimRef: {namespace: $apps, name: $1}
  csi: {driver: $driver, volumeHandle: "$3", volumeAttributes: {${5:-}}, nodePublishSecretRef: {namespace: $namespace, name: $4}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1, namespace: $apps}
spec: {accessModes: [$2], resources: {requests: {storage: 1Gi}}, storageClassName: "", volumeName: $id-$1}
YAML
}
pod() { # NAME CLAIM [USER [COMMAND]]: has the claim at /data, and the fsGroup $group; runs on the machine $on, if set
  a apply --filename - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: ${3:-10001}, fsGroup: ${group:-null}, seccompProfile: {type: RuntimeDefault}}
  nodeName: "${on:-}"
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: $client_image
      imagePullPolicy: $other_pull
      command: [sh, -c, "${4:-true} && exec sleep 3600"]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: data, mountPath: /data}, {name: work, mountPath: /work}, {name: script, mountPath: /e2e}]
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: $2}}
    - {name: work, emptyDir: {}}
    - {name: script, configMap: {name: writer}}
YAML
}

# --- pods that run writer.sh, which ends at its first error ------------------------------------------------------------------------
rounds() { in_pod "$1" 'cat /work/ledger 2>/dev/null | wc -l'; }
has_failed() { [ "$(of_pod "$1" '{.status.phase}')" = Failed ]; }
has_failed_or() { has_failed "$1" || in_pod "$1" "$2"; } # POD COMMAND
await_writer() { # POD WHAT COMMAND: until the command succeeds in the pod
  wait_for "$patience" "pod $1 $2" has_failed_or "$1" "$3"
  if has_failed "$1"; then die "a write of pod $1 has failed: $(a logs "$1" --tail 5)"; fi
}
keeps_writing() { await_writer "$1" "writes more files" "[ \$(wc -l </work/ledger) -ge $(($(rounds "$1" || echo 0) + 5)) ]"; } # POD
stop_writer() { # POD: appends its ledger to $work/ledger
  await_writer "$1" "has closed and compared its open file" 'touch /work/stop; test -e /work/stopped'
  in_pod "$1" 'cat /work/ledger' >>"$work/ledger"
  number "pod $1 wrote $(rounds "$1") files without an error; the longest pause was $(($(in_pod "$1" 'cat /work/pause') * 10)) ms"
}
verify_mounted() { # compares that ledger with the volume "mounted" over REST, because the machine's cache would answer another pod
  tr -s ' ' <"$work/ledger" | k exec --stdin client --container client -- sh -c 'cat >/work/ledger.mounted'
  client verify mounted /work/ledger.mounted || die "a file of the claim is missing or has other content"
}
