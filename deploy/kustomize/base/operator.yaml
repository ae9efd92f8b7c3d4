# Generated from charts/moorage. Do not edit: ./mvnw -q -pl operator -am test -Dtest=HelmTest -Dsurefire.failIfNoSpecifiedTests=false -Dmoorage.refresh=true
---
# Source: moorage/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "moorage"
  namespace: "moorage-system"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: "moorage"
      app.kubernetes.io/instance: "moorage"
      app.kubernetes.io/component: operator
---
# Source: moorage/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "moorage"
  namespace: "moorage-system"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
# Pods request the token explicitly.
automountServiceAccountToken: false
---
# Source: moorage/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "moorage-system-moorage"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
rules:
  - apiGroups: [""]
    resources: [nodes, persistentvolumes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  # A Gateway may be in any namespace. The operator attaches routes only to its listeners for HTTPS.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways]
    verbs: [get]
  - apiGroups: [moorage.io]
    resources: [storageclusters, volumes, snapshots, backups, scheduledbackups, restores, imports, storageusers]
    verbs: [get, list, watch, update, patch]
  # Snapshots and Backups by schedule. API servers create and delete Volumes, and with spec.api.manageUsers StorageUsers.
  - apiGroups: [moorage.io]
    resources: [volumes, snapshots, backups, storageusers]
    verbs: [create, delete]
  - apiGroups: [moorage.io]
    resources: [storageclusters/status, volumes/status, snapshots/status, backups/status, scheduledbackups/status, restores/status, imports/status, storageusers/status]
    verbs: [get, update, patch]
  # Objects that these own delay their deletion if the owner is deleted in the foreground.
  - apiGroups: [moorage.io]
    resources: [storageclusters/finalizers, storageusers/finalizers]
    verbs: [update]
  # The operator deletes no data while the namespace is terminating.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # Objects of a StorageCluster. Kubernetes deletes them with it. After a restore, the operator adopts them and its Secrets. With the
  # admission plugin OwnerReferencesPermissionEnforcement, as on OpenShift, setting the owner of an object needs the right to delete it.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [services, configmaps, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [monitoring.coreos.com]
    resources: [servicemonitors]
    verbs: [get, create, patch, delete]
  # The ways in from outside: routes for spec.api.gateway, and the CA by which a Gateway or Traefik verifies the API servers.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes, backendtlspolicies]
    verbs: [get, create, patch, delete]
  - apiGroups: [traefik.io]
    resources: [serverstransports]
    verbs: [get, create, patch, delete]
  # To enlarge disks, the operator changes their claims, and creates the StatefulSet anew around its pods. It deletes the claims of
  # disks that were lost with their machine, if spec.selfHealing.replaceDiskAfter says so.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, patch, delete]
  # Certificates, access keys of StorageUsers, and Secrets that StorageClusters, Volumes, Backups, Restores and Imports name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, patch, delete]
  # The StatefulSet creates the pods of storage nodes. The operator deletes a pod to update it.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, patch, delete]
  # The Lease by which only one installation of the operator manages the namespace. Permission to create cannot be restricted to a name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [operator.moorage.io]
    verbs: [get, update]
  # Only its events say why a StatefulSet cannot create a pod.
  - apiGroups: [""]
    resources: [events]
    verbs: [get, list, create, patch]
---
# Source: moorage/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "moorage-system-moorage"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "moorage-system-moorage"
subjects:
  - kind: ServiceAccount
    name: "moorage"
    namespace: "moorage-system"
---
# Source: moorage/templates/rbac.yaml
# The lease by which the operator's replicas elect a leader.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: moorage-leader
  namespace: "moorage-system"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # Permission to create cannot be restricted to a name.
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["moorage"]
    verbs: [get, update, patch]
---
# Source: moorage/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: moorage-leader
  namespace: "moorage-system"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: moorage-leader
subjects:
  - kind: ServiceAccount
    name: "moorage"
    namespace: "moorage-system"
---
# Source: moorage/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: "moorage"
  namespace: "moorage-system"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
spec:
  selector:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
  ports:
    - name: metrics
      port: 9091
      targetPort: metrics
      appProtocol: https
    - name: health
      port: 8081
      targetPort: health
---
# Source: moorage/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "moorage"
  namespace: "moorage-system"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: "moorage"
      app.kubernetes.io/instance: "moorage"
      app.kubernetes.io/component: operator
  strategy:
    # A replica that can become the leader is always available.
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  template:
    metadata:
      labels:
        istio.io/dataplane-mode: none
        sidecar.istio.io/inject: "false"
        app.kubernetes.io/name: "moorage"
        app.kubernetes.io/instance: "moorage"
        app.kubernetes.io/component: operator
        app.kubernetes.io/version: "0.1.0-SNAPSHOT"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: moorage-0.1.0-SNAPSHOT
      annotations:
        kubectl.kubernetes.io/default-container: operator
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
        linkerd.io/inject: disabled
    spec:
      serviceAccountName: "moorage"
      automountServiceAccountToken: true
      # Service links would add variables MOORAGE_*, which the program reads as configuration.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      containers:
        - name: operator
          image: "registry.invalid/moorage:0.1.0-SNAPSHOT"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
          terminationMessagePolicy: FallbackToLogsOnError
          args: [io.moorage.operator.OperatorMain]
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: LEASE_NAME
              value: "moorage"
            - name: WATCH_NAMESPACES
              value: ""
            - name: MOORAGE_IMAGE
              value: "registry.invalid/moorage:0.1.0-SNAPSHOT"
            - name: SERVICE_MONITOR_LABELS
              value: ""
            - name: LOG_FORMAT
              value: json
            - name: JAVA_TOOL_OPTIONS
              value: "-XX:MaxRAMPercentage=50 -XX:+ExitOnOutOfMemoryError -Dsun.net.inetaddr.ttl=5 -Dnetworkaddress.cache.ttl=5 -XX:Tier3DelayOn=0 -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=17 -XX:Tier0ProfilingStartPercentage=2000 -XX:Tier4MinInvocationThreshold=5000 -XX:Tier4BackEdgeThreshold=400000 -XX:TypeProfileLevel=0 -XX:MaxInlineLevel=5 -XX:FreqInlineSize=70 -XX:InlineSmallCode=600 -XX:TieredStopAtLevel=1 -XX:TrimNativeHeapInterval=3000"
          ports:
            - name: health
              containerPort: 8081
            - name: metrics
              containerPort: 9091
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 512Mi
      volumes:
        - name: tmp
          emptyDir:
            # The indexes of large backup repositories are temporary files, of up to 1.5 GiB for each of four tasks.
            sizeLimit: 7Gi
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: "moorage"
              app.kubernetes.io/instance: "moorage"
              app.kubernetes.io/component: operator
---
# Source: moorage/templates/admissionpolicy.yaml
# API servers may patch their own StorageCluster to scale it and to drain nodes. RBAC cannot restrict this to fields. Without this
# policy, an attacker who controls an API server could set spec.image, and so run any program on the storage nodes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "moorage-system-moorage"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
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
# Source: moorage/templates/admissionpolicy.yaml
# API servers create and edit Volumes. With spec.restoreFrom, an attacker who controls one could make the operator send the
# credentials of the backups to any address.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: moorage-system-moorage-volumes
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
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
# Source: moorage/templates/admissionpolicy.yaml
# With spec.api.manageUsers, API servers create and edit StorageUsers. An attacker who controls one could otherwise reach the other
# clusters of the namespace, and have the operator copy the access key of any Secret into one that API servers may read.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: moorage-system-moorage-users
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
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
---
# Source: moorage/templates/lifted-restriction-warning.yaml
# A suspension or a Deny binds a person only while the StorageUser lists them. This policy makes kubectl warn when such a user loses a
# subject. It refuses nothing, because it cannot see the person's other users, and must not stop the deletion of a namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "moorage-system-moorage-lifted-restrictions"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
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
# Source: moorage/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "moorage-system-moorage"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
spec:
  policyName: "moorage-system-moorage"
  validationActions: [Deny]
---
# Source: moorage/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "moorage-system-moorage-volumes"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
spec:
  policyName: "moorage-system-moorage-volumes"
  validationActions: [Deny]
---
# Source: moorage/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "moorage-system-moorage-users"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
spec:
  policyName: "moorage-system-moorage-users"
  validationActions: [Deny]
---
# Source: moorage/templates/lifted-restriction-warning.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "moorage-system-moorage-lifted-restrictions"
  labels:
    app.kubernetes.io/name: "moorage"
    app.kubernetes.io/instance: "moorage"
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moorage-0.1.0-SNAPSHOT
spec:
  policyName: "moorage-system-moorage-lifted-restrictions"
  validationActions: [Warn]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
