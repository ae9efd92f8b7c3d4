# refused by: cel
# field: spec.tiering.after
# message: must be a duration from 1m to 87600h, such as 720h
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  tiering:
    after: 1s
    coldStore: archive
