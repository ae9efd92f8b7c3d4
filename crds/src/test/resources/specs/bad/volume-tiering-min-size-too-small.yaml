# refused by: cel
# field: spec.tiering.minSize
# message: must be a quantity of at least 64Ki
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  tiering: {coldStore: archive, after: 1h, minSize: 1Ki}
