# refused by: cel
# field: spec.bytesPerSecond
# message: must be a quantity of at least 1Mi, such as 50Mi
apiVersion: moorage.io/v1beta1
kind: Backup
metadata:
  name: main
spec:
  source:
    volumeRef:
      name: v
  bytesPerSecond: 100Ki
  repository:
    url: s3://backups/moorage
    credentialsSecretRef:
      name: keys
    keySecretRef:
      name: backup-key
