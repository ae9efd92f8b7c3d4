# refused by: cel
# field: spec.restoreFrom.at
# message: must be a time that exists
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
spec:
  clusterRef:
    name: main
  restoreFrom:
    at: "2026-12-24T25:00:00Z"
    repository:
      url: s3://backups/moorage
      keySecretRef:
        name: backup-key
