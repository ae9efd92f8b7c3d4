apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: encrypted-copy
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
  encryption:
    keySecretRef:
      name: k
