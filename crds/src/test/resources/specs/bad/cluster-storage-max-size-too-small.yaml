# refused by: cel
# field: spec.storage.maxSize
# message: must be a quantity of at least 1Gi, such as 1Ti
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  storage:
    maxSize: 100Mi
