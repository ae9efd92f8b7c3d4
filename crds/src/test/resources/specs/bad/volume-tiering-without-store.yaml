# refused by: schema
# field: spec.tiering.coldStore
# message: Required value
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  tiering:
    after: 24h
