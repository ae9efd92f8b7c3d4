# field: /csi/kubeletDirectory
# message: pattern
csi:
  kubeletDirectory: var/lib/kubelet/
