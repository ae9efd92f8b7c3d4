# refused by: cel
# field: spec
# message: must have exactly one of volumeRef and clusterRef
apiVersion: moorage.io/v1beta1
kind: Snapshot
metadata:
  name: main
spec: {}
