# refused by: cel
# field: spec.encryption
# message: must have exactly one of keySecretRef and vault
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  encryption: {}
