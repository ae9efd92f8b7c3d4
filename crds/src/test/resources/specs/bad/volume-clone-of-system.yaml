# refused by: cel
# field: spec.cloneFrom.volume
# message: must not be system
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: copy
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: system
