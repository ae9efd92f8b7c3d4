# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: imports.moorage.io
spec:
  group: moorage.io
  names:
    kind: Import
    categories:
    - moorage
    plural: imports
    shortNames:
    - mimp
    singular: import
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.source.endpoint
      name: Source
      priority: 0
      type: string
    - jsonPath: .spec.stage
      name: Stage
      priority: 0
      type: string
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: Ready
      priority: 0
      type: string
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: Reason
      priority: 0
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "Copies the buckets of another S3 store with their versions and settings, and the users of a MinIO. It never writes to that store. It creates Volumes and StorageUsers, so only administrators should be allowed to create it. Deleting it stops it, and a new Import of the same name continues."
        properties:
          spec:
            description: Desired state.
            properties:
              allowMassDeletion:
                default: false
                description: "Whether the import follows a bucket that has lost nine tenths of its objects since they were copied. Otherwise it deletes none of them, and waits. Defaults to false."
                type: boolean
              buckets:
                description: "Names of the buckets to copy. If omitted, all that the credentials can list. At most 1000 items."
                items:
                  maxLength: 255
                  minLength: 1
                  type: string
                maxItems: 1000
                type: array
              clusterRef:
                description: StorageCluster that gets the buckets and users. Cannot be changed.
                properties:
                  name:
                    description: Name of the resource. It is in the same namespace.
                    maxLength: 253
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: "cannot be changed: make an Import for the other cluster"
                  rule: self == oldSelf
              rename:
                description: "Other names for buckets, or for the beginning of some keys. At most 1000 items."
                items:
                  properties:
                    from:
                      description: BUCKET or BUCKET/PREFIX in the source.
                      maxLength: 1024
                      minLength: 1
                      type: string
                    to:
                      description: "Name of the Volume, or BUCKET/PREFIX with the same bucket and the prefix that the keys get instead."
                      maxLength: 1024
                      minLength: 1
                      type: string
                  required:
                  - from
                  - to
                  type: object
                  x-kubernetes-validations:
                  - message: "from and to must both be BUCKET, or both BUCKET/PREFIX"
                    rule: self.from.contains('/') == self.to.contains('/')
                maxItems: 1000
                type: array
              skip:
                description: "Ids of the obstacles that you accept, as status.obstacles lists them. A final * stands for any text. bucket:NAME and user:KEY also leave out a bucket or a key that could be imported. At most 1000 items."
                items:
                  maxLength: 2048
                  pattern: ^(bucket|volume|setting|object|etag|unreadable|user|rights|space):.+$
                  type: string
                maxItems: 1000
                type: array
              source:
                description: The store to read.
                properties:
                  credentialsSecretRef:
                    description: "Secret with the entries accessKeyId and secretAccessKey, and sessionToken if they are temporary. An entry ca.crt has the CA certificates of the store. The users of a MinIO need the key of its administrator."
                    properties:
                      name:
                        description: Name of the resource. It is in the same namespace.
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                        type: string
                    required:
                    - name
                    type: object
                  endpoint:
                    description: "URL of the store, without a bucket, such as https://minio.example.org:9000. Cannot be changed."
                    maxLength: 512
                    minLength: 1
                    pattern: "^https?://[^/?#@ ]+(/[^?# ]*)?$"
                    type: string
                    x-kubernetes-validations:
                    - message: "cannot be changed: make an Import for the other store"
                      rule: self == oldSelf
                required:
                - credentialsSecretRef
                - endpoint
                type: object
              stage:
                default: Copy
                description: "How far the import may go. Plan: it only reports what it would copy. Copy: it copies, and follows the changes of the source, while the volumes are read-only. Finish: it compares everything, and then opens the volumes and turns on their rules and the users. Stop all applications that write to the source before you set Finish. Defaults to Copy."
                enum:
                - Copy
                - Finish
                - Plan
                type: string
            required:
            - clusterRef
            - source
            type: object
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              completionTime:
                description: When the import ended. It does not run again.
                format: date-time
                type: string
              conditions:
                description: "Conditions of the types Ready (it has reached spec.stage) and Progressing (it is working towards that). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
                items:
                  properties:
                    lastTransitionTime:
                      description: When the status of the condition last changed.
                      format: date-time
                      type: string
                    message:
                      description: "Why the condition has its status: a sentence, for people."
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: metadata.generation of the spec to which the condition refers.
                      type: integer
                    reason:
                      description: "Why the condition has its status: one word, for programs."
                      pattern: "^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$"
                      type: string
                    status:
                      description: "True, False or Unknown."
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: "Ready, Progressing or Degraded."
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              contents:
                description: "What the source has, as of the plan or the last pass."
                properties:
                  buckets:
                    description: Number of buckets.
                    type: integer
                  bytes:
                    description: Sum of the sizes of all versions.
                    type: integer
                  expiringBytes:
                    description: Sum of the sizes of these versions.
                    format: int64
                    type: integer
                  expiringVersions:
                    description: Number of versions that the lifecycle rules expire as soon as the import is finished.
                    type: integer
                  objects:
                    description: Number of current objects.
                    type: integer
                  users:
                    description: Number of access keys.
                    type: integer
                  versions:
                    description: Number of all versions and delete markers.
                    type: integer
                type: object
              notes:
                description: Up to 100 sentences about what behaves differently after the import.
                items:
                  type: string
                type: array
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              obstacleCount:
                description: Number of all these obstacles.
                type: integer
              obstacles:
                description: "The first 100 obstacles for which the import waits, and none that is skipped."
                items:
                  properties:
                    id:
                      description: "Name for spec.skip, such as bucket:system or object:share/.snapshot/a."
                      type: string
                    reason:
                      description: "Why it cannot be carried over, and what skipping it means."
                      type: string
                  type: object
                type: array
              skipped:
                description: The first 100 obstacles that spec.skip accepts.
                items:
                  properties:
                    id:
                      description: "Name for spec.skip, such as bucket:system or object:share/.snapshot/a."
                      type: string
                    reason:
                      description: "Why it cannot be carried over, and what skipping it means."
                      type: string
                  type: object
                type: array
              skippedCount:
                description: Number of all skipped obstacles.
                type: integer
              verificationTime:
                description: When the last pass found the volumes equal to the buckets. No object changes afterwards.
                format: date-time
                type: string
              volumes:
                description: Names of the first 1000 Volumes that the import fills.
                items:
                  required:
                  - name
                  type: string
                type: array
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 63 characters
          rule: size(self.metadata.name) <= 63
    served: true
    storage: true
    subresources:
      status: {}
  - name: v1alpha1
    schema:
      openAPIV3Schema:
        type: object
        x-kubernetes-preserve-unknown-fields: true
    served: false
    storage: false
