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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
  - storageusers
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
- apiGroups:
  - ""
  resourceNames:
  - backup
  - photo-app
  resources:
  - secrets
  verbs:
  - get
- apiGroups:
  - ""
  resourceNames:
  - login-ca
  resources:
  - configmaps
  verbs:
  - get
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    memory:
      block-cache-bytes: "256MiB"
    network:
      health-port: "9190"
      metrics-port: "9091"
      raft-port: "9300"
      service-port: "9200"
    raft:
      election-timeout: "2s"
      max-queued-bytes: "64MiB"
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
      tls-directory: "/etc/moorage-server-tls"
      trusted-proxies: "10.0.0.0/8,fd00::1"
    sessions:
      keys-file: "/etc/moorage-tls/session-keys"
    tls:
      directory: "/etc/moorage-tls"
    webhooks:
      allow: "10.1.0.0/16,10.2.3.4"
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
  annotations:
    example.org/internal: "true"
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  ports:
  - appProtocol: tls
    name: http
    port: 80
    protocol: TCP
    targetPort: http
  - appProtocol: tls
    name: s3
    port: 9000
    protocol: TCP
    targetPort: s3
  selector:
    app.kubernetes.io/component: api-server
    moorage.io/cluster: main
  type: LoadBalancer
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
  annotations:
    azure.workload.identity/client-id: backups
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: storage-node
          moorage.io/cluster: main
    ports:
    - port: 9300
      protocol: TCP
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: storage-node
          moorage.io/cluster: main
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: api-server
          moorage.io/cluster: main
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: mover
          moorage.io/cluster: main
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: moorage-system
      podSelector:
        matchLabels:
          app.kubernetes.io/component: operator
    ports:
    - port: 9200
      protocol: TCP
  - ports:
    - port: 9091
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: storage-node
      moorage.io/cluster: main
  policyTypes:
  - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: api-server
          moorage.io/cluster: main
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: moorage-system
      podSelector:
        matchLabels:
          app.kubernetes.io/component: operator
    ports:
    - port: 9400
      protocol: TCP
  - ports:
    - port: 9091
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: mover
      moorage.io/cluster: main
  policyTypes:
  - Ingress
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
    moorage.io/template-hash: 7878be83e92b7a87ad4c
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Delete
    whenScaled: Delete
  podManagementPolicy: Parallel
  replicas: 5
  selector:
    matchLabels:
      app.kubernetes.io/component: storage-node
      moorage.io/cluster: main
  serviceName: main-nodes
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
        linkerd.io/inject: disabled
        moorage.io/config-hash: 7d95ca7a6125f5f4c217
      labels:
        app.kubernetes.io/component: storage-node
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: moorage-operator
        app.kubernetes.io/name: moorage
        cost-center: 4711
        istio.io/dataplane-mode: none
        moorage.io/cluster: main
        sidecar.istio.io/inject: "false"
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: kubernetes.io/arch
                operator: In
                values:
                - amd64
                - arm64
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: storage-node
                moorage.io/cluster: main
            topologyKey: kubernetes.io/hostname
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
              fieldPath: "metadata.labels['example.org/rack']"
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
          value: -XX:MaxRAMPercentage=40 -XX:MaxDirectMemorySize=858993440 -XX:+ExitOnOutOfMemoryError
            -Dsun.net.inetaddr.ttl=5 -Dnetworkaddress.cache.ttl=5 -XX:Tier3DelayOn=0
            -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=17
            -XX:Tier0ProfilingStartPercentage=2000 -XX:Tier4MinInvocationThreshold=5000
            -XX:Tier4BackEdgeThreshold=400000 -XX:TypeProfileLevel=0 -XX:MaxInlineLevel=5
            -XX:FreqInlineSize=70 -XX:InlineSmallCode=600
        - name: JDK_JAVA_OPTIONS
          value: -XX:+HeapDumpOnOutOfMemoryError -XX:HeapDumpPath=/reports
        image: registry.example.org/moorage/moorage:1.2.3
        imagePullPolicy: Always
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
            memory: 4Gi
          requests:
            cpu: 500m
            memory: 2Gi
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
        - mountPath: /reports
          name: reports
      - image: registry.example.org/fluent-bit:3
        name: shipper
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - mountPath: /reports
          name: reports
          readOnly: true
      dnsConfig:
        options:
        - name: ndots
          value: 2
      enableServiceLinks: false
      hostAliases:
      - hostnames:
        - proxy.example.org
        ip: 10.0.0.7
      imagePullSecrets:
      - name: registry
      nodeSelector:
        disk: ssd
      priorityClassName: storage
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      tolerations:
      - effect: NoSchedule
        key: storage
        operator: Exists
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: storage-node
            moorage.io/cluster: main
        maxSkew: 1
        topologyKey: example.org/rack
        whenUnsatisfiable: DoNotSchedule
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
      - emptyDir:
          sizeLimit: 1Gi
        name: reports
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
          storage: 500Gi
      storageClassName: fast
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    moorage.io/template-hash: 42ba616b5e15aa830327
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: api-server
      moorage.io/cluster: main
  strategy:
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
    type: RollingUpdate
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
        linkerd.io/inject: disabled
        moorage.io/config-hash: 317c1b4b0727acb72d85
      labels:
        app.kubernetes.io/component: api-server
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: moorage-operator
        app.kubernetes.io/name: moorage
        cost-center: 4712
        istio.io/dataplane-mode: none
        moorage.io/cluster: main
        sidecar.istio.io/inject: "false"
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: api-server
                moorage.io/cluster: main
            topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: true
      containers:
      - args:
        - io.moorage.api.ApiServerMain
        - /etc/moorage/api.yaml
        env:
        - name: JAVA_TOOL_OPTIONS
          value: -Xms8m -Xmx256m -XX:MaxDirectMemorySize=107374180 -XX:+ExitOnOutOfMemoryError
            -Dsun.net.inetaddr.ttl=5 -Dnetworkaddress.cache.ttl=5 -XX:Tier3DelayOn=0
            -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=17
            -XX:Tier0ProfilingStartPercentage=2000 -XX:Tier4MinInvocationThreshold=5000
            -XX:Tier4BackEdgeThreshold=400000 -XX:TypeProfileLevel=0 -XX:MaxInlineLevel=5
            -XX:FreqInlineSize=70 -XX:InlineSmallCode=600
        - name: TZ
          value: UTC
        image: registry.example.org/moorage/moorage:1.2.3
        imagePullPolicy: Always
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
          requests:
            cpu: 100m
            memory: 512Mi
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
        - mountPath: /etc/moorage-server-tls
          name: server-tls
          readOnly: true
        - mountPath: /tmp
          name: tmp
      enableServiceLinks: false
      imagePullSecrets:
      - name: registry
      nodeSelector:
        pool: web
      securityContext: {}
      serviceAccountName: main-api
      terminationGracePeriodSeconds: 48
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: api-server
            moorage.io/cluster: main
        maxSkew: 2
        topologyKey: example.org/rack
        whenUnsatisfiable: DoNotSchedule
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
      - name: server-tls
        secret:
          defaultMode: 288
          secretName: files-tls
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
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
        example.org/team: storage
        linkerd.io/inject: disabled
        moorage.io/config-hash: 35c7f521ecb15f797d26
      labels:
        app.kubernetes.io/component: mover
        app.kubernetes.io/instance: main
        app.kubernetes.io/managed-by: moorage-operator
        app.kubernetes.io/name: moorage
        azure.workload.identity/use: "true"
        istio.io/dataplane-mode: none
        moorage.io/cluster: main
        sidecar.istio.io/inject: "false"
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: example.org/rack
                operator: In
                values:
                - a
      automountServiceAccountToken: false
      containers:
      - args:
        - io.moorage.mover.MoverMain
        - /etc/moorage/mover.yaml
        env:
        - name: JAVA_TOOL_OPTIONS
          value: -XX:MaxRAMPercentage=50 -XX:MaxDirectMemorySize=429496720 -XX:+ExitOnOutOfMemoryError
            -Dsun.net.inetaddr.ttl=5 -Dnetworkaddress.cache.ttl=5 -XX:Tier3DelayOn=0
            -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=17
            -XX:Tier0ProfilingStartPercentage=2000 -XX:Tier4MinInvocationThreshold=5000
            -XX:Tier4BackEdgeThreshold=400000 -XX:TypeProfileLevel=0 -XX:MaxInlineLevel=5
            -XX:FreqInlineSize=70 -XX:InlineSmallCode=600
        - name: TZ
          value: UTC
        envFrom:
        - configMapRef:
            name: proxy
        image: moorage:test
        imagePullPolicy: Always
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
            memory: 2Gi
          requests:
            cpu: 100m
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
        - mountPath: /etc/trust
          name: trust
          readOnly: true
      dnsConfig:
        searches:
        - example.org
      enableServiceLinks: false
      hostAliases:
      - hostnames:
        - proxy.example.org
        ip: 10.0.0.7
      imagePullSecrets:
      - name: registry
      nodeSelector:
        pool: egress
      priorityClassName: storage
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
      - effect: NoSchedule
        key: egress
        operator: Exists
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
      - configMap:
          name: trust
        name: trust
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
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
    uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  maxReplicas: 10
  metrics:
  - resource:
      name: cpu
      target:
        averageUtilization: 60
        type: Utilization
    type: Resource
  minReplicas: 2
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: main-api
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  labels:
    app.kubernetes.io/component: metrics
    app.kubernetes.io/instance: main
    app.kubernetes.io/managed-by: moorage-operator
    app.kubernetes.io/name: moorage
    moorage.io/cluster: main
    release: prometheus
  name: main
  namespace: files
  ownerReferences:
  - apiVersion: moorage.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: StorageCluster
    name: main
    uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  endpoints:
  - path: /metrics
    port: metrics
    scheme: https
    tlsConfig:
      ca:
        secret:
          key: ca.crt
          name: main-metrics-tls
      cert:
        secret:
          key: tls.crt
          name: main-metrics-tls
      keySecret:
        key: tls.key
        name: main-metrics-tls
      serverName: main-metrics
  podTargetLabels:
  - moorage.io/cluster
  - app.kubernetes.io/component
  selector:
    matchLabels:
      app.kubernetes.io/component: metrics
      moorage.io/cluster: main
