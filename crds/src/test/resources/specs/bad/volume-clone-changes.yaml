# refused by: update
# field: spec.cloneFrom
# message: cannot be changed: make a new Volume for another clone
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
---
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: other
