{{- include "moorage.restoreText" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "moorage.service" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "moorage.selector" . | nindent 4 }}
  ports:
    - name: metrics
      port: 9091
      targetPort: metrics
      appProtocol: https
    - name: health
      port: 8081
      targetPort: health
