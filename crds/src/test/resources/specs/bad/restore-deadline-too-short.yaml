# refused by: cel
# field: spec.deadline
# message: must be a duration from 1m to 720h, such as 24h
apiVersion: moorage.io/v1beta1
kind: Restore
metadata:
  name: main
spec:
  volumeRef:
    name: photos
  deadline: 5s
  source:
    repository:
      url: s3://backups/moorage
      credentialsSecretRef:
        name: keys
      keySecretRef:
        name: backup-key
