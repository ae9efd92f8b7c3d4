# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scheduledbackups.moorage.io
spec:
  group: moorage.io
  names:
    kind: ScheduledBackup
    categories:
    - moorage
    plural: scheduledbackups
    shortNames:
    - msbak
    singular: scheduledbackup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.schedule
      name: Schedule
      priority: 0
      type: string
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: Ready
      priority: 0
      type: string
    - jsonPath: .status.lastSuccessfulTime
      name: Last good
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
        description: "Creates a Backup of each of some Volumes by a schedule, and deletes old ones from the repository. After missed times, only the latest one is run."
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
              keep:
                description: "Which backups of this schedule are kept for each volume. The others are deleted from the repository once a day, except for data that kept backups share. Must keep at least one: set last, hourly, daily, weekly, monthly or yearly above 0."
                properties:
                  daily:
                    description: Number of days for which to keep the latest one. From 0 to 1000.
                    maximum: 1000
                    minimum: 0
                    type: integer
                  hourly:
                    description: Number of hours for which to keep the latest one. From 0 to 1000.
                    maximum: 1000
                    minimum: 0
                    type: integer
                  last:
                    description: Number of latest ones to keep. From 0 to 1000.
                    maximum: 1000
                    minimum: 0
                    type: integer
                  monthly:
                    description: Number of months for which to keep the latest one. From 0 to 240.
                    maximum: 240
                    minimum: 0
                    type: integer
                  weekly:
                    description: Number of weeks for which to keep the latest one. From 0 to 520.
                    maximum: 520
                    minimum: 0
                    type: integer
                  yearly:
                    description: Number of years for which to keep the latest one. From 0 to 100.
                    maximum: 100
                    minimum: 0
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: "must keep at least one: set last, hourly, daily, weekly, monthly or yearly above 0"
                  rule: (has(self.last) && self.last > 0) || (has(self.hourly) && self.hourly > 0) || (has(self.daily) && self.daily > 0) || (has(self.weekly) && self.weekly > 0) || (has(self.monthly) && self.monthly > 0) || (has(self.yearly) && self.yearly > 0)
              repository:
                description: Where to copy the volumes.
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
              schedule:
                description: "When to make backups, as a cron schedule. Must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly."
                maxLength: 128
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: "must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly"
                  rule: "self.matches(r'(?i)^(@(hourly|daily|midnight|weekly|monthly|yearly|annually)|([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)* +([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?)* +([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?(,([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?)*)$')"
              suspend:
                default: false
                description: "If true, no backups are made. Existing ones stay. Defaults to false."
                type: boolean
              timeZone:
                default: Etc/UTC
                description: "Time zone of the schedule: a name of the IANA database, such as Europe/Berlin. Defaults to Etc/UTC."
                maxLength: 64
                minLength: 1
                pattern: "^[A-Za-z0-9_+/-]+$"
                type: string
              verifyDays:
                default: 30
                description: "Number of days within which all data of the repository is read back and verified, an equal part each day. Defaults to 30. From 1 to 365."
                maximum: 365
                minimum: 1
                type: integer
              volumes:
                description: "Volumes to copy. If omitted, all in the namespace. At most 1000 items."
                items:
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
                maxItems: 1000
                type: array
            required:
            - keep
            - repository
            - schedule
            type: object
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              conditions:
                description: "Conditions of the types Ready (the latest backups of all volumes are complete; absent while a spec from Helm or Flux has no result), Progressing (backups are being made) and Degraded (a backup has failed or lacks files, or the repository has damaged data). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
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
              lastMaintenanceTime:
                description: "When old backups were last deleted, and a part of the repository was read and verified."
                format: date-time
                type: string
              lastScheduleTime:
                description: When the latest backups were due.
                format: date-time
                type: string
              lastSuccessfulTime:
                description: Scheduled time of the latest run whose backups are all complete.
                format: date-time
                type: string
              lockExtensionFailed:
                description: Whether maintenanceFailure comes from a run that only extends object locks.
                type: boolean
              maintenanceFailure:
                description: "Why the latest maintenance has failed, such as which files are damaged. Absent if it has succeeded."
                type: string
              nextScheduleTime:
                description: When the next backups are due.
                format: date-time
                type: string
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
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
