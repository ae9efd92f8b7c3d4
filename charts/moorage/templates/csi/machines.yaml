{{- include "moorage.restoreText" . -}}
{{- if (.Values.csi).enabled }}
{{- $kubelet := .Values.csi.kubeletDirectory }}
{{- $directory := printf "%s/plugins/%s" $kubelet .Values.csi.driverName }}
{{- $account := printf "%s-csi-machine" (include "moorage.fullname" .) }}
# It has no token and no right to any resource. Platforms grant privileged pods by ServiceAccount.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "moorage.csi.metadata" (merge (dict "component" "csi-machine") .) | nindent 2 }}
automountServiceAccountToken: false
{{- range $part := list "plugin" "daemon" }}
{{- $context := merge (dict "component" (printf "csi-%s" $part) "part" $part) $ }}
---
# The node plugin and the mount daemon both hold the descriptor of each mount, so that either can restart under open files.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "moorage.csi.metadata" $context | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "moorage.csi.selector" $context | nindent 6 }}
  # The new pod starts beside the old one, as a standby. So an image that cannot be pulled or started harms no mount.
  minReadySeconds: 10
  updateStrategy:
    rollingUpdate: {maxSurge: 10%, maxUnavailable: 0}
  template:
    metadata:
      labels:
        {{- include "moorage.hookLabels" $context | nindent 8 }}
        {{- include "moorage.podLabels" dict | nindent 8 }}
      annotations:
        {{- include "moorage.podAnnotations" dict | nindent 8 }}
    spec:
      serviceAccountName: {{ $account | quote }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if eq $part "plugin" }}
      # The plugin ends a mount without a cluster once all its processes are exiting.
      hostPID: true
      {{- end }}
      # While there are mounts, a pod exits only if the other one stays. This is how long it waits for that.
      terminationGracePeriodSeconds: 600
      securityContext: {runAsUser: 0, runAsGroup: 0}
      {{- with include "moorage.pullSecrets" $ }}
      {{- . | nindent 6 }}
      {{- end }}
      {{- with $.Values.csi.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      nodeSelector: {{ toJson $.Values.csi.nodeSelector }}
      tolerations: {{ toJson $.Values.csi.tolerations }}
      containers:
        - {{ include "moorage.csi.program" $context | indent 10 | trim }}
      {{- if eq $part "plugin" }}
          securityContext: {privileged: true, readOnlyRootFilesystem: true}
          volumeMounts:
            - {name: pods, mountPath: {{ $kubelet }}/pods, mountPropagation: Bidirectional}
            - {name: plugin, mountPath: {{ $directory }}, mountPropagation: Bidirectional}
            - {name: registry, mountPath: {{ $kubelet }}/plugins_registry}
            - {name: fuse, mountPath: /dev/fuse}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: pods
          hostPath: {path: {{ $kubelet }}/pods, type: Directory}
        - name: plugin
          hostPath: {path: {{ $directory }}, type: DirectoryOrCreate}
        - name: registry
          hostPath: {path: {{ $kubelet }}/plugins_registry, type: Directory}
        - name: fuse
          hostPath: {path: /dev/fuse, type: CharDevice}
      {{- else }}
          # It is root only because the kubelet creates its directory for root. It sees no mount, and has no capability.
          securityContext:
            {{- include "moorage.containerSecurity" $ | nindent 12 }}
            seccompProfile: {type: RuntimeDefault}
            {{- /* helm upgrade --reuse-values does not know the defaults of newer values. */}}
            {{- with dig "seLinuxType" "spc_t" $.Values.csi.daemon }}
            # SELinux does not let ordinary containers write below the kubelet's directory.
            seLinuxOptions:
              type: {{ . | quote }}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 9091}
          volumeMounts:
            - {name: kubernetes-ca, mountPath: /etc/moorage/kubernetes, readOnly: true}
            - {name: daemon, mountPath: {{ $directory }}/daemon}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # The daemon asks Kubernetes whether a caller may read its metrics, with the caller's token.
        - name: kubernetes-ca
          configMap: {name: kube-root-ca.crt, optional: true}
        - name: daemon
          hostPath: {path: {{ $directory }}/daemon, type: DirectoryOrCreate}
      {{- end }}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
{{- end }}
{{- end }}
