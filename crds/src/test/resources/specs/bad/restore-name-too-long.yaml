# refused by: cel
# field: metadata.name
# message: metadata.name must have at most 56 characters
apiVersion: moorage.io/v1beta1
kind: Restore
metadata:
  name: rrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrr
spec:
  volumeRef:
    name: photos
  source:
    repository:
      url: s3://backups/moorage
      credentialsSecretRef:
        name: keys
      keySecretRef:
        name: backup-key
