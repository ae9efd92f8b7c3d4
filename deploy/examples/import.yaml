# Copies the buckets and users of a MinIO. The Secret minio has the entries accessKeyId and secretAccessKey of its administrator.
# When the reason of Ready is CaughtUp, stop the applications, and set the stage to Finish.
apiVersion: moorage.io/v1beta1
kind: Import
metadata:
  name: minio
spec:
  clusterRef:
    name: main
  source:
    endpoint: http://minio.minio.svc:9000
    credentialsSecretRef:
      name: minio
  stage: Copy
  rename:
    - from: system
      to: old-system
  skip:
    - bucket:scratch
