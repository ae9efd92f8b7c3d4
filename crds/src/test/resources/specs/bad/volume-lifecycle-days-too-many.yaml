# refused by: schema
# field: spec.lifecycle[0].expirationDays
# message: should be less than or equal to 2147483647
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
spec:
  clusterRef:
    name: main
  lifecycle:
    - id: never
      expirationDays: 3153600000
