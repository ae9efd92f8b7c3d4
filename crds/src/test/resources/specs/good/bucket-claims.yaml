apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  bucketClaims:
  - {namespaces: [shop], maxSize: 100Gi, maxClaims: 10, allowPublicRead: true, volumeSpec: {replicas: 5}}
  - {namespaceSelector: {matchLabels: {team: web}}, maxSize: 1Gi, maxClaims: 2, inheritBuckets: true}
---
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: uploads
spec:
  clusterRef: {name: main, namespace: storage}
  size: 10Gi
  publicRead: true
  deletionPolicy: Delete
  versioning: Enabled
  lifecycle: [{id: old, noncurrentDays: 7}]
  cors: [{allowedMethods: [PUT], allowedOrigins: ["https://shop.example"]}]
---
apiVersion: moorage.io/v1beta1
kind: BucketClaim
metadata:
  name: reader
spec:
  clusterRef: {name: main, namespace: storage}
  source: {kind: PersistentVolumeClaim, name: files, access: ReadOnly, prefix: docs/}
  serviceAccounts: [{name: reader}]
