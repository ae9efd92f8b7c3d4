{{- include "moorage.restoreText" . -}}
{{- if .Values.serviceMonitor.enabled }}
# ServiceMonitor of the operator. The operator creates those of storage nodes and API servers.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "moorage.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "moorage.selector" . | nindent 6 }}
  endpoints:
    - port: metrics
      path: /metrics
      scheme: https
      tlsConfig:
        insecureSkipVerify: true # the operator signs its certificate itself
      {{- include "moorage.scrapeToken" . | nindent 6 }}
      # Metrics about a cluster have the cluster's namespace.
      honorLabels: true
      interval: {{ .Values.serviceMonitor.interval }}
{{- end }}
