apiVersion: moorage.io/v1beta1
kind: Snapshot
metadata:
  name: before-import
spec:
  volumeRef:
    name: photos
---
apiVersion: moorage.io/v1beta1
kind: Snapshot
metadata:
  name: short
spec:
  volumeRef:
    name: photos
  expireAfter: 30m
---
apiVersion: moorage.io/v1beta1
kind: Snapshot
metadata:
  name: all-volumes
spec:
  clusterRef:
    name: main
