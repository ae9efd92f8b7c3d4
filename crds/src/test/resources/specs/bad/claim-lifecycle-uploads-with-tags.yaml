# refused by: cel
# field: spec.lifecycle[0].abortUploadDays
# message: cannot be combined with tags
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: photos
spec:
  clusterRef: {name: main, namespace: storage}
  size: 1Gi
  lifecycle:
  - id: uploads
    abortUploadDays: 3
    tags: {kind: draft}
