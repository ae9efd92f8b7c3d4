# refused by: cel
# field: spec.clusterRole
# message: must be left out with policy or permissionsBoundary
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: app
spec:
  clusterRef:
    name: main
  clusterRole: Viewer
  policy: '{}'
