# refused by: cel
# field: spec.lifecycle[0].expirationDate
# message: must be a date
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: photos
spec:
  clusterRef: {name: main, namespace: storage}
  size: 1Gi
  lifecycle:
  - id: late
    expirationDate: 31.12.2030
