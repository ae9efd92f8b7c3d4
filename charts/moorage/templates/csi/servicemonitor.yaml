{{- include "moorage.restoreText" . -}}
{{- if and (.Values.csi).enabled .Values.serviceMonitor.enabled }}
{{- $context := merge (dict "component" "csi-daemon") . }}
# Not a PodMonitor, which cannot send the token of Prometheus' own ServiceAccount.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "moorage.service" . }}-csi-daemon
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.hookLabels" $context | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "moorage.csi.selector" $context | nindent 4 }}
  ports:
    - {name: metrics, port: 9091, targetPort: metrics, appProtocol: https}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "moorage.csi.metadata" $context | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "moorage.csi.selector" $context | nindent 6 }}
  podTargetLabels: [app.kubernetes.io/component]
  endpoints:
    - port: metrics
      path: /metrics
      scheme: https
      tlsConfig:
        insecureSkipVerify: true # the daemon signs its certificate itself
      {{- include "moorage.scrapeToken" . | nindent 6 }}
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}
{{- end }}
