# refused by: update
# field: spec.grants
# message: must keep a grant, because a user without one may do all that its policy allows: suspend the user, or grant it Admin for *
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
  policy: '{"Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}'
  grants:
    - volume: photos
      access: ReadOnly
---
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: changed
  annotations:
    moorage.io/pause: "true"
spec:
  clusterRef:
    name: main
  policy: '{"Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}'
