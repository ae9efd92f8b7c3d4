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
              deletionPolicy:
                default: Retain
                description: "What happens to the bucket when the claim is deleted. Retain: the bucket stays and counts towards the limit, and a new claim of the same name gets it. Delete: the same holds for its data until spec.keepDeletedFor of the StorageCluster has passed; an empty bucket is deleted at once. Defaults to Retain."
                enum:
                - Delete
                - Retain
                type: string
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
                description: "Quota of the bucket, which is named NAMESPACE.NAME. It counts towards the limit of the namespace. A bucket can grow, but not shrink. Must be a quantity of at least 1Mi without an exponent, such as 10Gi. Must be set for a new bucket, and be left out with source."
                x-kubernetes-int-or-string: true
                x-kubernetes-validations:
                - message: "must be a quantity of at least 1Mi without an exponent, such as 10Gi"
                  rule: "string(self).matches(r'^[0-9]{1,18}([.][0-9]{1,3})?([KMGTP]i|[kMGTP])?$') && quantity(string(self)).compareTo(quantity('1Mi')) >= 0"
              source:
                description: "Existing bucket to which this claim gives access, in place of a new bucket. Cannot be combined with publicRead or deletionPolicy Delete, which only the bucket's own claim sets."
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
