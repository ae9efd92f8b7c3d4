---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-api
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-api
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
rules:
- apiGroups:
  - moorage.io
  resources:
  - storageclusters
  - volumes
  - storageusers
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - moorage.io
  resources:
  - backups
  - scheduledbackups
  - restores
  - imports
  - snapshots
  verbs:
  - list
- apiGroups:
  - moorage.io
  resources:
  - volumes
  verbs:
  - create
  - patch
  - delete
- apiGroups:
  - moorage.io
  resourceNames:
  - main
  resources:
  - storageclusters
  verbs:
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-api
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: main-api
subjects:
- kind: ServiceAccount
  name: main-api
  namespace: files
---
apiVersion: v1
data:
  node.yaml: |
    network:
      health-port: "9190"
      metrics-port: "9091"
      raft-port: "9300"
      service-port: "9200"
    storage:
      directory: "/var/lib/moorage"
    tls:
      directory: "/etc/moorage-tls"
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: storage-node
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-nodes
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
---
apiVersion: v1
data:
  api.yaml: |
    administration:
      port: "8001"
    health:
      port: "9190"
    kubernetes:
      cluster: "main"
      namespace: "files"
    metrics:
      port: "9091"
    s3:
      encryption-keys-file: "/etc/moorage-s3-encryption/keys"
      port: "9000"
    server:
      port: "8000"
      shutdown-seconds: "30"
      tls-directory: "/etc/moorage-tls"
    sessions:
      keys-file: "/etc/moorage-tls/session-keys"
    tls:
      directory: "/etc/moorage-tls"
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-api
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: storage-node
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-nodes
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  clusterIP: None
  ports:
  - appProtocol: tls
    name: grpc
    port: 9200
    protocol: TCP
    targetPort: grpc
  - appProtocol: tls
    name: raft
    port: 9300
    protocol: TCP
    targetPort: raft
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: storage-node
    moorage.io/cluster: main
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-api
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  ports:
  - appProtocol: https
    name: http
    port: 8000
    protocol: TCP
    targetPort: http
  - appProtocol: https
    name: s3
    port: 9000
    protocol: TCP
    targetPort: s3
  selector:
    app.kubernetes.io/component: api-server
    moorage.io/cluster: main
  type: ClusterIP
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-admin
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  ports:
  - appProtocol: https
    name: admin
    port: 8001
    protocol: TCP
    targetPort: admin
  selector:
    app.kubernetes.io/component: api-server
    moorage.io/cluster: main
  type: ClusterIP
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: metrics
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-metrics
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  clusterIP: None
  ports:
  - appProtocol: https
    name: metrics
    port: 9091
    protocol: TCP
    targetPort: metrics
  publishNotReadyAddresses: true
  selector:
    moorage.io/cluster: main
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: mover
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-mover
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
---
apiVersion: v1
data:
  mover.yaml: |
    network:
      health-port: "9190"
      metrics-port: "9091"
      service-port: "9400"
    tls:
      directory: "/etc/moorage-tls"
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: mover
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-mover
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: mover
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-mover
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  ports:
  - appProtocol: tls
    name: grpc
    port: 9400
    protocol: TCP
    targetPort: grpc
  selector:
    app.kubernetes.io/component: mover
    moorage.io/cluster: main
  type: ClusterIP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: storage-node
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-node
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: storage-node
      moorage.io/cluster: main
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-api
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: api-server
      moorage.io/cluster: main
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    moorage.io/template-hash: 532951c3b2fed1dae9bd
  labels:
    app.kubernetes.io/component: storage-node
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-node
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: Parallel
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: storage-node
      moorage.io/cluster: main
  serviceName: main-nodes
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
        linkerd.io/inject: disabled
        moorage.io/config-hash: d5847c93dbad36cc3350
      labels:
        app.kubernetes.io/component: storage-node
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: moorage-operator
        app.kubernetes.io/name: moorage
        istio.io/dataplane-mode: none
        moorage.io/cluster: main
        sidecar.istio.io/inject: "false"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: storage-node
                  moorage.io/cluster: main
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - io.moorage.node.StorageNodeMain
        - /etc/moorage/node.yaml
        env:
        - name: MOORAGE_NODE_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: MOORAGE_NODE_ZONE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: "metadata.labels['topology.kubernetes.io/zone']"
        - name: MOORAGE_MACHINE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: spec.nodeName
        - name: MOORAGE_NETWORK_HOST
          value: $(MOORAGE_NODE_NAME).main-nodes.files.svc
        - name: MOORAGE_UPGRADE_AWAIT_OPERATOR
          value: "true"
        - name: JAVA_TOOL_OPTIONS
          value: -XX:MaxRAMPercentage=40 -XX:MaxDirectMemorySize=214748360 -XX:+ExitOnOutOfMemoryError
            -Dsun.net.inetaddr.ttl=5 -Dnetworkaddress.cache.ttl=5 -XX:Tier3DelayOn=0
            -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=17
            -XX:Tier0ProfilingStartPercentage=2000 -XX:Tier4MinInvocationThreshold=5000
            -XX:Tier4BackEdgeThreshold=400000 -XX:TypeProfileLevel=0 -XX:MaxInlineLevel=5
            -XX:FreqInlineSize=70 -XX:InlineSmallCode=600
        image: moorage:test
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          grpc:
            port: 9190
          periodSeconds: 10
          timeoutSeconds: 5
        name: storage-node
        ports:
        - containerPort: 9200
          name: grpc
          protocol: TCP
        - containerPort: 9300
          name: raft
          protocol: TCP
        - containerPort: 9091
          name: metrics
          protocol: TCP
        - containerPort: 9190
          name: health
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          grpc:
            port: 9190
          periodSeconds: 5
          timeoutSeconds: 3
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 250m
            memory: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 1200
          grpc:
            port: 9190
          periodSeconds: 1
          timeoutSeconds: 5
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /var/lib/moorage
          name: data
        - mountPath: /etc/moorage
          name: config
          readOnly: true
        - mountPath: /etc/moorage-tls
          name: tls
          readOnly: true
        - mountPath: /tmp
          name: tmp
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: storage-node
            moorage.io/cluster: main
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: main-nodes
        name: config
      - name: tls
        secret:
          defaultMode: 288
          secretName: main-node-tls
      - emptyDir:
          sizeLimit: 1Gi
        name: tmp
  updateStrategy:
    type: OnDelete
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    moorage.io/template-hash: 735805d891c8cfcf7a62
  labels:
    app.kubernetes.io/component: api-server
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-api
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: api-server
      moorage.io/cluster: main
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
        linkerd.io/inject: disabled
        moorage.io/config-hash: 09f4123788373a84df3e
      labels:
        app.kubernetes.io/component: api-server
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: moorage-operator
        app.kubernetes.io/name: moorage
        istio.io/dataplane-mode: none
        moorage.io/cluster: main
        sidecar.istio.io/inject: "false"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: api-server
                  moorage.io/cluster: main
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: true
      containers:
      - args:
        - io.moorage.api.ApiServerMain
        - /etc/moorage/api.yaml
        env:
        - name: JAVA_TOOL_OPTIONS
          value: -XX:MaxRAMPercentage=50 -XX:MaxDirectMemorySize=161061260 -XX:+ExitOnOutOfMemoryError
            -Dsun.net.inetaddr.ttl=5 -Dnetworkaddress.cache.ttl=5 -XX:Tier3DelayOn=0
            -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=17
            -XX:Tier0ProfilingStartPercentage=2000 -XX:Tier4MinInvocationThreshold=5000
            -XX:Tier4BackEdgeThreshold=400000 -XX:TypeProfileLevel=0 -XX:MaxInlineLevel=5
            -XX:FreqInlineSize=70 -XX:InlineSmallCode=600
        image: moorage:test
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            sleep:
              seconds: 8
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /storage/health/live
            port: health
          periodSeconds: 10
          timeoutSeconds: 5
        name: api-server
        ports:
        - containerPort: 8000
          name: http
          protocol: TCP
        - containerPort: 9000
          name: s3
          protocol: TCP
        - containerPort: 8001
          name: admin
          protocol: TCP
        - containerPort: 9091
          name: metrics
          protocol: TCP
        - containerPort: 9190
          name: health
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /storage/health/ready
            port: health
          periodSeconds: 5
          timeoutSeconds: 4
        resources:
          limits:
            memory: 768Mi
          requests:
            cpu: 100m
            memory: 768Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 300
          httpGet:
            path: /storage/health/live
            port: health
          periodSeconds: 1
          timeoutSeconds: 3
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /etc/moorage
          name: config
          readOnly: true
        - mountPath: /etc/moorage-s3-encryption
          name: s3-encryption-keys
          readOnly: true
        - mountPath: /etc/moorage-tls
          name: tls
          readOnly: true
        - mountPath: /tmp
          name: tmp
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: main-api
      terminationGracePeriodSeconds: 48
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: api-server
            moorage.io/cluster: main
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: main-api
        name: config
      - name: s3-encryption-keys
        secret:
          optional: true
          secretName: main-s3-encryption
      - name: tls
        secret:
          defaultMode: 288
          secretName: main-api-tls
      - emptyDir:
          sizeLimit: 1Gi
        name: tmp
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: mover
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
  name: main-mover
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000001
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: mover
      moorage.io/cluster: main
  strategy:
    type: Recreate
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
        linkerd.io/inject: disabled
        moorage.io/config-hash: fdb59b5e99dc437c941e
      labels:
        app.kubernetes.io/component: mover
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: moorage-operator
        app.kubernetes.io/name: moorage
        istio.io/dataplane-mode: none
        moorage.io/cluster: main
        sidecar.istio.io/inject: "false"
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - io.moorage.mover.MoverMain
        - /etc/moorage/mover.yaml
        env:
        - name: JAVA_TOOL_OPTIONS
          value: -XX:MaxRAMPercentage=50 -XX:MaxDirectMemorySize=161061260 -XX:+ExitOnOutOfMemoryError
            -Dsun.net.inetaddr.ttl=5 -Dnetworkaddress.cache.ttl=5 -XX:Tier3DelayOn=0
            -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=17
            -XX:Tier0ProfilingStartPercentage=2000 -XX:Tier4MinInvocationThreshold=5000
            -XX:Tier4BackEdgeThreshold=400000 -XX:TypeProfileLevel=0 -XX:MaxInlineLevel=5
            -XX:FreqInlineSize=70 -XX:InlineSmallCode=600
        image: moorage:test
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
          timeoutSeconds: 5
        name: mover
        ports:
        - containerPort: 9400
          name: grpc
          protocol: TCP
        - containerPort: 9091
          name: metrics
          protocol: TCP
        - containerPort: 9190
          name: health
          protocol: TCP
        resources:
          limits:
            memory: 768Mi
          requests:
            cpu: 100m
            memory: 768Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 300
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 1
          timeoutSeconds: 3
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /etc/moorage
          name: config
          readOnly: true
        - mountPath: /etc/moorage-tls
          name: tls
          readOnly: true
        - mountPath: /tmp
          name: tmp
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: main-mover
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/not-ready
        operator: Exists
        tolerationSeconds: 30
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 30
      volumes:
      - configMap:
          name: main-mover
        name: config
      - name: tls
        secret:
          defaultMode: 288
          secretName: main-mover-tls
      - emptyDir:
          sizeLimit: 7Gi
        name: tmp
---
# obsolete: NetworkPolicy main-node
---
# obsolete: NetworkPolicy main-mover
---
# obsolete: HorizontalPodAutoscaler main-api
