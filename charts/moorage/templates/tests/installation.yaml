{{- include "moorage.restoreText" . -}}
{{- $name := printf "%s-test" (include "moorage.fullname" .) }}
{{- $labels := include "moorage.hookLabels" (merge (dict "component" "test") .) }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
    {{- include "moorage.podLabels" dict | nindent 4 }}
  annotations:
    {{- include "moorage.podAnnotations" dict | nindent 4 }}
    helm.sh/hook: test
    # Keeps a failed pod for helm test --logs.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  # Uses the operator's ServiceAccount, because helm test --logs fails if a hook is not a pod.
  serviceAccountName: {{ include "moorage.serviceAccount" . | quote }}
  automountServiceAccountToken: true
  enableServiceLinks: false
  securityContext:
    {{- include "moorage.podSecurity" . | nindent 4 }}
  {{- with include "moorage.pullSecrets" . }}
  {{- . | nindent 2 }}
  {{- end }}
  containers:
    - name: check
      {{- include "moorage.program" . | nindent 6 }}
      args:
        - io.moorage.operator.install.CheckInstallationMain
        - http://{{ include "moorage.service" . }}.{{ .Release.Namespace }}.svc:8081/readyz
        - {{ .Release.Namespace | quote }}
        - {{ include "moorage.fullname" . | quote }}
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
