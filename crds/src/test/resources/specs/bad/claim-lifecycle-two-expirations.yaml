# refused by: cel
# field: spec.lifecycle[0]
# message: must have at most one of
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: photos
spec:
  clusterRef: {name: main, namespace: storage}
  size: 1Gi
  lifecycle:
  - id: twice
    expirationDays: 3
    expirationDate: "2030-12-31"
