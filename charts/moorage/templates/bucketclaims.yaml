{{- include "moorage.restoreText" . -}}
{{- if and .Values.rbac.create (.Values.bucketClaims).enabled }}
{{- $name := printf "%s-bucket-claims" (include "moorage.globalName" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
rules:
  {{- include "moorage.bucketClaimRights" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "moorage.serviceAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- range $role, $verbs := dict "view" "get, list, watch" "edit" "create, update, patch, delete, deletecollection" }}
---
# Kubernetes adds the rules of view to edit, and those of edit to admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-{{ $role }}
  labels:
    {{- include "moorage.labels" $ | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-{{ $role }}: "true"
rules:
  - apiGroups: [moorage.io]
    resources: [bucketclaims]
    verbs: [{{ $verbs }}]
{{- end }}
---
# A merge patch, or an older manifest, replaces the whole list of rules. This policy makes kubectl warn when that drops a namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-withdrawals
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [moorage.io]
        apiVersions: ["*"]
        resources: [storageclusters]
        operations: [UPDATE]
  variables:
    - name: after
      expression: object.spec.?bucketClaims.orValue([])
    - name: changed
      expression: oldObject.spec.?bucketClaims.orValue([]).filter(rule, !(rule in variables.after))
    - name: lost
      expression: >-
        variables.changed.map(rule, rule.?namespaces.orValue([])
        .filter(name, !variables.after.exists(kept, name in kept.?namespaces.orValue([]))).join(', ')).filter(names, names != '')
  validations:
    - expression: size(variables.lost) == 0
      messageExpression: >-
        'spec.bucketClaims no longer lists ' + variables.lost.join(', ')
        + '; unless a selector matches them, their keys are suspended and their buckets are private until you add a rule again'
    - expression: >-
        variables.changed.all(rule, !has(rule.namespaceSelector)
        || variables.after.exists(kept, has(kept.namespaceSelector) && kept.namespaceSelector == rule.namespaceSelector))
      message: >-
        spec.bucketClaims loses a namespaceSelector; the keys of the namespaces that no rule matches any more are suspended,
        and their buckets are private, until you add a rule again
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-withdrawals
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-withdrawals
  validationActions: [Warn]
{{- with include "moorage.watchNamespaces" . | fromJsonArray }}
---
# RBAC cannot confine the operator to the Secrets that it has created. Without this policy, an attacker who controls the operator could
# overwrite any Secret, or create one that Kubernetes fills with the token of a ServiceAccount. Kubernetes deletes a Secret whose owner
# does not exist, and the operator cannot create a BucketClaim. The operator recognizes the policy by its message.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "moorage.labels" $ | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [secrets]
        operations: [CREATE, UPDATE, DELETE]
  matchConditions:
    - name: by-operator-outside-its-namespaces
      expression: >-
        request.userInfo.username == 'system:serviceaccount:{{ $.Release.Namespace }}:{{ include "moorage.serviceAccount" $ }}'
        && !(request.namespace in {{ toJson . }})
  validations:
    - expression: >-
        object != null && [object, oldObject].all(secret, secret == null
        || secret.type == 'Opaque' && secret.metadata.?labels[?'moorage.io/bucket-claim'].orValue('') == secret.metadata.name)
        && !has(object.metadata.finalizers) && has(object.metadata.ownerReferences)
        && object.metadata.ownerReferences.all(owner,
        owner.apiVersion == 'moorage.io/v1beta1' && owner.kind == 'BucketClaim' && owner.name == object.metadata.name)
      message: outside its own namespaces, the operator may write only the Secrets of BucketClaims
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "moorage.labels" $ | nindent 4 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
{{- end }}
{{- end }}
