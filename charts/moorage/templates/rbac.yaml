{{- include "moorage.restoreText" . -}}
{{- if .Values.rbac.create }}
{{- $name := include "moorage.fullname" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "moorage.globalName" . | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
rules:
  {{- include "moorage.clusterRights" . | nindent 2 }}
  {{- if .Values.watchAllNamespaces }}
  {{- include "moorage.rights" . | nindent 2 }}
  {{- else if (.Values.csi).enabled }}
  {{- include "moorage.claimRights" . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "moorage.globalName" . | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "moorage.globalName" . | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "moorage.serviceAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- range $namespace := include "moorage.watchNamespaces" . | fromJsonArray }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name | quote }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "moorage.labels" $ | nindent 4 }}
rules:
  {{- include "moorage.rights" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name | quote }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "moorage.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "moorage.serviceAccount" $ | quote }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
---
# The lease by which the operator's replicas elect a leader.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-leader
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # Permission to create cannot be restricted to a name.
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $name | quote }}]
    verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-leader
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-leader
subjects:
  - kind: ServiceAccount
    name: {{ include "moorage.serviceAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
