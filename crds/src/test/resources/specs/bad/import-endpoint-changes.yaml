# refused by: update
# field: spec.source.endpoint
# message: cannot be changed: make an Import for the other store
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
    name: main
  source:
    endpoint: http://other:9000
    credentialsSecretRef:
      name: minio
