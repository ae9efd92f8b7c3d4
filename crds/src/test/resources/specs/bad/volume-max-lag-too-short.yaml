# refused by: cel
# field: spec.replicateTo.maxLag
# message: must be a duration from 30s to 24h, such as 30m
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
spec:
  clusterRef:
    name: main
  replicateTo:
    site: west
    maxLag: 5s
