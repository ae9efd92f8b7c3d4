{{- include "moorage.restoreText" . -}}
{{- if .Values.prometheusRule.enabled }}
{{- $name := include "moorage.fullname" . }}
{{- $operator := printf `up{job="%s", namespace="%s"}` (include "moorage.service" .) .Release.Namespace }}
{{- $hours := printf "< %v * 3600" .Values.prometheusRule.diskFullWithinHours }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- .Files.Get "alerts/rules.yaml"
      | replace `up{job="moorage", namespace="moorage-system"}` $operator
      | replace "< 96 * 3600" $hours
      | replace "https://repository.invalid/moorage/blob/main/docs/how-to/answer-alerts.md" .Values.prometheusRule.runbookUrl
      | nindent 2 }}
{{- end }}
