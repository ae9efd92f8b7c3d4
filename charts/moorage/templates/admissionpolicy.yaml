{{- include "moorage.restoreText" . -}}
{{- if .Values.rbac.create }}
{{- $name := include "moorage.globalName" . }}
# API servers may patch their own StorageCluster to scale it and to drain nodes. RBAC cannot restrict this to fields. Without this
# policy, an attacker who controls an API server could set spec.image, and so run any program on the storage nodes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [moorage.io]
        apiVersions: ["*"]
        resources: [storageclusters]
        operations: [UPDATE]
  matchConditions:
    - name: by-api-server-of-this-cluster
      expression: >-
        request.userInfo.username == 'system:serviceaccount:' + request.namespace + ':' + request.name + '-api'
  # dyn() lets the expressions iterate over the names of fields, so that they cover fields that are added later.
  variables:
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
  validations:
    - expression: >-
        [variables.before, variables.after].all(cluster, cluster.spec.all(field,
        field in ['nodes', 'maintenance'] || variables.before.spec[?field] == variables.after.spec[?field]))
      message: API servers may change only nodes and maintenance in the spec of their StorageCluster
      reason: Forbidden
    - expression: >-
        ['labels', 'finalizers', 'ownerReferences'].all(field,
        variables.before.metadata[?field] == variables.after.metadata[?field])
        && [variables.before, variables.after].all(cluster, !has(cluster.metadata.annotations)
        || cluster.metadata.annotations.all(key, key == 'moorage.io/autoscaled-nodes'
        || variables.before.metadata[?'annotations'][?key] == variables.after.metadata[?'annotations'][?key]))
      message: API servers may not change the metadata of their StorageCluster
      reason: Forbidden
---
# API servers create and edit Volumes. With spec.restoreFrom, an attacker who controls one could make the operator send the
# credentials of the backups to any address.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-volumes
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [moorage.io]
        apiVersions: ["*"]
        resources: [volumes]
        operations: [CREATE, UPDATE]
  matchConditions:
    # An API server can name any cluster of its namespace in a Volume.
    - name: by-api-server-of-this-namespace
      expression: >-
        request.userInfo.username.startsWith('system:serviceaccount:' + request.namespace + ':')
        && request.userInfo.username.endsWith('-api')
  validations:
    - expression: >-
        !has(object.spec.restoreFrom)
        || oldObject != null && oldObject.spec.?restoreFrom == object.spec.?restoreFrom
      message: API servers may not set spec.restoreFrom; use an account whose name does not end with -api
      reason: Forbidden
---
# With spec.api.manageUsers, API servers create and edit StorageUsers. An attacker who controls one could otherwise reach the other
# clusters of the namespace, and have the operator copy the access key of any Secret into one that API servers may read.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-users
  labels:
    {{- include "moorage.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [moorage.io]
        apiVersions: ["*"]
        resources: [storageusers]
        operations: [CREATE, UPDATE, DELETE]
  matchConditions:
    - name: by-api-server-of-this-namespace
      expression: >-
        request.userInfo.username.startsWith('system:serviceaccount:' + request.namespace + ':')
        && request.userInfo.username.endsWith('-api')
  validations:
    - expression: >-
        request.userInfo.username.endsWith(':' + (object == null ? oldObject : object).spec.clusterRef.name + '-api')
      message: API servers may manage only the users of their own cluster; use an account whose name does not end with -api
      reason: Forbidden
    - expression: >-
        object == null || oldObject != null || !has(object.spec.importKeyFrom) && !has(object.spec.secretName)
      message: API servers may not set spec.importKeyFrom or spec.secretName; apply the StorageUser with kubectl
      reason: Forbidden
{{- range list $name (printf "%s-volumes" $name) (printf "%s-users" $name) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ . | quote }}
  labels:
    {{- include "moorage.labels" $ | nindent 4 }}
spec:
  policyName: {{ . | quote }}
  validationActions: [Deny]
  {{- with include "moorage.watchNamespaces" $ | fromJsonArray }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson . }}
  {{- end }}
{{- end }}
{{- end }}
