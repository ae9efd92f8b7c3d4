# refused by: cel
# field: spec.snapshots.schedule
# message: must be a cron schedule of five fields
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  snapshots:
    schedule: "60 3 * * 0"
    keep:
      last: 1
