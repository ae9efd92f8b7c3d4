# refused by: cel
# field: spec.lifecycle[0].transitions[0]
# message: must have exactly one of days, date and noncurrentDays
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: main
spec:
  clusterRef: {name: main, namespace: storage}
  size: 1Gi
  lifecycle: [{id: old, transitions: [{storageClass: GLACIER}]}]
