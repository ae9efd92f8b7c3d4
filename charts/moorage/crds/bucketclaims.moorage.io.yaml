# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bucketclaims.moorage.io
spec:
  group: moorage.io
  names:
    kind: BucketClaim
    categories:
    - moorage
    plural: bucketclaims
    shortNames:
    - mbc
    singular: bucketclaim
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.bucket
      name: Bucket
      priority: 0
      type: string
    - jsonPath: .status.size
      name: Size
      priority: 0
      type: string
    - jsonPath: .status.used
      name: Used
      priority: 0
      type: string
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: Ready
      priority: 0
      type: string
    - jsonPath: ".status.conditions[?(@.type==\"Reconciling\")].reason"
      name: Reason
      priority: 0
      type: string
    - jsonPath: .status.share.size
      name: Claimed
      priority: 1
      type: string
    - jsonPath: .status.share.maxSize
      name: Limit
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "A request from an application's namespace for a bucket, or for access to a bucket of that namespace. The operator writes the key and the addresses to a Secret of the same name."
        properties:
          spec:
            description: Desired state.
            properties:
              clusterRef:
                description: StorageCluster that stores the bucket. Its spec.bucketClaims must admit this namespace. Cannot be changed.
                properties:
                  name:
                    description: Name of the StorageCluster.
                    maxLength: 63
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                    type: string
                  namespace:
                    description: Namespace of the StorageCluster.
                    maxLength: 63
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                    type: string
                required:
                - name
                - namespace
                type: object
                x-kubernetes-validations:
                - message: "cannot be changed: make a BucketClaim for the other cluster"
                  rule: self == oldSelf
              cors:
                description: "Which web sites may access the bucket from their scripts (CORS). The first rule that matches applies. If omitted, the key can set these rules over S3. At most 100 items."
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
              deletionPolicy:
                default: Retain
                description: "What happens to the bucket when the claim is deleted. Retain: the bucket stays and counts towards the limit, and a new claim of the same name gets it. Delete: the same holds for its data until spec.keepDeletedFor of the StorageCluster has passed; an empty bucket is deleted at once. Defaults to Retain."
                enum:
                - Delete
                - Retain
                type: string
              lifecycle:
                description: "Deletes objects, versions and incomplete uploads by their age. If omitted, the key can set these rules over S3. At most 100 items."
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
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              publicRead:
                default: false
                description: "If true, the objects can be read without credentials, but not listed. The StorageCluster must allow it. Defaults to false."
                type: boolean
              serviceAccounts:
                description: "ServiceAccounts of this namespace that sign in with tokens for the audience moorage. If there are any, the Secret has no key. At most 16 items."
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
                maxItems: 16
                type: array
              size:
                anyOf:
                - type: integer
                - type: string
                description: "Quota of the bucket, whose name is in status.bucket. It counts towards the limit of the namespace. A bucket can grow, but not shrink. Must be a quantity of at least 1Mi without an exponent, such as 10Gi. Must be set for a new bucket, and be left out with source."
                x-kubernetes-int-or-string: true
                x-kubernetes-validations:
                - message: "must be a quantity of at least 1Mi without an exponent, such as 10Gi"
                  rule: "string(self).matches(r'^[0-9]{1,18}([.][0-9]{1,3})?([KMGTP]i|[kMGTP])?$') && quantity(string(self)).compareTo(quantity('1Mi')) >= 0"
              source:
                description: "Existing bucket to which this claim gives access, in place of a new bucket. Cannot be combined with publicRead or deletionPolicy Delete, which only the bucket's own claim sets. Cannot be combined with cors, lifecycle or versioning, which only the bucket's own claim sets."
                properties:
                  access:
                    description: "ReadOnly: read and list. ReadWrite: also write and delete."
                    enum:
                    - ReadOnly
                    - ReadWrite
                    type: string
                  kind:
                    description: "BucketClaim: one that has a size. PersistentVolumeClaim: one that Moorage's CSI driver has provisioned in the same StorageCluster."
                    enum:
                    - BucketClaim
                    - PersistentVolumeClaim
                    type: string
                  name:
                    description: Name of that claim. It is in the same namespace.
                    maxLength: 253
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                    type: string
                  prefix:
                    description: "Restricts the access to a part of the bucket, as the prefix of a StorageUser's grant does. If omitted, the access covers all keys."
                    maxLength: 1024
                    minLength: 1
                    pattern: "^[^\\x00-\\x1f]*$"
                    type: string
                required:
                - access
                - kind
                - name
                type: object
              versioning:
                description: "Whether the bucket keeps the versions that are replaced or deleted, as in a Volume. They count towards the size. If omitted, the key can set this over S3."
                enum:
                - Disabled
                - Enabled
                - Suspended
                type: string
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - fieldPath: .size
              message: "must be set for a new bucket, and be left out with source"
              rule: has(self.size) != has(self.source)
            - fieldPath: .source
              message: "cannot be added or removed: make a new BucketClaim"
              reason: FieldValueForbidden
              rule: has(self.source) == has(oldSelf.source)
            - fieldPath: .source
              message: "cannot be combined with publicRead or deletionPolicy Delete, which only the bucket's own claim sets"
              rule: '!has(self.source) || !self.publicRead && self.deletionPolicy == ''Retain'''
            - fieldPath: .source
              message: "cannot be combined with cors, lifecycle or versioning, which only the bucket's own claim sets"
              rule: '!has(self.source) || !has(self.cors) && !has(self.lifecycle) && !has(self.versioning)'
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              bucket:
                description: Name of the bucket.
                type: string
              conditions:
                description: "Conditions of the type Ready (the Secret gives access to the bucket). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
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
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              secretUid:
                description: UID of the Secret that the operator has written.
                type: string
              share:
                description: "What the whole namespace has of the StorageCluster, and its limits."
                properties:
                  claims:
                    description: Number of admitted claims and kept buckets.
                    type: integer
                  kept:
                    description: Buckets whose claims were deleted. Lists the first 100 by name.
                    items:
                      properties:
                        claim:
                          description: Name of the deleted claim. A new claim of this name gets the bucket.
                          type: string
                        expires:
                          description: Whether the data will be deleted after spec.keepDeletedFor of the StorageCluster.
                          type: boolean
                        size:
                          description: What the bucket counts towards the limit.
                          type: string
                      type: object
                    type: array
                  maxClaims:
                    description: Limit of claims.
                    type: integer
                  maxSize:
                    description: Limit of size.
                    type: string
                  size:
                    description: "Sum of the sizes of all buckets, including the kept ones."
                    type: string
                type: object
              size:
                description: "The quota that is in effect, such as 10Gi."
                type: string
              used:
                description: "Sum of the sizes of the bucket's entries, such as 1.5Gi."
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: "metadata.name must have at most 63 characters, and no dot"
          rule: "self.metadata.name.matches(r'^[^.]{1,63}$')"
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
