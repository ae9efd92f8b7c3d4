# refused by: update
# field: spec
# message: cannot change between volumeRef and clusterRef: make a new Snapshot
apiVersion: moorage.io/v1beta1
kind: Snapshot
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  volumeRef:
    name: a
---
apiVersion: moorage.io/v1beta1
kind: Snapshot
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: b
