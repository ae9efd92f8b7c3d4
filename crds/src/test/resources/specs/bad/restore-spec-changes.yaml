# refused by: update
# field: spec
# message: cannot be changed: make a new Restore
apiVersion: moorage.io/v1beta1
kind: Restore
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  volumeRef:
    name: photos
  dryRun: true
  source:
    repository:
      url: s3://backups/moorage
      credentialsSecretRef:
        name: keys
      keySecretRef:
        name: backup-key
---
apiVersion: moorage.io/v1beta1
kind: Restore
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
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
