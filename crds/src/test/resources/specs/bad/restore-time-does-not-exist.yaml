# refused by: cel
# field: spec.source.at
# message: must be a time that exists
apiVersion: moorage.io/v1beta1
kind: Restore
metadata:
  name: photos
spec:
  volumeRef:
    name: photos
  source:
    at: "2026-02-29T12:00:00Z"
    repository:
      url: s3://backups/moorage
      keySecretRef:
        name: backup-key
