# refused by: cel
# field: spec.source
# message: cannot be combined with cors, lifecycle or versioning
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: uploads
spec:
  clusterRef: {name: main, namespace: storage}
  source: {kind: BucketClaim, name: other, access: ReadOnly}
  versioning: Enabled
