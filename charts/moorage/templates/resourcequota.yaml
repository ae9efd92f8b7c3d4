{{- include "moorage.restoreText" . -}}
{{- $classes := list .Values.operator.priorityClassName }}
{{- if (.Values.csi).enabled }}
{{- $classes = append $classes .Values.csi.priorityClassName }}
{{- end }}
{{- $critical := list }}
{{- range list "system-cluster-critical" "system-node-critical" }}
{{- if has . $classes }}
{{- $critical = append $critical . }}
{{- end }}
{{- end }}
{{- if and $critical (dig "create" true (.Values.priorityQuota | default dict)) }}
# GKE admits pods of the system's priority classes only in a namespace that has a quota for them. This one is never reached.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ include "moorage.fullname" . }}-critical-pods
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  hard:
    pods: 1M
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: {{ toJson $critical }}}
{{- end }}
