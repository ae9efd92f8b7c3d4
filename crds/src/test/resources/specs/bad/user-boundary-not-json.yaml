# refused by: cel
# field: spec.permissionsBoundary
# message: must be a JSON document
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: app
spec:
  clusterRef:
    name: main
  permissionsBoundary: readonly
