# refused by: cel
# field: spec.bytesPerSecond
# message: must be a quantity of at least 1Mi
apiVersion: moorage.io/v1beta1
kind: ScheduledBackup
metadata:
  name: main
spec:
  schedule: "@daily"
  keep:
    last: 1
  bytesPerSecond: 100Ki
  repository:
    url: s3://backups/moorage
    credentialsSecretRef:
      name: keys
    keySecretRef:
      name: backup-key
