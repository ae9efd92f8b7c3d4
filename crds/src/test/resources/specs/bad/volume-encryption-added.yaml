# refused by: update
# field: spec.encryption
# message: can be added later only if isolation is Dedicated
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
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
  encryption:
    keySecretRef:
      name: k
