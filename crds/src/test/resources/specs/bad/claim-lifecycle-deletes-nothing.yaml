# refused by: cel
# field: spec.lifecycle[0]
# message: must delete or move something
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: photos
spec:
  clusterRef: {name: main, namespace: storage}
  size: 1Gi
  lifecycle:
  - id: idle
    prefix: tmp/
