# refused by: cel
# field: spec.cloneFrom.at
# message: must be a time that exists
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
spec:
  clusterRef:
    name: main
  cloneFrom:
    volume: other
    at: "2026-24-12T18:00:00Z"
