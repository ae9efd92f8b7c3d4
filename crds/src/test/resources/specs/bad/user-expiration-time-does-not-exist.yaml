# refused by: cel
# field: spec.expirationTime
# message: must be a time that exists
apiVersion: moorage.io/v1beta1
kind: StorageUser
metadata:
  name: app
spec:
  clusterRef:
    name: main
  expirationTime: '2030-02-30T00:00:00Z'
