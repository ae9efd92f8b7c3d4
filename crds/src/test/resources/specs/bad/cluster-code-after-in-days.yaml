# refused by: cel
# field: spec.rebalancing.codeAfter
# message: must be a duration from 0s to 8760h, such as 1h
apiVersion: moorage.io/v1beta1
kind: StorageCluster
metadata:
  name: main
spec:
  rebalancing:
    codeAfter: 7d
