apiVersion: moorage.io/v1beta1
kind: Restore
metadata:
  name: docs
spec:
  volumeRef:
    name: photos
  delete: true
  dryRun: true
  deadline: 2h
  source:
    repository:
      url: s3://backups/moorage
      credentialsSecretRef:
        name: keys
      keySecretRef:
        name: backup-key
    volume: pictures
    at: "2026-12-24T18:00:00Z"
    prefix: docs/
