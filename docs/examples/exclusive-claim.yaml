# An exclusive claim, and one pod without root that has it. Needs the CSI driver: see docs/tutorial/claims.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: workspace
spec:
  storageClassName: moorage-exclusive
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: builder
spec:
  # A new pod on another machine can start only after the former one has ended.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: builder}
  template:
    metadata:
      labels: {app: builder}
    spec:
      securityContext: {runAsUser: 1000}
      terminationGracePeriodSeconds: 1
      containers:
        - name: builder
          image: docker.io/library/busybox:1.37
          command: [sh, -ec, 'echo $HOSTNAME >>/work/pods; exec sleep 86400']
          volumeMounts:
            - {name: work, mountPath: /work}
      volumes:
        - name: work
          persistentVolumeClaim: {claimName: workspace}
