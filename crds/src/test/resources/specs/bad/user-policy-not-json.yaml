# refused by: cel
# field: spec.policy
# message: must be a JSON document
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: app
spec:
  clusterRef:
    name: main
  policy: readwrite
