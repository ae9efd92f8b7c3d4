# refused by: cel
# field: spec.tiering.after
# message: is needed for minSize and prefixes
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  tiering: {coldStore: archive, prefixes: [raw/]}
