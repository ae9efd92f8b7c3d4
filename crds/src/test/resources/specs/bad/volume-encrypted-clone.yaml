# refused by: cel
# field: spec.encryption
# message: must be omitted for a clone
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
  encryption:
    keySecretRef:
      name: k
