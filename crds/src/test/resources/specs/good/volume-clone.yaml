apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: copy
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
    snapshot: monday
---
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: earlier
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
    at: "2026-12-24T18:00:00+01:00"
