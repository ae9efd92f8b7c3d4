apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
  namespace: files
  uid: 6b8c1e1a-0000-4000-8000-000000000002
spec:
  nodes: 5
  image: registry.example.org/moorage/moorage:1.2.3
  imagePullPolicy: Always
  imagePullSecrets:
  - name: registry
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 4Gi}
  config:
    raft.election-timeout: 2s
    raft.max-queued-bytes: 64MiB
    memory.block-cache-bytes: 256MiB
  storage:
    size: 500Gi
    storageClassName: fast
    whenDeleted: Delete
    whenScaled: Delete
  api:
    manageUsers: true
    autoscaling: {minReplicas: 2, maxReplicas: 10, targetCpuPercent: 60}
    service:
      type: LoadBalancer
      port: 80
      annotations: {example.org/internal: "true"}
    resources:
      requests: {memory: 512Mi}
    placement:
      antiAffinity: Required
      nodeSelector: {pool: web}
      topologySpreadConstraints:
      - {maxSkew: 2, topologyKey: example.org/rack, whenUnsatisfiable: DoNotSchedule}
    podTemplate:
      metadata:
        labels: {cost-center: "4712"}
      spec:
        securityContext: {}
        containers:
        - name: api-server
          env:
          - {name: TZ, value: UTC}
    webhookNetworks: [10.1.0.0/16, 10.2.3.4]
    trustedProxies: [10.0.0.0/8, 'fd00::1']
    tls: {secretName: files-tls}
    oidc:
    - {issuer: 'https://login.example.org', audience: moorage, caConfigMap: login-ca}
    - {issuer: 'https://accounts.example.com', audience: files}
  mover:
    resources:
      limits: {memory: 2Gi}
    placement:
      nodeSelector: {pool: egress}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - {key: example.org/rack, operator: In, values: [a]}
      tolerations:
      - {key: egress, operator: Exists, effect: NoSchedule}
    serviceAccountAnnotations: {azure.workload.identity/client-id: backups}
    podMetadata:
      labels: {azure.workload.identity/use: "true"}
      annotations: {example.org/team: storage}
    priorityClassName: storage
    hostAliases:
    - {ip: 10.0.0.7, hostnames: [proxy.example.org]}
    dnsConfig: {searches: [example.org]}
    env:
    - {name: TZ, value: UTC}
    envFrom:
    - configMapRef: {name: proxy}
    volumes:
    - name: trust
      configMap: {name: trust}
    volumeMounts:
    - {name: trust, mountPath: /etc/trust, readOnly: true}
  tls: {caSecretName: company-ca, certificateLifetime: 24h}
  placement:
    zoneKey: example.org/rack
    antiAffinity: Required
    nodeSelector: {disk: ssd}
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          nodeSelectorTerms:
          - matchExpressions:
            - {key: kubernetes.io/arch, operator: In, values: [amd64, arm64]}
    tolerations:
    - {key: storage, operator: Exists, effect: NoSchedule}
    topologySpreadConstraints:
    - {maxSkew: 1, topologyKey: example.org/rack, whenUnsatisfiable: DoNotSchedule}
  podTemplate:
    metadata:
      labels: {cost-center: "4711"}
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: "false"}
    spec:
      priorityClassName: storage
      hostAliases:
      - {ip: 10.0.0.7, hostnames: [proxy.example.org]}
      dnsConfig:
        options:
        - {name: ndots, value: "2"}
      volumes:
      - name: reports
        emptyDir: {sizeLimit: 1Gi}
      containers:
      - name: shipper
        image: registry.example.org/fluent-bit:3
        securityContext:
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: reports, mountPath: /reports, readOnly: true}
      - name: storage-node
        env:
        - {name: JDK_JAVA_OPTIONS, value: "-XX:+HeapDumpOnOutOfMemoryError -XX:HeapDumpPath=/reports"}
        volumeMounts:
        - {name: reports, mountPath: /reports}
