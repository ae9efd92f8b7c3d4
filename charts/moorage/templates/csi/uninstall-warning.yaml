{{- include "moorage.restoreText" . -}}
{{- if and (.Values.csi).enabled .Values.rbac.create }}
{{- $name := printf "%s-uninstall" (include "moorage.globalName" .) }}
{{- $labels := include "moorage.hookLabels" (merge (dict "component" "csi") .) }}
# Makes Helm print a warning for each bound claim when it deletes the mount daemons, which it does before it deletes this policy.
# Not a hook: its pod would stop the uninstallation of a release whose pods cannot start, and Helm 3.14 does not show its log.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: PersistentVolume}
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [daemonsets]
        resourceNames: [{{ include "moorage.fullname" . }}-csi-daemon]
        operations: [DELETE]
  validations:
    - expression: >-
        params.spec.?csi.?driver.orValue('') != '{{ .Values.csi.driverName }}' || params.?status.?phase.orValue('') != 'Bound'
      messageExpression: >-
        'the claim ' + params.spec.claimRef.namespace + '/' + params.spec.claimRef.name + ' still uses the CSI driver. Pods that mount it
        now hang, and lose the mount in 10 minutes. To keep it, or to delete them cleanly, install the chart again'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Warn]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
{{- end }}
