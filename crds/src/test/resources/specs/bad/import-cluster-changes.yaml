# refused by: update
# field: spec.clusterRef
# message: cannot be changed: make an Import for the other cluster
apiVersion: moorage.io/v1beta1
kind: Import
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
  source:
    endpoint: http://minio:9000
    credentialsSecretRef:
      name: minio
---
apiVersion: moorage.io/v1beta1
kind: Import
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: other
  source:
    endpoint: http://minio:9000
    credentialsSecretRef:
      name: minio
