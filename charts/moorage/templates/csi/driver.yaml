{{- include "moorage.restoreText" . -}}
{{- if (.Values.csi).enabled }}
{{- $labels := include "moorage.hookLabels" (merge (dict "component" "csi") .) }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: {{ .Values.csi.driverName | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  attachRequired: false
  # The plugin applies fsGroup itself. The kubelet would change every file each time that it publishes the claim again.
  fsGroupPolicy: None
  # The kubelet passes the claim's Secret again and again, so that a mount follows rotations of the key and of the CA.
  requiresRepublish: true
  # Only pods of one namespace share a mount.
  podInfoOnMount: true
  # Without Ephemeral, a pod cannot name a volume by itself.
  volumeLifecycleModes: [Persistent]
{{- range .Values.csi.storageClasses }}
{{- $watched := include "moorage.watchNamespaces" $ | fromJsonArray }}
{{- if and $watched (not (has .clusterNamespace $watched)) }}
{{- fail (printf "csi.storageClasses: clusterNamespace of %s is %s, which the operator does not watch; add it to watchNamespaces" .name .clusterNamespace) }}
{{- end }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ .name | quote }}
  labels:
    {{- $labels | nindent 4 }}
provisioner: {{ $.Values.csi.driverName | quote }}
reclaimPolicy: {{ .reclaimPolicy | default "Retain" }}
allowVolumeExpansion: true
parameters:
  cluster: {{ .cluster | quote }}
  clusterNamespace: {{ .clusterNamespace | quote }}
  {{- if .exclusive }}
  exclusive: "true"
  {{- end }}
  {{- with .erasureCoding }}
  erasureCoding: {{ . | quote }}
  {{- end }}
  {{- with .volumeSpec }}
  volumeSpec: {{ toJson . | quote }}
  {{- end }}
  csi.storage.k8s.io/node-publish-secret-name: ${pv.name}
  csi.storage.k8s.io/node-publish-secret-namespace: {{ .clusterNamespace | quote }}
{{- end }}
{{- if .Values.csi.snapshots }}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: {{ .Values.csi.driverName | quote }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    # Each driver has its own default.
    snapshot.storage.kubernetes.io/is-default-class: "true"
driver: {{ .Values.csi.driverName | quote }}
deletionPolicy: Delete
{{- end }}
{{- end }}
