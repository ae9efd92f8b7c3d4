# refused by: cel
# field: metadata.name
# message: metadata.name must have at most 63 characters
apiVersion: moorage.io/v1beta1
kind: Import
metadata:
  name: iiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiiii
spec:
  clusterRef:
    name: main
  source:
    endpoint: http://minio:9000
    credentialsSecretRef:
      name: minio
