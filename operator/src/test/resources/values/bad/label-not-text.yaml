# field: /serviceMonitor/labels/release
# message: string
serviceMonitor:
  labels:
    release: [prometheus]
