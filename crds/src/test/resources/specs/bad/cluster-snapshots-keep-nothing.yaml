# refused by: cel
# field: spec.snapshots.keep
# message: must keep at least one
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  snapshots:
    schedule: "@daily"
    keep:
      daily: 0
