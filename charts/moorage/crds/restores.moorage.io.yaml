# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: restores.moorage.io
spec:
  group: moorage.io
  names:
    kind: Restore
    categories:
    - moorage
    plural: restores
    shortNames:
    - mres
    singular: restore
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.volumeRef.name
      name: Volume
      priority: 0
      type: string
    - jsonPath: .status.backupTime
      name: Backup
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
    - jsonPath: .status.undoSnapshot
      name: Undo
      priority: 0
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "Writes the files of a backup that differ into an existing Volume, once. Each file is replaced atomically; the restore as a whole is not atomic. The former state stays as the snapshot before-NAME. Deleting the Restore stops it, and undoes nothing."
        properties:
          spec:
            description: Desired state.
            properties:
              deadline:
                default: 24h
                description: "Time after which an incomplete Restore is given up. Defaults to 24h. Must be a duration from 1m to 720h, such as 24h."
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: "must be a duration from 1m to 720h, such as 24h"
                  rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1m') && duration(self) <= duration('720h')"
              delete:
                default: false
                description: "Whether to delete the files below source.prefix that the backup does not have. They are deleted last, and only if the backup has no damage and lacks no files. Defaults to false."
                type: boolean
              dryRun:
                default: false
                description: "If true, the status lists what would change, and the volume stays as it is. Defaults to false."
                type: boolean
              source:
                description: "Which backup to restore, and which part of it."
                properties:
                  at:
                    description: "Time of the wanted state in RFC 3339, such as 2026-12-24T18:00:00Z. The latest backup that is not newer is restored. If omitted, the latest. Must be a time that exists, with at most 9 decimals."
                    maxLength: 40
                    minLength: 1
                    pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?(Z|[+-][0-9]{2}:[0-9]{2})$"
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a time that exists, with at most 9 decimals"
                      rule: "self.matches(r'^([0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)|([0-9]{2}(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29)T((([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]|23:59:60)([.][0-9]{1,9})?|24:00:00([.]0{1,9})?)(Z|[+-]((0[0-9]|1[0-7]):[0-5][0-9]|18:00))$')"
                  prefix:
                    description: "Restores only a part of the volume. As in a grant, docs covers the key docs and all keys below docs/, and docs* covers all keys that begin with docs. If omitted, all keys."
                    maxLength: 1024
                    type: string
                  repository:
                    description: Where the backup is.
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
                  volume:
                    description: "Name of the volume that was saved. If omitted, the name of the Volume that is restored."
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - repository
                type: object
              volumeRef:
                description: "Volume to write to. It must exist already, and must not be a standby."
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
            required:
            - source
            - volumeRef
            type: object
            x-kubernetes-validations:
            - message: "cannot be changed: make a new Restore"
              rule: self == oldSelf
          status:
            default:
              observedGeneration: -1
              startTime: 9999-01-01T00:00:00Z
            description: "Observed state, written by the operator."
            properties:
              added:
                description: Keys that the volume lacked.
                properties:
                  count:
                    description: Number of keys.
                    type: integer
                  keys:
                    description: Up to 1000 of the keys; fewer if they are long.
                    items:
                      type: string
                    type: array
                type: object
              backupId:
                description: Id of the backup that was chosen.
                type: string
              backupTime:
                description: Time of the state in that backup.
                format: date-time
                type: string
              completionTime:
                description: "When the restore ended, with or without success. It does not run again."
                format: date-time
                type: string
              conditions:
                description: "Conditions of the types Ready (it ended without errors) and Progressing (it has not ended). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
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
              deleted:
                description: "Keys that the backup does not have, if spec.delete is true."
                properties:
                  count:
                    description: Number of keys.
                    type: integer
                  keys:
                    description: Up to 1000 of the keys; fewer if they are long.
                    items:
                      type: string
                    type: array
                type: object
              failed:
                description: "Keys that are damaged in the backup, or protected by an object lock. A damaged directory is shown as DIRECTORY/*."
                properties:
                  count:
                    description: Number of keys.
                    type: integer
                  keys:
                    description: Up to 1000 of the keys; fewer if they are long.
                    items:
                      type: string
                    type: array
                type: object
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              overwritten:
                description: Keys whose content or properties differed from the backup.
                properties:
                  count:
                    description: Number of keys.
                    type: integer
                  keys:
                    description: Up to 1000 of the keys; fewer if they are long.
                    items:
                      type: string
                    type: array
                type: object
              skipped:
                description: "Keys that were left alone, because they have a lease or a client changed them during the restore."
                properties:
                  count:
                    description: Number of keys.
                    type: integer
                  keys:
                    description: Up to 1000 of the keys; fewer if they are long.
                    items:
                      type: string
                    type: array
                type: object
              startTime:
                description: When the restore started.
                format: date-time
                type: string
              unchanged:
                description: Number of keys that were equal to the backup already.
                type: integer
              undoSnapshot:
                description: Name of the snapshot that is created before the first write. It stays until you delete it. Absent in a dry run.
                type: string
              volumeUid:
                description: UID of the Volume. A later Volume of the same name is not written to.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 56 characters
          rule: size(self.metadata.name) <= 56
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
