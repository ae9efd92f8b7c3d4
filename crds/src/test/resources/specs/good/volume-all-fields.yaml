apiVersion: moorage.io/v1beta1
kind: Volume
metadata:
  name: photos
spec:
  clusterRef:
    name: main
  size: 1.5Ti
  maxEntries: 1000000
  rateLimits: {requestsPerSecond: 1000000000, bytesPerSecond: 1.5Gi}
  changes: {maxCount: 500000, maxValueSize: 128Mi}
  replicas: 5
  consistency: Strong
  isolation: Dedicated
  compression: Zstd
  compressionOptions: {level: 3, minSize: 128Ki, excludedMediaTypes: [video/*]}
  deduplication: true
  erasureCoding: 4+2
  encryption:
    keySecretRef:
      name: photos-key
  tiering:
    after: 720h
    coldStore: archive
    minSize: 1Mi
    prefixes: [raw/]
    whenFreeBelowPercent: 40
    schedule: "* 1-5 * * *"
    timeZone: Europe/Berlin
  historyWindow: 24h
  snapshots:
    schedule: "*/15 8-18 * * mon-fri"
    timeZone: Europe/Berlin
    suspend: false
    keep: {last: 4, hourly: 24, daily: 7, weekly: 5, monthly: 12, yearly: 3}
  deletionPolicy: Delete
  versioning: Enabled
  objectLock:
    enabled: true
    defaultRetention: {mode: Governance, days: 30}
  lifecycle:
  - id: drafts
    enabled: false
    prefix: drafts/
    tags: {kind: draft}
    sizeGreaterThan: 0
    sizeLessThan: 1000000
    expirationDays: 30
    noncurrentDays: 7
    newerNoncurrentVersions: 2
    s3Filter: And
  - id: old
    expirationDate: "2030-12-31"
    abortUploadDays: 3
  - id: markers
    expiredObjectDeleteMarker: true
  cors:
  - id: site
    allowedMethods: [GET, PUT]
    allowedOrigins: ["https://*.example.org", "*"]
    allowedHeaders: ["x-*"]
    exposeHeaders: [ETag]
    maxAgeSeconds: 600
  policy: |
    {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/public/*"}]}
  s3:
    owner: alice
    locationConstraint: eu-central-1
    tags: {team: a}
    encryption: {algorithm: 'aws:kms', keyId: first}
    publicAccessBlock: {blockPublicPolicy: true}
    objectOwnership: BucketOwnerEnforced
