apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: forever
spec:
  clusterRef:
    name: main
  cors:
    - allowedOrigins: ["*"]
      allowedMethods: [GET]
      maxAgeSeconds: 3153600000
