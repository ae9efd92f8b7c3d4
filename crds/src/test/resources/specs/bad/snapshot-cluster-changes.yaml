# refused by: update
# field: spec.clusterRef
# message: cannot be changed: make a new Snapshot
apiVersion: moorage.io/v1beta1
kind: Snapshot
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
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
