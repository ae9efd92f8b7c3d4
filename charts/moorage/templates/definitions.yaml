{{- include "moorage.restoreText" . -}}
{{- if .Values.definitions.apply }}
{{- $name := printf "%s-definitions" (include "moorage.fullname" .) }}
{{- $global := printf "%s-definitions" (include "moorage.globalName" .) }}
{{- $labels := include "moorage.hookLabels" (merge (dict "component" "definitions") .) }}
{{- $pod := include "moorage.definitionsPod" (merge (dict "account" $name "labels" $labels) .) }}
# Helm grants the permission to change custom resource definitions only while this Job runs: the operator does not have it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $global | quote }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
rules:
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      {{- include "moorage.definitions" . | nindent 6 }}
    # Server-side apply of a missing definition needs create as well, restricted by its name.
    verbs: [get, list, watch, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $global | quote }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $global | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ $name | quote }}
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A Job's pod cannot change, and kubectl apply, unlike Helm, does not delete the former Job. */}}
  name: {{ printf "%s-%s" $name (sha256sum $pod | trunc 8) | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "0"
    # Keeps a failed Job for diagnosis.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 3600
  template:
    {{- $pod | nindent 4 }}
{{- end }}

{{- define "moorage.definitionsPod" -}}
metadata:
  labels:
    {{- .labels | nindent 4 }}
    {{- include "moorage.podLabels" dict | nindent 4 }}
  annotations:
    {{- include "moorage.podAnnotations" dict | nindent 4 }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ .account | quote }}
  automountServiceAccountToken: true
  enableServiceLinks: false
  securityContext:
    {{- include "moorage.podSecurity" . | nindent 4 }}
  {{- with include "moorage.pullSecrets" . }}
  {{- . | nindent 2 }}
  {{- end }}
  containers:
    - name: apply
      {{- include "moorage.program" . | nindent 6 }}
      args: [io.moorage.operator.install.ApplyDefinitionsMain]
      env:
        - name: JAVA_TOOL_OPTIONS
          value: {{ include "moorage.jvmOptions" (list . "hook") | quote }}
      resources:
        requests:
          cpu: 100m
          memory: 256Mi
        limits:
          memory: 256Mi
  volumes:
    - name: tmp
      emptyDir:
        sizeLimit: 64Mi
  {{- with .Values.operator.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.operator.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
