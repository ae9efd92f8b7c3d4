# A claim, and two pods without root that share it. Needs the CSI driver: see docs/tutorial/claims.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: uploads
spec:
  storageClassName: moorage
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      securityContext: {runAsUser: 1000}
      terminationGracePeriodSeconds: 1
      containers:
        - name: shop
          image: docker.io/library/busybox:1.37
          # Opens a file once, and writes the time to it every second. An I/O error would end the container.
          command: [sh, -ec, 'while true; do date; sync /uploads/$HOSTNAME.log; sleep 1; done >>/uploads/$HOSTNAME.log']
          volumeMounts:
            - {name: uploads, mountPath: /uploads}
      volumes:
        - name: uploads
          persistentVolumeClaim: {claimName: uploads}
