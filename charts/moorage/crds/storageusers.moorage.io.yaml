# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storageusers.moorage.io
spec:
  group: moorage.io
  names:
    kind: StorageUser
    categories:
    - moorage
    plural: storageusers
    shortNames:
    - msu
    singular: storageuser
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      priority: 0
      type: string
    - jsonPath: .status.secretRef.name
      name: Secret
      priority: 0
      type: string
    - jsonPath: .spec.suspended
      name: Suspended
      priority: 0
      type: boolean
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: Ready
      priority: 0
      type: string
    - jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      name: Reason
      priority: 0
      type: string
    - jsonPath: .status.accessKeyId
      name: AccessKey
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "An account with access keys and permissions for the volumes of a StorageCluster. The operator writes the keys to a Secret. It works only in the namespace of its StorageCluster; in other namespaces, use a BucketClaim."
        properties:
          spec:
            description: Desired state.
            properties:
              clusterRef:
                description: StorageCluster that the user may access. Cannot be changed.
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
                - message: "cannot be changed: make a StorageUser for the other cluster"
                  rule: self == oldSelf
              clusterRole:
                description: "Permissions for the cluster as a whole. Admin: everything, including all data and users. Operator: nodes, groups, volumes and configuration, but neither data nor users. Viewer: read the state of the cluster. Metrics: read metrics. If omitted, none. Must be left out with policy or permissionsBoundary, which cannot restrict a role."
                enum:
                - Admin
                - Metrics
                - Operator
                - Viewer
                type: string
              expirationTime:
                description: "Time in RFC 3339, such as 2030-12-31T23:00:00Z, from which the user counts as suspended. If omitted, the user does not expire. Must be a time that exists, with at most 9 decimals."
                maxLength: 40
                minLength: 1
                pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?(Z|[+-][0-9]{2}:[0-9]{2})$"
                type: string
                x-kubernetes-validations:
                - message: "must be a time that exists, with at most 9 decimals"
                  rule: "self.matches(r'^([0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)|([0-9]{2}(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29)T((([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]|23:59:60)([.][0-9]{1,9})?|24:00:00([.]0{1,9})?)(Z|[+-]((0[0-9]|1[0-7]):[0-5][0-9]|18:00))$')"
              grants:
                description: "Permissions of the user. If omitted, the user has those of its policy, or none. At most 64 items."
                items:
                  properties:
                    access:
                      description: "ReadOnly: read and list. ReadWrite: also write and delete. Admin: also create and delete the Volume, and change its settings. Owner: create Volumes, and administer each Volume that names this user in spec.s3.owner."
                      enum:
                      - Admin
                      - Owner
                      - ReadOnly
                      - ReadWrite
                      type: string
                    prefix:
                      description: "Restricts the grant to a part of the volume. photos covers the key photos and all keys below photos/. photos/ covers only the keys below photos/. photos* covers all keys that begin with photos. If omitted, the grant covers all keys. Must be left out with the access Owner, which is about whole volumes."
                      maxLength: 1024
                      type: string
                    volume:
                      description: "Name of a Volume of the cluster. photo-* covers all Volumes whose names begin with photo-, also future ones, and * covers all."
                      maxLength: 63
                      minLength: 1
                      pattern: "^([a-z0-9][-.a-z0-9]*)?[*]?$"
                      type: string
                  required:
                  - access
                  - volume
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .prefix
                    message: "must be left out with the access Owner, which is about whole volumes"
                    rule: self.access != 'Owner' || !has(self.prefix)
                maxItems: 64
                type: array
              importKeyFrom:
                description: "Secret in the same namespace whose entries accessKeyId and secretAccessKey become the first access key, for a user who moves here from another store. It can be deleted when the user is Ready. If omitted, the key is random. Can be removed, but not changed."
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
              permissionsBoundary:
                description: "A second policy, which must also allow each request of the user. It gives no rights. While it is not valid, it denies everything. Must be a JSON document that begins with {."
                maxLength: 65536
                type: string
                x-kubernetes-validations:
                - message: "must be a JSON document that begins with {"
                  rule: "self.startsWith('{')"
              policy:
                description: "The user's own policy: a JSON document in the language of bucket policies, without Principal. The user may do only what it allows, whatever grants, bucket policies and ACLs say. If the user has no grants, the policy alone gives the rights. While it is not valid, it denies everything. Must be a JSON document that begins with {."
                maxLength: 65536
                type: string
                x-kubernetes-validations:
                - message: "must be a JSON document that begins with {"
                  rule: "self.startsWith('{')"
              rateLimits:
                description: "Rate limits for all requests of the user together, over REST, S3 and keys. Each API server allows the whole rate. If omitted, there are none."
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
              rotationGrace:
                default: 24h
                description: "How long the former access keys still work after a rotation. Later rotations do not change that time. To rotate the keys, set the annotation moorage.io/rotate to a new value. With a value that begins with revoke-, all former keys end at once. Defaults to 24h. Must be a duration from 0s to 720h, such as 24h."
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: "must be a duration from 0s to 720h, such as 24h"
                  rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('0s') && duration(self) <= duration('720h')"
              secretName:
                description: "Name of the Secret into which the operator writes accessKeyId, secretAccessKey, endpoint, restEndpoint and ca.crt. If omitted, the name of the StorageUser. Cannot be changed."
                maxLength: 253
                minLength: 1
                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                type: string
              subjects:
                description: "ServiceAccounts of Kubernetes, and users and groups of the issuers in spec.api.oidc of the StorageCluster, whose tokens sign in as this user. Tokens of ServiceAccounts need the audience moorage. At most 64 items."
                items:
                  properties:
                    kind:
                      description: "ServiceAccount: of this Kubernetes cluster. User: the name that a token of an OIDC issuer has in the claim usernameClaim. Group: an entry of the claim groupsClaim."
                      enum:
                      - Group
                      - ServiceAccount
                      - User
                      type: string
                    name:
                      description: "Name of the ServiceAccount, user or group."
                      maxLength: 253
                      minLength: 1
                      type: string
                    namespace:
                      description: "Namespace of the ServiceAccount. If omitted, the namespace of the StorageUser. Must be left out unless kind is ServiceAccount."
                      maxLength: 63
                      minLength: 1
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      type: string
                  required:
                  - kind
                  - name
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .namespace
                    message: must be left out unless kind is ServiceAccount
                    rule: self.kind == 'ServiceAccount' || !has(self.namespace)
                maxItems: 64
                type: array
              suspended:
                default: false
                description: "If true, all requests of the user are rejected, and so are all requests of the people that subjects lists with the kind User. The access keys are kept. Defaults to false."
                type: boolean
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - fieldPath: .secretName
              message: "cannot be changed: make a new StorageUser"
              reason: FieldValueForbidden
              rule: has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)
            - fieldPath: .importKeyFrom
              message: "can only be removed: make a new StorageUser"
              reason: FieldValueForbidden
              rule: '!has(self.importKeyFrom) || has(oldSelf.importKeyFrom) && self.importKeyFrom == oldSelf.importKeyFrom'
            - fieldPath: .clusterRole
              message: "must be left out with policy or permissionsBoundary, which cannot restrict a role"
              rule: '!has(self.clusterRole) || !has(self.policy) && !has(self.permissionsBoundary)'
            - fieldPath: .grants
              message: "must keep a grant, because a user without one may do all that its policy allows: suspend the user, or grant it Admin for *"
              reason: FieldValueForbidden
              rule: '!has(oldSelf.grants) || size(oldSelf.grants) == 0 || has(self.grants) && size(self.grants) > 0 || !has(self.policy) || !has(oldSelf.policy) || self.policy != oldSelf.policy'
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              accessKeyId:
                description: "Id of the access key in the Secret, unless restrictedKeys has it."
                type: string
              conditions:
                description: "Conditions of the types Ready (the API servers accept the key; absent while a user from Helm or Flux is suspended), Progressing (the operator is changing something) and Degraded (it works, but differs from the spec). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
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
              earlierKeys:
                description: "Access keys that were replaced before the former one and still work, the newest first."
                items:
                  properties:
                    accessKeyId:
                      description: Id of the access key.
                      type: string
                    expirationTime:
                      description: When the access key stops working.
                      format: date-time
                      type: string
                  required:
                  - accessKeyId
                  - expirationTime
                  type: object
                type: array
              formerAccessKeyId:
                description: Id of the former access key. Absent when it no longer works.
                type: string
              formerExpirationTime:
                description: When the former access keys stop working.
                format: date-time
                type: string
              grantTimes:
                description: "The time at which the user got each grant. The change feed and the log hide from the user what was deleted or replaced before that time. The cluster role Admin counts as a grant for all volumes, and so does the policy of a user without grants."
                items:
                  properties:
                    access:
                      description: Access of the grant.
                      enum:
                      - Admin
                      - Owner
                      - ReadOnly
                      - ReadWrite
                      type: string
                    policyDigest:
                      description: Checksum of the policy and the permissionsBoundary that have restricted the grant since then. Absent if the user has neither.
                      type: string
                    prefix:
                      description: Prefix of the grant.
                      type: string
                    startTime:
                      description: Since when this grant or a wider one has covered these keys without a break.
                      format: date-time
                      type: string
                    volume:
                      description: Volume of the grant.
                      type: string
                  required:
                  - access
                  - startTime
                  - volume
                  type: object
                type: array
              nameReuseTime:
                description: When the user took the name of a deleted one. The ACLs that objects got before that time give it nothing. Absent for the first user of a name.
                format: date-time
                type: string
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              restrictedKeys:
                description: "The access keys of a user with a policy, a permissionsBoundary or an expirationTime. They are in no other field, so that an API server that would ignore these restrictions refuses the keys."
                properties:
                  accessKeyId:
                    description: Id of the access key in the Secret.
                    type: string
                  formerKeys:
                    description: "Access keys that were replaced and still work, the newest first."
                    items:
                      properties:
                        accessKeyId:
                          description: Id of the access key.
                          type: string
                        expirationTime:
                          description: When the access key stops working.
                          format: date-time
                          type: string
                      required:
                      - accessKeyId
                      - expirationTime
                      type: object
                    type: array
                required:
                - accessKeyId
                type: object
              revocationTime:
                description: When access keys were last revoked. Webhooks that were created with them have stopped.
                format: date-time
                type: string
              rotation:
                description: Value of the annotation moorage.io/rotate for which the keys were created.
                type: string
              rotationTime:
                description: When the access keys were created.
                format: date-time
                type: string
              secretRef:
                description: Secret with the access keys.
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
        required:
        - spec
        type: object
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
