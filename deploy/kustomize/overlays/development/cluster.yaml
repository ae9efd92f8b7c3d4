apiVersion: v1
kind: Namespace
metadata:
  name: moorage
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
  namespace: moorage
spec:
  nodes: 3
  imagePullPolicy: Never
  storage:
    size: 4Gi
    whenDeleted: Delete
    whenScaled: Delete
  resources:
    requests:
      cpu: 50m
      memory: 512Mi
    limits:
      memory: 768Mi
  api:
    replicas: 1
    resources:
      requests:
        cpu: 50m
        memory: 256Mi
      limits:
        memory: 512Mi
---
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
  namespace: moorage
spec:
  clusterRef:
    name: main
  size: 500Mi
