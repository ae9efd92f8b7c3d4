# For a namespace with StorageClusters. The operator adds the policies that admit callers to storage nodes and movers.
# See docs/how-to/run-on-kubernetes.md.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-within-clusters
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/managed-by: moorage-operator}
  policyTypes: [Egress]
  egress:
    # DNS
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/managed-by: moorage-operator}
      ports: [{port: 9200}, {port: 9300}, {port: 9400}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-api-servers
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/managed-by: moorage-operator, app.kubernetes.io/component: api-server}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {moorage.io/client: "true"}
      ports: [{port: 8000}, {port: 9000}]
    - from:
        - namespaceSelector:
            matchLabels: {moorage.io/operator: "true"}
          podSelector:
            matchLabels: {app.kubernetes.io/component: csi-daemon}
      ports: [{port: 8000}]
    - from:
        - namespaceSelector:
            matchLabels: {moorage.io/monitoring: "true"}
      ports: [{port: 9091}]
  egress:
    # The Kubernetes API, at the port behind its Service. 443 also reaches cold stores, issuers of tokens and receivers of webhooks.
    - ports: [{port: 443}, {port: 6443}, {port: 8443}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-movers
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/managed-by: moorage-operator, app.kubernetes.io/component: mover}
  policyTypes: [Egress]
  egress:
    # Backup repositories, cold stores and second sites.
    - ports: [{port: 443}]
    # Those that are other StorageClusters of this Kubernetes. Their namespace must admit this one as a client.
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/managed-by: moorage-operator, app.kubernetes.io/component: api-server}
      ports: [{port: 8000}, {port: 9000}]
