# refused by: cel
# field: spec.tiering.schedule
# message: must be
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  tiering: {coldStore: archive, schedule: nightly}
