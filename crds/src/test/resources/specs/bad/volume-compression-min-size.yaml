# refused by: cel
# field: spec.compressionOptions.minSize
# message: must be a quantity from 64Ki to 4Mi, such as 1Mi
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  compressionOptions: {minSize: 1Gi}
