# refused by: cel
# field: spec.replicateTo
# message: must name the other site while role is Standby
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
spec:
  clusterRef:
    name: main
  role: Standby
