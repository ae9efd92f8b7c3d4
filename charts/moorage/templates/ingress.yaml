{{- include "moorage.restoreText" . -}}
{{- if .Values.ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "moorage.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
  annotations:
    {{- merge (dict) .Values.ingress.annotations (dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS") | toYaml | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  tls:
    - hosts: [{{ .Values.ingress.host | quote }}]
      {{- with .Values.ingress.tlsSecret }}
      secretName: {{ . | quote }}
      {{- end }}
  rules:
    - host: {{ .Values.ingress.host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ if regexMatch "^[0-9]" .Values.ingress.cluster }}moorage-{{ end }}{{ .Values.ingress.cluster }}-api
                port:
                  number: {{ .Values.ingress.port }}
{{- end }}
