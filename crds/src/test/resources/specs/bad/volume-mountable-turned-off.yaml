# refused by: update
# field: spec.mountable
# message: cannot be turned off
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
  mountable: true
---
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
  mountable: false
