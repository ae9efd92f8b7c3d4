# field: /csi/storageClasses/0
# message: clusterNamespace
csi:
  storageClasses:
    - {name: moorage, cluster: main}
