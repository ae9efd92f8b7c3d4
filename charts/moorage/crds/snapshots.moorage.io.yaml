# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: snapshots.moorage.io
spec:
  group: moorage.io
  names:
    kind: Snapshot
    categories:
    - moorage
    plural: snapshots
    shortNames:
    - msnap
    singular: snapshot
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.volumeRef.name
      name: Volume
      priority: 0
      type: string
    - jsonPath: .status.cluster
      name: Cluster
      priority: 0
      type: string
    - jsonPath: .status.readyToUse
      name: ReadyToUse
      priority: 0
      type: boolean
    - jsonPath: .status.restoreSize
      name: RestoreSize
      priority: 0
      type: string
    - jsonPath: .status.expirationTime
      name: Expires
      priority: 0
      type: string
    - jsonPath: .status.version
      name: Version
      priority: 1
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "A read-only copy of a Volume at one moment, or of each Volume of a StorageCluster. Creating it is instant, and it takes no space until the Volume changes."
        properties:
          spec:
            description: Desired state. Must have exactly one of volumeRef and clusterRef.
            properties:
              clusterRef:
                description: "StorageCluster of whose Volumes to take the snapshot, one after the other. It covers the Volumes that exist when it becomes Ready. Cannot be changed."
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
                - message: "cannot be changed: make a new Snapshot"
                  rule: self == oldSelf
              expireAfter:
                description: "Time after which the Snapshot is deleted. If omitted, it is kept until it is deleted by hand. Must be a duration from 1m to 87600h, such as 720h."
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: "must be a duration from 1m to 87600h, such as 720h"
                  rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1m') && duration(self) <= duration('87600h')"
              volumeRef:
                description: Volume of which to take the snapshot. Cannot be changed.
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
                - message: "cannot be changed: make a new Snapshot"
                  rule: self == oldSelf
            type: object
            x-kubernetes-validations:
            - message: must have exactly one of volumeRef and clusterRef
              rule: has(self.volumeRef) != has(self.clusterRef)
            - message: "cannot change between volumeRef and clusterRef: make a new Snapshot"
              rule: has(self.clusterRef) == has(oldSelf.clusterRef)
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              cluster:
                description: Name of the StorageCluster that stores the snapshot.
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
              creationTime:
                description: "When the snapshot was taken; with spec.clusterRef, that of the first Volume."
                format: date-time
                type: string
              entries:
                description: "Number of files, objects, keys and directories in the snapshot."
                type: integer
              expirationTime:
                description: When the Snapshot will be deleted. Absent if it does not expire.
                format: date-time
                type: string
              group:
                description: "Id of the Raft group that holds the snapshot, a UUID."
                type: string
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              readyToUse:
                description: Whether the snapshot exists and can be read.
                type: boolean
              restoreSize:
                anyOf:
                - type: integer
                - type: string
                description: Sum of the sizes of all entries in the snapshot.
                pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                x-kubernetes-int-or-string: true
              version:
                description: "Version of the volume in the snapshot: the position in the Raft log at which it was taken. Absent with spec.clusterRef, as are group and volumeId."
                type: integer
              volumeId:
                description: Id of the volume in that group.
                type: integer
            type: object
        required:
        - spec
        type: object
    selectableFields:
    - jsonPath: .spec.volumeRef.name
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
