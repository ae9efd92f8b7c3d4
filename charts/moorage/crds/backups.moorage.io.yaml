# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backups.moorage.io
spec:
  group: moorage.io
  names:
    kind: Backup
    categories:
    - moorage
    plural: backups
    shortNames:
    - mbak
    singular: backup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.source.volumeRef.name
      name: Volume
      priority: 0
      type: string
    - jsonPath: .spec.source.snapshotRef.name
      name: Snapshot
      priority: 0
      type: string
    - jsonPath: .status.size
      name: Size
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
    - jsonPath: .status.completionTime
      name: Completed
      priority: 0
      type: date
    - jsonPath: .spec.repository.url
      name: Repository
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "Copies a Volume or Snapshot to a place outside of the cluster, once. Only data that the repository lacks is copied. Deleting the Backup resource does not delete the copy."
        properties:
          spec:
            description: Desired state.
            properties:
              bytesPerSecond:
                anyOf:
                - type: integer
                - type: string
                default: 200Mi
                description: "Largest average rate at which a Backup reads its volume, in bytes per second. Defaults to 200Mi. Must be a quantity of at least 1Mi, such as 50Mi."
                x-kubernetes-int-or-string: true
                x-kubernetes-validations:
                - message: "must be a quantity of at least 1Mi, such as 50Mi"
                  rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Mi')) >= 0
              deadline:
                default: 24h
                description: "Time after which an incomplete Backup fails. The next Backup reuses the data that it has copied. Defaults to 24h. Must be a duration from 1m to 720h, such as 24h."
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: "must be a duration from 1m to 720h, such as 24h"
                  rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1m') && duration(self) <= duration('720h')"
              repository:
                description: Where to copy it. Cannot be changed.
                properties:
                  addressingStyle:
                    description: "Where S3 requests name the bucket: Path, or VirtualHost for bucket.endpoint. If omitted, Path if there is an endpoint."
                    enum:
                    - Path
                    - VirtualHost
                    type: string
                  credentialsSecretRef:
                    description: "Secret with the entries accessKeyId and secretAccessKey of the object store, and sessionToken if they are temporary; for gs:// serviceAccountKey, or those of an HMAC key; for azblob:// accountName, and accountKey or sasToken. An entry ca.crt has the CA certificates of a store whose certificate no public authority has issued. Not needed for a directory, or with workload identity."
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
                    description: "URL of the object store. If omitted, Amazon S3 is used for s3://, Google Cloud Storage for gs://, and https://ACCOUNT.blob.core.windows.net for azblob://."
                    maxLength: 512
                    minLength: 1
                    pattern: "^https?://[!-~]+$"
                    type: string
                  keySecretRef:
                    description: "Secret with the entry key: the password that encrypts the backups, a long random text. Keep a copy outside of the cluster: without it, the backups cannot be decrypted."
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
                  region:
                    description: Region of the bucket. Required by some object stores.
                    maxLength: 64
                    minLength: 1
                    type: string
                  url:
                    description: "Where the backups are: s3://bucket/prefix, gs://bucket/prefix, azblob://container/prefix, or, in a cluster of moorage up, file:///directory. The repository is created if there is none. The program restic can read it too."
                    maxLength: 1024
                    minLength: 1
                    pattern: "^((s3|gs|azblob)://[a-z0-9][a-z0-9._-]*[a-z0-9](/[!-~]*)?|file:///[!-~]+)$"
                    type: string
                required:
                - keySecretRef
                - url
                type: object
                x-kubernetes-validations:
                - message: "cannot be changed: make a new Backup"
                  rule: self == oldSelf
              source:
                description: What to copy. Cannot be changed. Must have exactly one of volumeRef and snapshotRef.
                properties:
                  snapshotRef:
                    description: Snapshot to copy.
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
                  volumeRef:
                    description: "Volume to copy, as it is when the backup starts."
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
                type: object
                x-kubernetes-validations:
                - message: must have exactly one of volumeRef and snapshotRef
                  rule: has(self.volumeRef) != has(self.snapshotRef)
                - message: "cannot be changed: make a new Backup"
                  rule: self == oldSelf
            required:
            - repository
            - source
            type: object
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              backupId:
                description: "Id of the backup in the repository, where restic calls it a snapshot. Absent until it is complete."
                type: string
              completionTime:
                description: When the backup was completed.
                format: date-time
                type: string
              conditions:
                description: "Conditions of the types Ready, Progressing (the operator is changing something) and Degraded (it works, but differs from the spec). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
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
              copiedBytes:
                description: "Bytes that were read so far, because they are in files that have changed."
                format: int64
                type: integer
              entries:
                description: "Number of files, objects, keys and directories."
                type: integer
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              size:
                anyOf:
                - type: integer
                - type: string
                description: Sum of the sizes of all entries.
                pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                x-kubernetes-int-or-string: true
              startTime:
                description: When copying started.
                format: date-time
                type: string
              unreadable:
                description: Keys of files that could not be read and are missing in the backup. The next one tries again.
                items:
                  type: string
                type: array
              version:
                description: Version of the volume in the backup.
                type: integer
            type: object
        required:
        - spec
        type: object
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
