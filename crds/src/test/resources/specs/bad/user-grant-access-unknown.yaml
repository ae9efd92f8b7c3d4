# refused by: schema
# field: spec.grants[0].access
# message: supported values: "Admin", "Owner", "ReadOnly", "ReadWrite"
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: main
spec:
  clusterRef:
    name: main
  grants:
  - volume: photos
    access: All
