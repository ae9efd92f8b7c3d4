# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumes.moorage.io
spec:
  group: moorage.io
  names:
    kind: Volume
    categories:
    - moorage
    plural: volumes
    shortNames:
    - mvol
    singular: volume
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      priority: 0
      type: string
    - jsonPath: .spec.size
      name: Size
      priority: 0
      type: string
    - jsonPath: .status.used
      name: Used
      priority: 0
      type: string
    - jsonPath: .spec.replicas
      name: Replicas
      priority: 0
      type: integer
    - jsonPath: .status.readyReplicas
      name: Up
      priority: 0
      type: integer
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: Ready
      priority: 0
      type: string
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: Reason
      priority: 0
      type: string
    - jsonPath: .status.leader
      name: Leader
      priority: 1
      type: string
    - jsonPath: .status.group
      name: Group
      priority: 1
      type: string
    - jsonPath: .spec.consistency
      name: Consistency
      priority: 1
      type: string
    - jsonPath: .spec.versioning
      name: Versioning
      priority: 1
      type: string
    - jsonPath: .status.replication.role
      name: Role
      priority: 1
      type: string
    - jsonPath: .status.replication.lagSeconds
      name: Lag
      priority: 1
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "A namespace of files, S3 objects and keys, replicated on storage nodes of a StorageCluster. S3 shows it as a bucket. It works only in the namespace of its StorageCluster; in other namespaces, use a BucketClaim."
        properties:
          spec:
            description: Desired state.
            properties:
              changes:
                description: How much of the change feed is kept for clients that watch the volume.
                properties:
                  maxCount:
                    description: "Maximal number of changes; the oldest ones are dropped. 0 disables the change feed. If omitted, 100000. From 0 to 100000000."
                    maximum: 100000000
                    minimum: 0
                    type: integer
                  maxValueSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: "Maximal size of the overwritten and deleted values that the change feed keeps. Above it, the oldest changes lose their values. If omitted, 64Mi. Must be a quantity of at least 1Ki, such as 64Mi."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "must be a quantity of at least 1Ki, such as 64Mi"
                      rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Ki')) >= 0
                type: object
              cloneFrom:
                description: "State of another volume with which this one begins. Both share the bytes of files above 64 KiB, and are independent otherwise. The clone serves requests at once, while its records are copied. Its policy gets each Deny of the source. If the cluster has other data of this name, nothing is cloned, and the Volume is not Ready. Can be removed but not changed. Must not have both snapshot and at. Cannot be combined with restoreFrom: remove one of them."
                properties:
                  at:
                    description: "Time within the history window of that volume in RFC 3339, such as 2026-12-24T18:00:00Z. Must be a time that exists, with at most 9 decimals."
                    maxLength: 40
                    minLength: 1
                    pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?(Z|[+-][0-9]{2}:[0-9]{2})$"
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a time that exists, with at most 9 decimals"
                      rule: "self.matches(r'^([0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)|([0-9]{2}(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29)T((([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]|23:59:60)([.][0-9]{1,9})?|24:00:00([.]0{1,9})?)(Z|[+-]((0[0-9]|1[0-7]):[0-5][0-9]|18:00))$')"
                  snapshot:
                    description: "Name of a snapshot of that volume, with or without a Snapshot resource. If snapshot and at are omitted, the present state is cloned."
                    maxLength: 253
                    minLength: 1
                    type: string
                  volume:
                    description: "Name of a volume of the same StorageCluster. Must not be system, which is the cluster's own volume."
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: "must not be system, which is the cluster's own volume"
                      rule: self != 'system'
                required:
                - volume
                type: object
                x-kubernetes-validations:
                - message: must not have both snapshot and at
                  rule: '!has(self.snapshot) || !has(self.at)'
                - message: "cannot be changed: make a new Volume for another clone"
                  rule: self == oldSelf
              clusterRef:
                description: StorageCluster that stores the volume. Cannot be changed.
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
                - message: "cannot be changed: make a Volume in the other cluster and copy the data"
                  rule: self == oldSelf
              compression:
                default: Lz4
                description: "Compression of files above 64 KiB. Data that does not shrink is stored as it is. After a change, existing data is rewritten at the pace of spec.rebalancing of the StorageCluster. Smaller files and keys are always compressed. Defaults to Lz4."
                enum:
                - Lz4
                - None
                - Zstd
                type: string
              compressionOptions:
                description: "Level of the compression, and files that it leaves out."
                properties:
                  excludedMediaTypes:
                    description: "New files of these media types are not compressed, such as application/zip or video/*. At most 32 items."
                    items:
                      type: string
                    maxItems: 32
                    type: array
                  level:
                    description: "Level of Zstd. Higher levels save more space, and make writes much slower. If omitted, 1. From 1 to 19."
                    maximum: 19
                    minimum: 1
                    type: integer
                  minSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: "Files that are smaller are not compressed. Must be a quantity from 64Ki to 4Mi, such as 1Mi."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "must be a quantity from 64Ki to 4Mi, such as 1Mi"
                      rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('64Ki')) >= 0 && quantity(string(self)).compareTo(quantity('4Mi')) <= 0
                type: object
              consistency:
                default: Quorum
                description: "Consistency of requests that do not choose another one. Writes always wait for a majority. Quorum: reads are linearizable, and the leader answers them at once while its lease lasts. Strong: reads are linearizable without relying on a clock, because the leader asks a majority each time. Eventual: any replica answers, and may be behind. Defaults to Quorum."
                enum:
                - Eventual
                - Quorum
                - Strong
                type: string
              cors:
                description: "Which web sites may access the volume over S3 from their scripts (CORS). The first rule that matches applies. If omitted, none. At most 100 items."
                items:
                  properties:
                    allowedHeaders:
                      description: Request headers that the rule allows. Each may contain one *. At most 100 items.
                      items:
                        maxLength: 1024
                        pattern: "^[^*]*[*]?[^*]*$"
                        type: string
                      maxItems: 100
                      type: array
                    allowedMethods:
                      description: Methods that the rule allows. At most 5 items.
                      items:
                        enum:
                        - DELETE
                        - GET
                        - HEAD
                        - POST
                        - PUT
                        type: string
                      maxItems: 5
                      minItems: 1
                      type: array
                    allowedOrigins:
                      description: "Origins that the rule allows, such as https://*.example.org. Each may contain one *. At most 100 items."
                      items:
                        maxLength: 1024
                        pattern: "^[^*]*[*]?[^*]*$"
                        type: string
                      maxItems: 100
                      minItems: 1
                      type: array
                    exposeHeaders:
                      description: Response headers that scripts may read. At most 100 items.
                      items:
                        maxLength: 1024
                        pattern: "^[^*]*$"
                        type: string
                      maxItems: 100
                      type: array
                    id:
                      description: Name of the rule.
                      maxLength: 255
                      type: string
                    maxAgeSeconds:
                      description: How long browsers may cache the answer to a preflight request. At least 0.
                      minimum: 0
                      type: integer
                  required:
                  - allowedMethods
                  - allowedOrigins
                  type: object
                maxItems: 100
                type: array
              deduplication:
                default: false
                description: "Whether equal pieces of data are stored only once. When it is turned on, existing files above 64 KiB are rewritten. Defaults to false."
                type: boolean
              deletionPolicy:
                default: Retain
                description: "What happens to the data when the Volume is deleted. Retain: the data stays in the cluster, and a new Volume of the same name adopts it. Delete: the storage nodes delete the data after spec.keepDeletedFor of the StorageCluster; until then a new Volume of the same name adopts it, too. A Volume does not inherit Delete. An empty volume is deleted at once. Defaults to Retain."
                enum:
                - Delete
                - Retain
                type: string
              encryption:
                description: "Encrypts contents, names and metadata on the disks (AES-256-GCM). The volume gets a Raft group of its own, and its clones share its key. Can be added while the volume is in use. A volume that leaves a shared group for it gets its own copy of the data that it shares with a source or with clones. A clone of an encrypted volume keeps the key of its source while that Volume exists. Removing it decrypts the volume and its clones. Must have exactly one of keySecretRef and vault."
                properties:
                  keyGeneration:
                    description: "Raising this number replaces the data key, and rewrites all data. Lowering it has no effect. If omitted, 1. From 1 to 1000000."
                    maximum: 1000000
                    minimum: 1
                    type: integer
                  keySecretRef:
                    description: Secret whose entry masterKey holds 32 random bytes. They wrap the volume's data key. Without this key the data is lost. An entry previousMasterKey is tried too.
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
                  vault:
                    description: Key of HashiCorp Vault's transit engine that wraps the volume's data key. Without this key the data is lost. Must have exactly one of tokenSecretRef and kubernetesAuth.
                    properties:
                      address:
                        description: "URL of Vault, such as https://vault.example.org:8200. It must be in spec.vaultAddresses of the StorageCluster."
                        maxLength: 512
                        minLength: 1
                        pattern: "^https://[-A-Za-z0-9.]+(:[0-9]+)?$"
                        type: string
                      caSecretRef:
                        description: "Secret whose entry ca.crt has the CA certificates of Vault. If omitted, public authorities are trusted."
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
                      key:
                        description: "Name of the key. The operator needs the capability update for encrypt, decrypt and rewrap with it."
                        maxLength: 256
                        minLength: 1
                        pattern: "^[A-Za-z0-9_][-A-Za-z0-9_.]*$"
                        type: string
                      kubernetesAuth:
                        description: Signs in with Vault's Kubernetes auth method.
                        properties:
                          mount:
                            default: kubernetes
                            description: Path at which the auth method is mounted. Defaults to kubernetes.
                            maxLength: 256
                            minLength: 1
                            pattern: "^[-A-Za-z0-9_]+(/[-A-Za-z0-9_]+)*$"
                            type: string
                          role:
                            description: "Role in Vault. Its audience must be moorage: followed by the address."
                            maxLength: 256
                            minLength: 1
                            type: string
                          serviceAccountRef:
                            description: ServiceAccount that the role is bound to. A Role must allow the operator to create tokens for it.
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
                        - role
                        - serviceAccountRef
                        type: object
                      mount:
                        default: transit
                        description: Path at which the transit engine is mounted. Defaults to transit.
                        maxLength: 256
                        minLength: 1
                        pattern: "^[-A-Za-z0-9_]+(/[-A-Za-z0-9_]+)*$"
                        type: string
                      namespace:
                        description: "Namespace of Vault Enterprise or HCP Vault that has the transit engine and the auth method, such as admin. If omitted, the root namespace."
                        maxLength: 256
                        minLength: 1
                        pattern: "^[-A-Za-z0-9_][-A-Za-z0-9_.]*(/[-A-Za-z0-9_][-A-Za-z0-9_.]*)*/?$"
                        type: string
                      tokenSecretRef:
                        description: Secret whose entry vaultToken is a token of Vault. The operator renews it if it is renewable.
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
                    - address
                    - key
                    type: object
                    x-kubernetes-validations:
                    - message: must have exactly one of tokenSecretRef and kubernetesAuth
                      rule: has(self.tokenSecretRef) != has(self.kubernetesAuth)
                type: object
                x-kubernetes-validations:
                - message: must have exactly one of keySecretRef and vault
                  rule: has(self.keySecretRef) != has(self.vault)
              erasureCoding:
                description: "Replaces the copies of older data by shards, each on another storage node. k+m, such as 4+2, takes (k+m)/k times the size, needs k+m nodes, and survives m lost disks. Auto chooses 2+2, 3+2 or 4+2 by the nodes and zones. Names, and data below 256 KiB, keep their copies. Can change while the volume is in use; Off restores the copies. If omitted, Off. Must be Auto, Off in quotes, or k+m with k from 2 to 8 and m 1 or 2, such as 4+2."
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - message: "must be Auto, Off in quotes, or k+m with k from 2 to 8 and m 1 or 2, such as 4+2"
                  rule: "self.matches(r'^(Auto|Off|[2-8][+][12])$')"
              historyWindow:
                description: "How long every earlier state of the volume can be read and restored. Replaced and deleted data keeps its space for that long, and does not count towards size. The data of a deleted Volume also stays at least that long. If omitted, the volume keeps the window that it has; a new volume has none. 0s closes the window and discards its history. Must be a duration from 0s to 8760h, such as 24h."
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: "must be a duration from 0s to 8760h, such as 24h"
                  rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('0s') && duration(self) <= duration('8760h')"
              isolation:
                default: Shared
                description: "Shared: the volume shares a Raft group with others, which costs almost nothing. Dedicated: it has a Raft group of its own, so that the load of others does not slow it down. Cannot be changed. Defaults to Shared. Must be Shared for a clone, which is in the Raft group of its source."
                enum:
                - Dedicated
                - Shared
                type: string
                x-kubernetes-validations:
                - message: "cannot be changed: make a new Volume with the other isolation and copy the data"
                  rule: self == oldSelf
              lifecycle:
                description: "Deletes objects, versions and incomplete uploads by their age. At most 1000 items."
                items:
                  properties:
                    abortUploadDays:
                      description: "Aborts multipart uploads that are incomplete after this many days. Without such a rule, 30 days. At least 1. Cannot be combined with tags, sizeGreaterThan or sizeLessThan, which uploads do not have."
                      maximum: 2147483647
                      minimum: 1
                      type: integer
                    enabled:
                      default: true
                      description: Whether the rule is applied. Defaults to true.
                      type: boolean
                    expirationDate:
                      description: "Deletes current objects from this date on (UTC). Must be a date, such as 2030-12-31."
                      maxLength: 10
                      type: string
                      x-kubernetes-validations:
                      - message: "must be a date, such as 2030-12-31"
                        rule: "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}$') && timestamp(self + 'T00:00:00Z').getFullYear() >= 1970"
                    expirationDays:
                      description: Deletes current objects that are this many days old. At least 1.
                      maximum: 2147483647
                      minimum: 1
                      type: integer
                    expiredObjectDeleteMarker:
                      default: false
                      description: "Removes delete markers that are the only version of their key. Defaults to false. Cannot be combined with tags, which delete markers do not have."
                      type: boolean
                    id:
                      description: "Name of the rule, unique in the volume."
                      maxLength: 255
                      minLength: 1
                      type: string
                    newerNoncurrentVersions:
                      description: "Number of the newest noncurrent versions of each key that are spared. Without noncurrentDays, the others are deleted whatever their age. From 1 to 100."
                      maximum: 100
                      minimum: 1
                      type: integer
                    noncurrentDays:
                      description: Deletes versions this many days after they were replaced or deleted. At least 1.
                      maximum: 2147483647
                      minimum: 1
                      type: integer
                    prefix:
                      description: "Selects keys that begin with this prefix. If omitted, all keys."
                      maxLength: 1024
                      type: string
                    s3Filter:
                      description: "XML element in which S3 returns the conditions of the rule, if it is not the usual one. Some clients compare the answer with what they sent."
                      enum:
                      - And
                      - Prefix
                      type: string
                    sizeGreaterThan:
                      description: Selects objects of more than this many bytes. At least 0.
                      minimum: 0
                      type: integer
                    sizeLessThan:
                      description: Selects objects of less than this many bytes. At least 1.
                      minimum: 1
                      type: integer
                    tags:
                      additionalProperties:
                        type: string
                      description: Selects objects that have all of these tags.
                      type: object
                    transitionMinimumSize:
                      description: "Exempts objects below 128 KiB from transitions, unless the rule selects by size. all_storage_classes_128K: from all. varies_by_storage_class: except from those to GLACIER and DEEP_ARCHIVE. If omitted, size does not matter."
                      pattern: ^(all_storage_classes_128K|varies_by_storage_class)$
                      type: string
                    transitions:
                      description: "Changes the storage class of objects by their age. With spec.tiering, that moves them to the cold store. At most 10 items."
                      items:
                        properties:
                          date:
                            description: "Applies to current objects from this date on (UTC), such as 2030-12-31."
                            pattern: "^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$"
                            type: string
                          days:
                            description: Applies to current objects that are this many days old. At least 0.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          newerNoncurrentVersions:
                            description: Number of the newest noncurrent versions of each key that noncurrentDays spares. From 1 to 100. Needs noncurrentDays.
                            maximum: 100
                            minimum: 1
                            type: integer
                          noncurrentDays:
                            description: Applies to versions this many days after they were replaced or deleted. At least 0.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          storageClass:
                            description: The new storage class.
                            pattern: ^(STANDARD_IA|ONEZONE_IA|GLACIER_IR|GLACIER|DEEP_ARCHIVE)$
                            type: string
                        required:
                        - storageClass
                        type: object
                        x-kubernetes-validations:
                        - message: "must have exactly one of days, date and noncurrentDays"
                          rule: "(has(self.days) ? 1 : 0) + (has(self.date) ? 1 : 0) + (has(self.noncurrentDays) ? 1 : 0) == 1"
                        - fieldPath: .newerNoncurrentVersions
                          message: needs noncurrentDays
                          rule: '!has(self.newerNoncurrentVersions) || has(self.noncurrentDays)'
                      maxItems: 10
                      type: array
                  required:
                  - id
                  type: object
                  x-kubernetes-validations:
                  - message: "must delete or move something: set expirationDays, expirationDate, expiredObjectDeleteMarker, noncurrentDays, newerNoncurrentVersions, abortUploadDays or transitions"
                    rule: has(self.expirationDays) || has(self.expirationDate) || self.expiredObjectDeleteMarker || has(self.noncurrentDays) || has(self.newerNoncurrentVersions) || has(self.abortUploadDays) || has(self.transitions)
                  - message: "must have at most one of expirationDays, expirationDate and expiredObjectDeleteMarker"
                    rule: "(has(self.expirationDays) ? 1 : 0) + (has(self.expirationDate) ? 1 : 0) + (self.expiredObjectDeleteMarker ? 1 : 0) <= 1"
                  - fieldPath: .abortUploadDays
                    message: "cannot be combined with tags, sizeGreaterThan or sizeLessThan, which uploads do not have"
                    rule: '!has(self.abortUploadDays) || !(has(self.tags) || has(self.sizeGreaterThan) || has(self.sizeLessThan))'
                  - fieldPath: .expiredObjectDeleteMarker
                    message: "cannot be combined with tags, which delete markers do not have"
                    rule: '!self.expiredObjectDeleteMarker || !has(self.tags)'
                maxItems: 1000
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              maxEntries:
                description: "Quota for the number of files, objects, keys, directories, kept versions and delete markers; and apart from them, of unfinished uploads. Writes above it fail with status 507. If omitted, there is no limit. At least 1."
                minimum: 1
                type: integer
              mountable:
                description: "Whether the volume can be mounted. Its keys then form a tree: directories have entries, and a name is either a file or a directory. Can be turned on while the volume is in use, but not off again. If omitted, false."
                type: boolean
              objectLock:
                description: "Protects versions from being deleted or replaced before a date (S3 Object Lock). If omitted, versions cannot be locked."
                properties:
                  defaultRetention:
                    description: "Locks each new version of a file whose request does not choose another retention, for every API and mount. If omitted, only requests lock versions. Must have either days or years. Needs enabled: true."
                    properties:
                      days:
                        description: Length of the lock in days. From 1 to 36500.
                        maximum: 36500
                        minimum: 1
                        type: integer
                      mode:
                        description: "Governance: users with a special permission can shorten or remove the lock. Compliance: no user can."
                        enum:
                        - Compliance
                        - Governance
                        type: string
                      years:
                        description: Length of the lock in years of 365 days. From 1 to 100.
                        maximum: 100
                        minimum: 1
                        type: integer
                    required:
                    - mode
                    type: object
                    x-kubernetes-validations:
                    - message: must have either days or years
                      rule: has(self.days) != has(self.years)
                  enabled:
                    default: false
                    description: Whether versions can be locked. Needs versioning Enabled. Cannot be disabled again. Defaults to false.
                    type: boolean
                type: object
                x-kubernetes-validations:
                - fieldPath: .defaultRetention
                  message: "needs enabled: true"
                  rule: self.enabled || !has(self.defaultRetention)
              policy:
                description: "Bucket policy of S3: a JSON document that allows or denies actions to users, for every API. It takes precedence over the grants of StorageUsers. While it is not valid, it denies everything. Must be a JSON document that begins with {."
                maxLength: 20480
                type: string
                x-kubernetes-validations:
                - message: "must be a JSON document that begins with {"
                  rule: "self.startsWith('{')"
              promotion:
                description: "Permits a standby to become the primary. Each value works once, and may stay in the resource."
                properties:
                  forceEpoch:
                    description: "Promotes without a token if it is status.replication.epoch plus 1. Writes after status.replication.checkpointTime are missing then. With replicateTo.maxLag, the promotion waits until the former primary is read-only. Without it, that site accepts writes until one site reaches the other. At least 1."
                    minimum: 1
                    type: integer
                  otherSiteIsStopped:
                    default: false
                    description: "If true, forceEpoch does not wait for replicateTo.maxLag. Set it only if the former primary cannot accept writes, and remove it afterwards. Defaults to false."
                    type: boolean
                  token:
                    description: status.replication.demotionToken of the former primary. It proves that that volume is read-only and that this one has all its writes.
                    maxLength: 64
                    minLength: 1
                    type: string
                type: object
              rateLimits:
                description: "Rate limits for all clients of the volume together, over REST, S3 and keys. Each API server allows the whole rate. If omitted, there are none."
                properties:
                  bytesPerSecond:
                    anyOf:
                    - type: integer
                    - type: string
                    description: "Bytes per second of uploads and downloads together. Transfers are slowed down to this rate; new ones are refused while many wait. If omitted, there is no limit. Must be a quantity of at least 1Ki, such as 50Mi."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "must be a quantity of at least 1Ki, such as 50Mi"
                      rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Ki')) >= 0
                  requestsPerSecond:
                    description: "Requests per second. Further ones fail with status 429, or SlowDown over S3. If omitted, there is no limit. From 1 to 1000000000."
                    maximum: 1000000000
                    minimum: 1
                    type: integer
                type: object
              replicas:
                default: 3
                description: "Number of storage nodes that store the data. 3 tolerate the loss of 1 node, 5 of 2. An even number would tolerate no more than the odd number below it. Can change while the volume is in use. Defaults to 3. From 1 to 7. Must be odd: 1, 3, 5 or 7."
                maximum: 7
                minimum: 1
                type: integer
                x-kubernetes-validations:
                - message: "must be odd: 1, 3, 5 or 7"
                  rule: self % 2 == 1
              replicateTo:
                description: "Second site to which the volume sends its changes, asynchronously, while it is the primary. Removing the field leaves the target as it is; adding it again copies everything. Must name the other site while role is Standby."
                properties:
                  allowMassDeletion:
                    default: false
                    description: "If false, replication pauses while this volume has less than a tenth of the entries of the target, so that emptying it by mistake does not empty the target. That applies if the target has 1,000 entries or more, or would lose ten files that are older than a week. Defaults to false."
                    type: boolean
                  maxLag:
                    description: "Refuse writes while the target's latest checkpoint is older than this, such as 30m. A forced promotion waits for as long, so that two sites never both accept writes. Set it at both sites. If omitted, writes never depend on the target. Must be a duration from 30s to 24h, such as 30m."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 30s to 24h, such as 30m"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('30s') && duration(self) <= duration('24h')"
                  site:
                    description: Name of a site in spec.sites of the StorageCluster.
                    maxLength: 63
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                    type: string
                  volume:
                    description: "Name of the standby volume or of the bucket at that site. It must exist, and be empty at first. If omitted, the name of this Volume."
                    maxLength: 63
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                    type: string
                required:
                - site
                type: object
              restoreFrom:
                description: "Backup from which the volume is filled when it is created. It serves requests when the restore is complete. Its policy gets each Deny of the saved volume, and it gets the versioning and Object Lock that the saved versions need. If the cluster has other data of this name, nothing is restored, and the Volume is not Ready."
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
              role:
                description: "Primary: clients can write. Standby: the volume is read-only and follows the other site. Changing to Standby demotes the volume; changing to Primary also needs promotion. If omitted, Primary."
                enum:
                - Primary
                - Standby
                type: string
              s3:
                description: Settings of the volume as an S3 bucket.
                properties:
                  acls:
                    description: "Turns access control lists on. If omitted, the owner of the bucket owns all objects, and their ACLs have no effect (BucketOwnerEnforced). Cannot be combined with objectOwnership: BucketOwnerEnforced; remove one."
                    properties:
                      grants:
                        description: "ACL of the bucket. If omitted, it gives nothing to others. At most 100 items."
                        items:
                          properties:
                            grantee:
                              description: "Name of a StorageUser, or one of AllUsers (also without credentials), AuthenticatedUsers, LogDelivery and BucketOwner."
                              maxLength: 253
                              minLength: 1
                              pattern: "^(AllUsers|AuthenticatedUsers|LogDelivery|BucketOwner|[a-z0-9]([-.a-z0-9]*[a-z0-9])?)$"
                              type: string
                            permission:
                              description: "READ: list. WRITE: write and delete objects. READ_ACP, WRITE_ACP: read and change the ACL. FULL_CONTROL: all of these."
                              enum:
                              - FULL_CONTROL
                              - READ
                              - READ_ACP
                              - WRITE
                              - WRITE_ACP
                              type: string
                          required:
                          - grantee
                          - permission
                          type: object
                        maxItems: 100
                        type: array
                      objectOwnership:
                        description: "Who owns an object that a user without a grant for it uploads. ObjectWriter: that user. BucketOwnerPreferred: the owner of the bucket, if the ACL is bucket-owner-full-control. If omitted, as ObjectWriter, and S3 reports no ownership controls."
                        enum:
                        - BucketOwnerPreferred
                        - ObjectWriter
                        type: string
                      publicObjects:
                        default: false
                        description: "Whether ACLs of objects can make them public. The first such ACL sets it, so that `moorage status` can name the volume. Defaults to false."
                        type: boolean
                    type: object
                  encryption:
                    description: "Encrypts new content whose request does not ask for it (SSE-S3, SSE-KMS), for every API and mount. Values of keys are refused."
                    properties:
                      algorithm:
                        description: Algorithm.
                        enum:
                        - AES256
                        - aws:kms
                        type: string
                      bucketKeyEnabled:
                        default: false
                        description: "Returned to S3 clients. Has no effect, because no request calls a key service. Defaults to false."
                        type: boolean
                      keyId:
                        description: "For aws:kms: name of a key of the cluster. If omitted, the key of an encrypted volume, or else the first key of the cluster."
                        maxLength: 2048
                        minLength: 1
                        type: string
                    required:
                    - algorithm
                    type: object
                  locationConstraint:
                    description: LocationConstraint of the request that created the volume.
                    maxLength: 63
                    type: string
                  objectOwnership:
                    description: "Refuses uploads of users without a grant that ask for the ACL private. ACLs are off with or without it, unless there is the field acls."
                    enum:
                    - BucketOwnerEnforced
                    type: string
                  owner:
                    description: "StorageUser who created the volume. It sees the volume and can always read and change spec.policy, so that a wrong policy cannot lock it out."
                    maxLength: 253
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                    type: string
                  publicAccessBlock:
                    description: Restricts what spec.policy and ACLs can allow to everybody.
                    properties:
                      blockPublicAcls:
                        default: false
                        description: Refuses requests that set a public ACL. Defaults to false.
                        type: boolean
                      blockPublicPolicy:
                        default: false
                        description: Refuses PutBucketPolicy with a policy that allows something to everybody. Defaults to false.
                        type: boolean
                      ignorePublicAcls:
                        default: false
                        description: Ignores what ACLs give to AllUsers and AuthenticatedUsers. Defaults to false.
                        type: boolean
                      restrictPublicBuckets:
                        default: false
                        description: "Ignores what spec.policy allows to everybody, and all that it allows to requests without credentials. Defaults to false."
                        type: boolean
                    type: object
                  tags:
                    additionalProperties:
                      type: string
                    description: "Tags of the bucket. Unlike labels, Kubernetes does not know them."
                    type: object
                  website:
                    description: "Serves the public objects as a website, at hosts that begin with VOLUME.s3-website. Must have either indexDocument, with or without errorDocument, or redirectHost, with or without redirectProtocol."
                    properties:
                      errorDocument:
                        description: Key of the object that is sent with the statuses 403 and 404.
                        maxLength: 1024
                        minLength: 1
                        type: string
                      indexDocument:
                        description: "Name of the object that stands for its directory, such as index.html."
                        maxLength: 1024
                        minLength: 1
                        pattern: "^[^/]+$"
                        type: string
                      redirectHost:
                        description: Host to which every request is redirected.
                        maxLength: 253
                        minLength: 1
                        pattern: "^[-A-Za-z0-9.]+(:[0-9]{1,5})?$"
                        type: string
                      redirectProtocol:
                        description: "Protocol of that redirect, http or https. If omitted, that of the request."
                        pattern: ^https?$
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: "must have either indexDocument, with or without errorDocument, or redirectHost, with or without redirectProtocol"
                      rule: "has(self.redirectHost) ? !has(self.indexDocument) && !has(self.errorDocument) : has(self.indexDocument) && !has(self.redirectProtocol)"
                type: object
                x-kubernetes-validations:
                - fieldPath: .acls
                  message: "cannot be combined with objectOwnership: BucketOwnerEnforced; remove one"
                  rule: '!has(self.acls) || !has(self.objectOwnership)'
              size:
                anyOf:
                - type: integer
                - type: string
                description: "Quota for the sum of the sizes of all entries. Writes above it fail with status 507. If omitted, only the disks limit the volume. Can be raised but not lowered. Must be a quantity of at least 1Mi, such as 100Gi."
                x-kubernetes-int-or-string: true
                x-kubernetes-validations:
                - message: "must be a quantity of at least 1Mi, such as 100Gi"
                  rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Mi')) >= 0
                - message: "cannot shrink: sizes only grow"
                  messageExpression: "'cannot shrink from ' + string(oldSelf) + ' to ' + string(self) + ': sizes only grow'"
                  rule: quantity(string(self)).compareTo(quantity(string(oldSelf))) >= 0
              snapshots:
                description: "Creates and deletes snapshots by a schedule. If omitted, spec.snapshots of the StorageCluster applies."
                properties:
                  keep:
                    description: "Which snapshots of this schedule are kept; the others are deleted. Snapshots that were created by hand are never deleted. Must keep at least one: set last, hourly, daily, weekly, monthly or yearly above 0."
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
                  schedule:
                    description: "When to create a snapshot, as a cron schedule. Must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly."
                    maxLength: 128
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly"
                      rule: "self.matches(r'(?i)^(@(hourly|daily|midnight|weekly|monthly|yearly|annually)|([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)* +([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?)* +([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?(,([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?)*)$')"
                  suspend:
                    default: false
                    description: "If true, no snapshots are created. Existing ones stay until they expire. Defaults to false."
                    type: boolean
                  timeZone:
                    default: Etc/UTC
                    description: "Time zone of the schedule: a name of the IANA database, such as Europe/Berlin. Defaults to Etc/UTC."
                    maxLength: 64
                    minLength: 1
                    pattern: "^[A-Za-z0-9_+/-]+$"
                    type: string
                required:
                - keep
                - schedule
                type: object
              tiering:
                description: "Moves data that is seldom used to an object store; it stays readable. If omitted, all data is on the storage nodes: removing the field recalls it."
                properties:
                  after:
                    description: "Time since the last change or read after which data is offloaded. Objects with a cold S3 storage class are offloaded at any age, size and prefix. If omitted, only those are. Must be a duration from 1m to 87600h, such as 720h. Is needed for minSize and prefixes."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 1m to 87600h, such as 720h"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1m') && duration(self) <= duration('87600h')"
                  coldStore:
                    description: "Name of a store in spec.coldStores of the StorageCluster. After a change, data moves there through the storage nodes."
                    maxLength: 63
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                    type: string
                  minSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: "Smaller files stay on the storage nodes. Those of up to 64Ki always do. Must be a quantity of at least 64Ki, such as 1Mi."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "must be a quantity of at least 64Ki, such as 1Mi"
                      rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('64Ki')) >= 0
                  prefixes:
                    description: "Only files whose keys begin with one of these are offloaded. If omitted, all. At most 100 items."
                    items:
                      maxLength: 1024
                      type: string
                    maxItems: 100
                    type: array
                  schedule:
                    description: "Offloads only in the minutes that this cron schedule matches: * 1-5 * * * is from 1:00 to 5:59. If omitted, at any time. Must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly."
                    maxLength: 128
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly"
                      rule: "self.matches(r'(?i)^(@(hourly|daily|midnight|weekly|monthly|yearly|annually)|([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)* +([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?)* +([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?(,([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?)*)$')"
                  timeZone:
                    default: Etc/UTC
                    description: "Time zone of the schedule: a name of the IANA database, such as Europe/Berlin. Defaults to Etc/UTC."
                    maxLength: 64
                    minLength: 1
                    pattern: "^[A-Za-z0-9_+/-]+$"
                    type: string
                  whenFreeBelowPercent:
                    description: "Offloads only while a disk with data of the volume has less free space than this. Reads recall nothing then. If omitted, at any free space. From 1 to 100."
                    maximum: 100
                    minimum: 1
                    type: integer
                required:
                - coldStore
                type: object
                x-kubernetes-validations:
                - fieldPath: .after
                  message: is needed for minSize and prefixes
                  rule: has(self.after) || !has(self.minSize) && !has(self.prefixes)
              versioning:
                default: Disabled
                description: "What happens to versions of files, objects and keys that are replaced or deleted. Disabled: they are discarded. Enabled: they are kept, and S3 clients can list, read and restore them. Suspended: those that were written while versioning was enabled are kept. Cannot become Disabled again while versions are kept. Defaults to Disabled. Must be Enabled while objectLock is enabled."
                enum:
                - Disabled
                - Enabled
                - Suspended
                type: string
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - fieldPath: .objectLock
              message: "cannot be disabled: versions may be locked"
              reason: FieldValueForbidden
              rule: '!has(oldSelf.objectLock) || !oldSelf.objectLock.enabled || has(self.objectLock) && self.objectLock.enabled'
            - fieldPath: .versioning
              message: must be Enabled while objectLock is enabled
              rule: '!has(self.objectLock) || !self.objectLock.enabled || self.versioning == ''Enabled'''
            - fieldPath: .cloneFrom
              message: "cannot be combined with restoreFrom: remove one of them"
              rule: '!has(self.cloneFrom) || !has(self.restoreFrom)'
            - fieldPath: .isolation
              message: "must be Shared for a clone, which is in the Raft group of its source"
              rule: '!has(self.cloneFrom) || self.isolation == ''Shared'''
            - fieldPath: .replicateTo
              message: must name the other site while role is Standby
              rule: '!has(self.role) || self.role != ''Standby'' || has(self.replicateTo)'
            - fieldPath: .mountable
              message: "cannot be turned off: clone the volume into one that is not mountable"
              reason: FieldValueForbidden
              rule: '!has(oldSelf.mountable) || !oldSelf.mountable || has(self.mountable) && self.mountable'
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              coldBytes:
                description: Bytes that the volume has in cold stores. They are not part of usedBytes. Absent if there are none.
                format: int64
                type: integer
              conditions:
                description: "Conditions of the types Ready, Progressing (the operator is changing something), Degraded (it works, but differs from the spec) and SpaceLow (it is nearly full, or full; absent until that first happens). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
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
              endpoints:
                description: URLs of the volume.
                properties:
                  rest:
                    description: URL of the volume's files in the REST API.
                    type: string
                  s3:
                    description: "URL of the S3 API, in which the volume is a bucket."
                    type: string
                type: object
              entries:
                description: "Number of files, objects, keys and directories."
                type: integer
              erasureCoding:
                description: "Absent unless the volume has an erasure code, or data that is still coded."
                properties:
                  bytes:
                    description: What may be lost now without losing a byte.
                    properties:
                      disks:
                        description: Number of disks. Storage nodes that share a file system have one disk.
                        type: integer
                      machines:
                        description: Number of whole machines.
                        type: integer
                      zones:
                        description: Number of whole zones.
                        type: integer
                    type: object
                  code:
                    description: "The code in effect, such as 4+2. Absent while coded data returns to copies."
                    type: string
                  codedBytes:
                    description: The part of usedBytes that is stored as shards.
                    format: int64
                    type: integer
                  names:
                    description: "What may be lost now without stopping the volume. Names, small files and keys need a majority of spec.replicas."
                    properties:
                      disks:
                        description: Number of disks. Storage nodes that share a file system have one disk.
                        type: integer
                      machines:
                        description: Number of whole machines.
                        type: integer
                      zones:
                        description: Number of whole zones.
                        type: integer
                    type: object
                  savedBytes:
                    description: "Disk space that copies would take in addition, on all nodes together, in bytes."
                    format: int64
                    type: integer
                type: object
              formerGroup:
                description: Id of the shared Raft group that the volume left when it was encrypted.
                type: string
              group:
                description: "Id of the Raft group that holds the volume, a UUID."
                type: string
              keyGeneration:
                description: Generation of the data key that encrypts new data. Absent if the volume is not encrypted. The condition EncryptionReady says whether all data has that key.
                type: integer
              lastSnapshotTime:
                description: When the latest scheduled snapshot was due.
                format: date-time
                type: string
              leader:
                description: Name of the storage node that leads the group. Absent if there is no leader.
                type: string
              logicalBytes:
                description: Sum of the sizes of all entries in bytes. spec.size limits it.
                format: int64
                type: integer
              nextSnapshotTime:
                description: When the next scheduled snapshot is due.
                format: date-time
                type: string
              noncurrentBytes:
                description: Sum of the sizes of the noncurrent versions in bytes. They count towards spec.size too. Absent if there are none.
                format: int64
                type: integer
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              outdatedExtents:
                description: "Number of extents that have yet to be rewritten after a change of compression, deduplication or key. Absent if there are none."
                type: integer
              readyReplicas:
                description: Number of replicas in state Ready.
                type: integer
              replicas:
                description: Replicas of the group.
                items:
                  properties:
                    lag:
                      description: Committed log entries that the replica has not applied yet; 0 below 1000. Absent if unknown.
                      type: integer
                    missingExtents:
                      description: Extents (pieces of data) that the replica has to fetch from others. Absent if unknown.
                      type: integer
                    node:
                      description: Name of the storage node.
                      type: string
                    nodeId:
                      description: "Node id: name and incarnation of the storage node."
                      type: string
                    role:
                      description: "Raft role: Leader, Follower, Candidate, Listener or Unknown."
                      type: string
                    state:
                      description: "Ready, CatchingUp, Joining, Locked (it waits for its key), Rewriting (with another key), Failed, DiskLost (its node runs with an empty disk) or Unreachable."
                      type: string
                  required:
                  - node
                  - nodeId
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - nodeId
                x-kubernetes-list-type: map
              replication:
                description: Role and lag of a volume that has a second site. The condition Replicating reports problems.
                properties:
                  checkpointTime:
                    description: "The target has every write that was acknowledged before this time, by the primary's clock, except for unsentKeys. Absent until the first copy is complete."
                    format: date-time
                    type: string
                  comparisonTime:
                    description: When the latest complete comparison of the replica bucket with the volume began.
                    format: date-time
                    type: string
                  demotionToken:
                    description: "After a demotion: the value for spec.promotion.token at the other site."
                    type: string
                  differingObjects:
                    description: "Number of objects that that comparison found missing or different, and had sent again."
                    type: integer
                  divergedSnapshot:
                    description: "Snapshot with the writes that the other site never got, from the latest failback or full copy. It stays until you delete it."
                    type: string
                  epoch:
                    description: "1 for the first primary, and 1 more for each promotion that this site knows of."
                    type: integer
                  lackedAtPromotion:
                    description: "On a promoted standby: the keys that were unsent when it took over."
                    items:
                      type: string
                    type: array
                  lagBytes:
                    description: "On a primary: sum of the sizes of the entries that have changed since checkpointTime."
                    format: int64
                    type: integer
                  lagEntries:
                    description: "On a primary: number of keys that were written or deleted since checkpointTime, or are unsent."
                    type: integer
                  lagSeconds:
                    description: "On a primary: upper bound for the age of the oldest write that the target lacks; 0 if it lacks none."
                    type: integer
                  role:
                    description: "Primary, Demoting, Standby, Resyncing, Promoting or Fenced. Only a Primary accepts writes."
                    type: string
                  unsentKeys:
                    description: "Keys that are missing or outdated at the target, each with its reason: damaged, skipped or refused. At most 100 are named."
                    items:
                      type: string
                    type: array
                  writableUntil:
                    description: "While replicateTo.maxLag is in force: the primary refuses writes from this time on, unless a later checkpoint arrives."
                    type: string
                type: object
              sharedBytes:
                description: The part of usedBytes that a clone shares with its source. Absent if there is none.
                format: int64
                type: integer
              sizeBytes:
                description: "The size that is in effect, in bytes; 0 if there is none. Less than spec.size while the StorageCluster cannot promise that much. Absent if the StorageCluster has no overcommitPercent."
                format: int64
                type: integer
              used:
                description: "usedBytes in a readable form, such as 1.5Gi."
                type: string
              usedBytes:
                description: "Bytes that the volume takes on each replica, including snapshots and the bytes that a clone shares with its source. Absent while the records of a clone are copied."
                format: int64
                type: integer
              volumeId:
                description: Id of the volume in its group. Absent until the volume has been created.
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 63 characters
          rule: size(self.metadata.name) <= 63
        - message: "metadata.name must not be system, which is the cluster's own volume"
          rule: self.metadata.name != 'system'
    selectableFields:
    - jsonPath: .spec.clusterRef.name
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
