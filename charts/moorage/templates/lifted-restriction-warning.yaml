{{- include "moorage.restoreText" . -}}
{{- if .Values.rbac.create }}
{{- $name := printf "%s-lifted-restrictions" (include "moorage.globalName" .) }}
# A suspension or a Deny binds a person only while the StorageUser lists them. This policy makes kubectl warn when such a user loses a
# subject. It refuses nothing, because it cannot see the person's other users, and must not stop the deletion of a namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: moorage.io/v1beta1, kind: Volume}
  matchConstraints:
    resourceRules:
      - apiGroups: [moorage.io]
        apiVersions: ["*"]
        resources: [storageusers]
        operations: [UPDATE, DELETE]
  variables:
    - name: lost
      expression: >-
        oldObject.spec.?subjects.orValue([]).filter(subject,
        object == null || !(subject in object.spec.?subjects.orValue([])))
  validations:
    - expression: >-
        !oldObject.spec.?suspended.orValue(false) || !variables.lost.exists(subject, subject.kind == 'User')
      message: the suspension stops binding the people whom this user no longer lists; they may sign in again through a group
    # CEL cannot parse the policy, so this looks for a Deny and for the user's name anywhere in its text.
    - expression: >-
        size(variables.lost) == 0 || params.spec.clusterRef.name != oldObject.spec.clusterRef.name
        || !params.spec.?policy.orValue('').contains('"Deny"')
        || !['"', ':user/'].exists(start, params.spec.policy.contains(start + oldObject.metadata.name + '"'))
      messageExpression: >-
        'if a Deny of Volume ' + params.metadata.name + ' names this user, it stops binding the subjects that the user no longer lists;'
        + ' they keep the rights of their other users'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Warn]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  {{- with include "moorage.watchNamespaces" . | fromJsonArray }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson . }}
  {{- end }}
{{- end }}
