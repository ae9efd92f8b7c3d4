# refused by: cel
# field: spec.cloneFrom
# message: must not have both snapshot and at
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: copy
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: photos
    snapshot: monday
    at: "2026-12-24T18:00:00Z"
