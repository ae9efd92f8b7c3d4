# refused by: cel
# field: spec.erasureCoding
# message: must be Auto, Off in quotes, or k+m with k from 2 to 8 and m 1 or 2, such as 4+2
apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: main
spec:
  clusterRef:
    name: main
  erasureCoding: 4 + 2
