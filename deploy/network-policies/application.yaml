# For a namespace whose pods use REST or S3. See docs/how-to/run-on-kubernetes.md.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moorage-clients
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    # DNS
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/managed-by: moorage-operator, app.kubernetes.io/component: api-server}
      ports: [{port: 8000}, {port: 9000}]
