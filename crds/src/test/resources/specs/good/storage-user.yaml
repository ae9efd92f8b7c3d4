apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: nobody
spec:
  clusterRef:
    name: main
---
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: app
spec:
  clusterRef:
    name: main
  secretName: app-keys
  grants:
  - volume: photos
    prefix: public/
    access: ReadOnly
  - volume: photo-*
    access: ReadWrite
  - volume: "*"
    access: Admin
  rateLimits: {requestsPerSecond: 1, bytesPerSecond: 1Ki}
  suspended: true
  rotationGrace: 0s
  clusterRole: Viewer
  subjects:
  - kind: ServiceAccount
    name: photo-app
    namespace: photos
  - kind: User
    name: ada@example.org
  - kind: Group
    name: photographers
---
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: scanner
spec:
  clusterRef:
    name: main
  policy: |
    {"Statement": {"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::scans/*"}}
  permissionsBoundary: |
    {"Statement": {"Effect": "Allow", "Action": "s3:PutObject", "Resource": "*"}}
  expirationTime: '2030-12-31T23:00:00+01:00'
