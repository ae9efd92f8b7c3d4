{{/*
Permissions of the operator in each namespace that it watches. They include all permissions of the API servers' Role, because
In Kubernetes, a subject can grant only the permissions that it holds.
*/}}
{{- define "moorage.rights" -}}
- apiGroups: [moorage.io]
  resources: [storageclusters, volumes, snapshots, backups, scheduledbackups, restores, imports, storageusers]
  verbs: [get, list, watch, update, patch]
# Snapshots and Backups by schedule. API servers create and delete Volumes, and with spec.api.manageUsers StorageUsers.
- apiGroups: [moorage.io]
  resources: [volumes, snapshots, backups, storageusers]
  verbs: [create, delete]
- apiGroups: [moorage.io]
  resources: [storageclusters/status, volumes/status, snapshots/status, backups/status, scheduledbackups/status, restores/status, imports/status, storageusers/status]
  verbs: [get, update, patch]
# Objects that these own delay their deletion if the owner is deleted in the foreground.
- apiGroups: [moorage.io]
  resources: [storageclusters/finalizers, storageusers/finalizers]
  verbs: [update]
# The operator deletes no data while the namespace is terminating.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
# Objects of a StorageCluster. Kubernetes deletes them with it. After a restore, the operator adopts them and its Secrets. With the
# admission plugin OwnerReferencesPermissionEnforcement, as on OpenShift, setting the owner of an object needs the right to delete it.
- apiGroups: [apps]
  resources: [statefulsets, deployments]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services, configmaps, serviceaccounts]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [monitoring.coreos.com]
  resources: [servicemonitors]
  verbs: [get, create, patch, delete]
# The ways in from outside: routes for spec.api.gateway, and the CA by which a Gateway or Traefik verifies the API servers.
- apiGroups: [gateway.networking.k8s.io]
  resources: [httproutes, backendtlspolicies]
  verbs: [get, create, patch, delete]
- apiGroups: [traefik.io]
  resources: [serverstransports]
  verbs: [get, create, patch, delete]
# To enlarge disks, the operator changes their claims, and creates the StatefulSet anew around its pods. It deletes the claims of
# disks that were lost with their machine, if spec.selfHealing.replaceDiskAfter says so.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
# Certificates, access keys of StorageUsers, and Secrets that StorageClusters, Volumes, Backups, Restores and Imports name.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, watch, create, patch, delete]
# The StatefulSet creates the pods of storage nodes. The operator deletes a pod to update it.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, patch, delete]
# The Lease by which only one installation of the operator manages the namespace. Permission to create cannot be restricted to a name.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [operator.moorage.io]
  verbs: [get, update]
# Only its events say why a StatefulSet cannot create a pod.
- apiGroups: [""]
  resources: [events]
  verbs: [get, list, create, patch]
{{- end -}}

{{/* Permissions beyond the watched namespaces: zones and cordons of machines, the claims of Volumes, and whether a StorageClass allows volume expansion. */}}
{{- define "moorage.clusterRights" -}}
- apiGroups: [""]
  resources: [nodes, persistentvolumes]
  verbs: [get, list, watch]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get, list, watch]
# A Gateway may be in any namespace. The operator attaches routes only to its listeners for HTTPS.
- apiGroups: [gateway.networking.k8s.io]
  resources: [gateways]
  verbs: [get]
{{- end -}}

{{/* Permissions in the namespaces of claims: the operator warns the pods that take over the exclusive mount of a lost machine. */}}
{{- define "moorage.claimRights" -}}
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [""]
  resources: [events]
  verbs: [get, create, patch]
{{- end -}}

{{/* Permissions in all namespaces, with bucketClaims.enabled. The policy in bucketclaims.yaml confines those for Secrets. */}}
{{- define "moorage.bucketClaimRights" -}}
- apiGroups: [moorage.io]
  resources: [bucketclaims]
  verbs: [get, list, watch]
- apiGroups: [moorage.io]
  resources: [bucketclaims/status]
  verbs: [get, patch]
# Rules select namespaces by their labels, and a UID tells a namespace from an earlier one of the same name.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [events]
  verbs: [get, create, patch]
# Never add patch: the errors of a patch reveal the content of a Secret before any policy is asked. The policy refuses every deletion.
# That right exists only because the plugin OwnerReferencesPermissionEnforcement demands it for giving a restored Secret its owner.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create, update, delete]
{{- end -}}
