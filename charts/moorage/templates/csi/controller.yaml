{{- include "moorage.restoreText" . -}}
{{- if (.Values.csi).enabled }}
{{- $context := merge (dict "component" "csi-controller" "part" "controller") . }}
{{- $sidecars := dict "provisioner" (list "--extra-create-metadata" "--worker-threads=10") "resizer" (list "--handle-volume-inuse-error=false") }}
{{- if .Values.csi.snapshots }}
{{- $_ := set $sidecars "snapshotter" list }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "moorage.csi.metadata" $context | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "moorage.csi.metadata" $context | nindent 2 }}
spec:
  replicas: {{ .Values.csi.controller.replicas }}
  selector:
    matchLabels:
      {{- include "moorage.csi.selector" $context | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "moorage.hookLabels" $context | nindent 8 }}
        {{- include "moorage.podLabels" dict | nindent 8 }}
      annotations:
        {{- include "moorage.podAnnotations" (dict "scratch" "socket,tmp") | nindent 8 }}
        kubectl.kubernetes.io/default-container: controller
    spec:
      serviceAccountName: {{ include "moorage.fullname" . }}-csi-controller
      enableServiceLinks: false
      securityContext:
        {{- include "moorage.podSecurity" . | nindent 8 }}
      {{- with include "moorage.pullSecrets" . }}
      {{- . | nindent 6 }}
      {{- end }}
      {{- with .Values.operator.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      nodeSelector: {{ toJson .Values.operator.nodeSelector }}
      tolerations: {{ toJson .Values.operator.tolerations }}
      containers:
        - {{ include "moorage.csi.program" $context | indent 10 | trim }}
          securityContext:
            {{- include "moorage.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: socket, mountPath: /csi}
            - {name: tmp, mountPath: /tmp}
        {{- range $name, $arguments := $sidecars }}
        - name: {{ $name | quote }}
          image: {{ get $.Values.csi.sidecars $name | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          args: {{ concat (list "--csi-address=/csi/csi.sock" "--leader-election" "--timeout=60s" "--retry-interval-max=1m") $arguments | toJson }}
          resources:
            {{- toYaml $.Values.csi.sidecars.resources | nindent 12 }}
          securityContext:
            {{- include "moorage.containerSecurity" $ | nindent 12 }}
          volumeMounts:
            - {name: socket, mountPath: /csi}
        {{- end }}
      volumes:
        - name: socket
          emptyDir: {sizeLimit: 1Mi}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
{{- end }}
