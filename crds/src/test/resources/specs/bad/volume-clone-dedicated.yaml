# refused by: cel
# field: spec.isolation
# message: must be Shared for a clone
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: copy
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
  isolation: Dedicated
