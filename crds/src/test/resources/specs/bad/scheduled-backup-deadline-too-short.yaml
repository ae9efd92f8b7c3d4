# refused by: cel
# field: spec.deadline
# message: must be a duration from 1m to 720h
apiVersion: moorage.io/v1beta1
kind: ScheduledBackup
metadata:
  name: main
spec:
  schedule: "@daily"
  keep:
    last: 1
  deadline: 10s
  repository:
    url: s3://backups/moorage
    credentialsSecretRef:
      name: keys
    keySecretRef:
      name: backup-key
