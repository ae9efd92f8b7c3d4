# refused by: cel
# field: spec.lifecycle[0].transitions[0].newerNoncurrentVersions
# message: needs noncurrentDays
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: photos
spec:
  clusterRef: {name: main, namespace: storage}
  size: 1Gi
  lifecycle:
  - id: few
    transitions:
    - {days: 3, storageClass: GLACIER, newerNoncurrentVersions: 2}
