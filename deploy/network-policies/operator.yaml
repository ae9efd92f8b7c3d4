# For the namespace of the Helm release. See docs/how-to/run-on-kubernetes.md.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-system-to-kubernetes
spec:
  podSelector:
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [operator, definitions, test, csi-controller, csi-daemon]}
  policyTypes: [Egress]
  egress:
    # DNS
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    # The Kubernetes API, at the port behind its Service.
    - ports: [{port: 443}, {port: 6443}, {port: 8443}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-operator
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/component: operator}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/component: test}
      ports: [{port: 8081}]
    - from:
        - namespaceSelector:
            matchLabels: {moorage.io/monitoring: "true"}
      ports: [{port: 9091}]
  egress:
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/managed-by: moorage-operator}
      ports: [{port: 9200}, {port: 9400}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-helm-test
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/component: test}
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/component: operator}
      ports: [{port: 8081}]
---
# The mount daemon makes all calls of mounts. The node plugin and the pods that mount claims need no network for them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-mount-daemon
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/component: csi-daemon}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {moorage.io/monitoring: "true"}
      ports: [{port: 9091}]
  egress:
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/managed-by: moorage-operator, app.kubernetes.io/component: api-server}
      ports: [{port: 8000}]
