# refused by: cel
# field: spec.rename[0]
# message: from and to must both be BUCKET, or both BUCKET/PREFIX
apiVersion: moorage.io/v1beta1
kind: Import
metadata:
  name: minio
spec:
  clusterRef:
    name: main
  source:
    endpoint: http://minio:9000
    credentialsSecretRef:
      name: minio
  rename:
    - from: share/.snapshot/
      to: snapshots
