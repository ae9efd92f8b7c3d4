# refused by: cel
# field: spec.lifecycle[0]
# message: must delete or move something
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
spec:
  clusterRef:
    name: main
  lifecycle:
  - id: idle
    prefix: tmp/
