# refused by: cel
# field: spec.cloneFrom
# message: cannot be combined with restoreFrom
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: copy
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
  restoreFrom:
    repository:
      url: s3://backups/moorage
      credentialsSecretRef:
        name: keys
      keySecretRef:
        name: backup-key
