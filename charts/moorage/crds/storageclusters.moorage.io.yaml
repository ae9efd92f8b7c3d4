# Generated from the types in crds/src/main/java. Do not edit: ./mvnw -q -pl crds test -Dtest=GeneratedFilesTest -Dmoorage.refresh=true
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storageclusters.moorage.io
spec:
  group: moorage.io
  names:
    kind: StorageCluster
    categories:
    - moorage
    plural: storageclusters
    shortNames:
    - msc
    singular: storagecluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.nodes
      name: Nodes
      priority: 0
      type: integer
    - jsonPath: .status.readyNodes
      name: Up
      priority: 0
      type: integer
    - jsonPath: .status.volumes
      name: Volumes
      priority: 0
      type: integer
    - jsonPath: .status.usedPercent
      name: Used%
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
    - jsonPath: .status.version
      name: Version
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "A cluster of storage nodes, which replicate data by Raft groups, and of API servers (REST, S3, key-value) in front of them. Volumes refer to it."
        properties:
          spec:
            description: Desired state.
            properties:
              api:
                default: {}
                description: API servers in front of the storage nodes.
                properties:
                  autoscaling:
                    description: "Lets a HorizontalPodAutoscaler choose the number of API servers. If omitted, replicas is the number."
                    properties:
                      maxReplicas:
                        description: Maximal number of API servers. From 1 to 100.
                        maximum: 100
                        minimum: 1
                        type: integer
                      minReplicas:
                        default: 2
                        description: Minimal number of API servers. Defaults to 2. From 1 to 100. Must not be above maxReplicas.
                        maximum: 100
                        minimum: 1
                        type: integer
                      targetCpuPercent:
                        default: 75
                        description: "Average CPU use, in percent of the requested CPU, above which API servers are added. Defaults to 75. From 10 to 100."
                        maximum: 100
                        minimum: 10
                        type: integer
                    required:
                    - maxReplicas
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .minReplicas
                      message: must not be above maxReplicas
                      rule: self.minReplicas <= self.maxReplicas
                  cache:
                    description: Cache of each API server for data that is read repeatedly.
                    properties:
                      diskSize:
                        anyOf:
                        - type: integer
                        - type: string
                        description: "Size on an emptyDir volume. If omitted, the cache uses no disk. Must be a quantity of at least 16Mi. Needs a memorySize above 0."
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: must be a quantity of at least 16Mi
                          rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('16Mi')) >= 0
                      memorySize:
                        anyOf:
                        - type: integer
                        - type: string
                        description: "Size in memory, at most half of the heap. If omitted, a quarter of the heap. Must be 0 for no cache, or at least 16Mi."
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: "must be 0 for no cache, or at least 16Mi"
                          rule: string(self) == '0' || isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('16Mi')) >= 0
                      ttl:
                        description: "How long data stays after its last read. If omitted, 1h. Must be a duration from 1s to 8760h."
                        maxLength: 32
                        type: string
                        x-kubernetes-validations:
                        - message: must be a duration from 1s to 8760h
                          rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1s') && duration(self) <= duration('8760h')"
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .diskSize
                      message: needs a memorySize above 0
                      rule: '!has(self.diskSize) || !has(self.memorySize) || string(self.memorySize) != ''0'''
                  console:
                    description: The web console at /console/.
                    properties:
                      enabled:
                        description: "Whether API servers serve it. They apply a change without a restart. If omitted, true."
                        type: boolean
                    type: object
                  gateway:
                    description: Makes the API reachable from outside of Kubernetes through a Gateway. Needs the Gateway API 1.4 or newer.
                    properties:
                      host:
                        description: "Host name of REST and the console, such as files.example.org. Must be a host name in lower case, such as files.example.org, and no address, wildcard or URL. Name host, s3Host or both. Must be neither s3Host nor a name below it, because those names are buckets."
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: "must be a host name in lower case, such as files.example.org, and no address, wildcard or URL"
                          rule: "self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$') && !self.matches(r'^[0-9.]+$')"
                      name:
                        description: Name of the Gateway.
                        maxLength: 253
                        pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                        type: string
                      namespace:
                        description: "Namespace of the Gateway. If omitted, that of the cluster."
                        maxLength: 63
                        pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                        type: string
                      port:
                        default: 443
                        description: "Port at which clients reach the Gateway by HTTPS, for the URLs in the status. Defaults to 443. From 1 to 65535."
                        maximum: 65535
                        minimum: 1
                        type: integer
                      s3Host:
                        description: "Host name of S3, such as s3.example.org. Its subdomains are buckets. Must be a host name in lower case, such as files.example.org, and no address, wildcard or URL."
                        maxLength: 189
                        type: string
                        x-kubernetes-validations:
                        - message: "must be a host name in lower case, such as files.example.org, and no address, wildcard or URL"
                          rule: "self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$') && !self.matches(r'^[0-9.]+$')"
                      sectionName:
                        description: "The listener to use. If omitted, all HTTPS listeners that serve the host names."
                        maxLength: 253
                        pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                        type: string
                    required:
                    - name
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .host
                      message: "name host, s3Host or both"
                      rule: has(self.host) || has(self.s3Host)
                    - fieldPath: .host
                      message: "must be neither s3Host nor a name below it, because those names are buckets"
                      rule: '!has(self.host) || !has(self.s3Host) || !(''.'' + self.host).endsWith(''.'' + self.s3Host)'
                  manageUsers:
                    description: "If true, API servers may create, change and delete StorageUsers, for the console and the REST API. An attacker who controls one can then keep access."
                    type: boolean
                  oidc:
                    description: OpenID Connect issuers whose tokens are accepted. spec.subjects of a StorageUser lists the identities that sign in as that user. API servers apply a change without a restart. At most 16 items. Different issuers need different prefixes.
                    items:
                      properties:
                        audience:
                          description: "Value that the claim aud of a token must contain, usually the client id."
                          maxLength: 253
                          minLength: 1
                          type: string
                        caConfigMap:
                          description: "ConfigMap in the same namespace whose entry ca.crt holds the CA of the issuer's certificate. If omitted, the public CAs are trusted."
                          maxLength: 253
                          minLength: 1
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                          type: string
                        clientSecretRef:
                          description: "Secret in the same namespace whose entry clientSecret the console sends to the issuer. If omitted, it is a public client."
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
                        groupsClaim:
                          default: groups
                          description: Claim with the list of the user's groups. Defaults to groups.
                          maxLength: 253
                          minLength: 1
                          type: string
                        issuer:
                          description: "URL of the issuer, as in the claim iss. The issuer publishes its keys below it, at /.well-known/openid-configuration."
                          maxLength: 512
                          minLength: 1
                          pattern: "^https://[!-~]+$"
                          type: string
                        prefix:
                          description: "Prefix for the names of this issuer's users and groups, such as partners:. spec.subjects of StorageUsers must include it. Different issuers need different prefixes, because each could issue the names of another."
                          maxLength: 63
                          type: string
                        signOutUrl:
                          description: "Whole URL to which the console sends a browser that signs out. If omitted, the issuer's end_session_endpoint."
                          maxLength: 1024
                          pattern: "^https://[!-~]+$"
                          type: string
                        usernameClaim:
                          default: sub
                          description: Claim with the name of the user. Defaults to sub.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - audience
                      - issuer
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - issuer
                    x-kubernetes-list-type: map
                    x-kubernetes-validations:
                    - message: different issuers need different prefixes
                      rule: "self.all(a, self.all(b, a.issuer == b.issuer || (has(a.prefix) ? a.prefix : '') != (has(b.prefix) ? b.prefix : '')))"
                  placement:
                    default: {}
                    description: "Machines on which the API servers run, with the fields of spec.placement."
                    properties:
                      affinity:
                        properties:
                          nodeAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    preference:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchFields:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                      type: object
                                    weight:
                                      maximum: 2147483647
                                      minimum: -2147483648
                                      type: integer
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                properties:
                                  nodeSelectorTerms:
                                    items:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchFields:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                      type: object
                                    type: array
                                type: object
                            type: object
                          podAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    podAffinityTerm:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      type: object
                                    weight:
                                      maximum: 2147483647
                                      minimum: -2147483648
                                      type: integer
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  type: object
                                type: array
                            type: object
                          podAntiAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    podAffinityTerm:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      type: object
                                    weight:
                                      maximum: 2147483647
                                      minimum: -2147483648
                                      type: integer
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  type: object
                                type: array
                            type: object
                        type: object
                      antiAffinity:
                        default: Preferred
                        enum:
                        - None
                        - Preferred
                        - Required
                        type: string
                      nodeSelector:
                        additionalProperties:
                          type: string
                        maxProperties: 64
                        type: object
                      tolerations:
                        items:
                          properties:
                            effect:
                              type: string
                            key:
                              type: string
                            operator:
                              type: string
                            tolerationSeconds:
                              type: integer
                            value:
                              type: string
                          type: object
                        maxItems: 64
                        type: array
                      topologySpreadConstraints:
                        items:
                          properties:
                            labelSelector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                    type: object
                                  type: array
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                            matchLabelKeys:
                              items:
                                type: string
                              type: array
                            maxSkew:
                              maximum: 2147483647
                              minimum: -2147483648
                              type: integer
                            minDomains:
                              maximum: 2147483647
                              minimum: -2147483648
                              type: integer
                            nodeAffinityPolicy:
                              type: string
                            nodeTaintsPolicy:
                              type: string
                            topologyKey:
                              type: string
                            whenUnsatisfiable:
                              type: string
                          required:
                          - maxSkew
                          - topologyKey
                          - whenUnsatisfiable
                          type: object
                        maxItems: 16
                        type: array
                      zoneKey:
                        default: topology.kubernetes.io/zone
                        maxLength: 317
                        minLength: 1
                        type: string
                    type: object
                  podTemplate:
                    description: "Additions to the pods of the API servers, with the fields of spec.podTemplate. A change replaces one API server after the other."
                    properties:
                      metadata:
                        default: {}
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            maxProperties: 64
                            type: object
                            x-kubernetes-validations:
                            - message: "leave out moorage.io/*: the operator sets them"
                              rule: "self.all(key, !key.startsWith('moorage.io/'))"
                          labels:
                            additionalProperties:
                              type: string
                            maxProperties: 64
                            type: object
                            x-kubernetes-validations:
                            - message: "leave out moorage.io/* and app.kubernetes.io/name, instance, component and managed-by: the operator sets them"
                              rule: "self.all(key, !key.startsWith('moorage.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))"
                        type: object
                      spec:
                        default: {}
                        properties:
                          containers:
                            items:
                              properties:
                                args:
                                  items:
                                    type: string
                                  type: array
                                command:
                                  items:
                                    type: string
                                  type: array
                                env:
                                  items:
                                    properties:
                                      name:
                                        type: string
                                      value:
                                        type: string
                                      valueFrom:
                                        properties:
                                          configMapKeyRef:
                                            properties:
                                              key:
                                                type: string
                                              name:
                                                type: string
                                              optional:
                                                type: boolean
                                            type: object
                                          fieldRef:
                                            properties:
                                              apiVersion:
                                                type: string
                                              fieldPath:
                                                type: string
                                            type: object
                                          fileKeyRef:
                                            properties:
                                              key:
                                                type: string
                                              optional:
                                                type: boolean
                                              path:
                                                type: string
                                              volumeName:
                                                type: string
                                            type: object
                                          resourceFieldRef:
                                            properties:
                                              containerName:
                                                type: string
                                              divisor:
                                                pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                x-kubernetes-int-or-string: true
                                              resource:
                                                type: string
                                            type: object
                                          secretKeyRef:
                                            properties:
                                              key:
                                                type: string
                                              name:
                                                type: string
                                              optional:
                                                type: boolean
                                            type: object
                                        type: object
                                    required:
                                    - name
                                    type: object
                                  maxItems: 128
                                  type: array
                                envFrom:
                                  items:
                                    properties:
                                      configMapRef:
                                        properties:
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                      prefix:
                                        type: string
                                      secretRef:
                                        properties:
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                    type: object
                                  type: array
                                image:
                                  type: string
                                imagePullPolicy:
                                  type: string
                                lifecycle:
                                  properties:
                                    postStart:
                                      properties:
                                        exec:
                                          properties:
                                            command:
                                              items:
                                                type: string
                                              type: array
                                          type: object
                                        httpGet:
                                          properties:
                                            host:
                                              type: string
                                            httpHeaders:
                                              items:
                                                properties:
                                                  name:
                                                    type: string
                                                  value:
                                                    type: string
                                                type: object
                                              type: array
                                            path:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                            protocol:
                                              type: string
                                            scheme:
                                              type: string
                                          type: object
                                        sleep:
                                          properties:
                                            seconds:
                                              type: integer
                                          type: object
                                        tcpSocket:
                                          properties:
                                            host:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                          type: object
                                      type: object
                                    preStop:
                                      properties:
                                        exec:
                                          properties:
                                            command:
                                              items:
                                                type: string
                                              type: array
                                          type: object
                                        httpGet:
                                          properties:
                                            host:
                                              type: string
                                            httpHeaders:
                                              items:
                                                properties:
                                                  name:
                                                    type: string
                                                  value:
                                                    type: string
                                                type: object
                                              type: array
                                            path:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                            protocol:
                                              type: string
                                            scheme:
                                              type: string
                                          type: object
                                        sleep:
                                          properties:
                                            seconds:
                                              type: integer
                                          type: object
                                        tcpSocket:
                                          properties:
                                            host:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                          type: object
                                      type: object
                                    stopSignal:
                                      type: string
                                  type: object
                                livenessProbe:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    failureThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    grpc:
                                      properties:
                                        mode:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          type: integer
                                        service:
                                          type: string
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    initialDelaySeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    periodSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    successThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                    terminationGracePeriodSeconds:
                                      type: integer
                                    timeoutSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                  type: object
                                name:
                                  type: string
                                ports:
                                  items:
                                    properties:
                                      containerPort:
                                        maximum: 65535
                                        minimum: 0
                                        type: integer
                                      hostIP:
                                        type: string
                                      hostPort:
                                        maximum: 65535
                                        minimum: 0
                                        type: integer
                                      name:
                                        type: string
                                      protocol:
                                        type: string
                                    type: object
                                  type: array
                                readinessProbe:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    failureThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    grpc:
                                      properties:
                                        mode:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          type: integer
                                        service:
                                          type: string
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    initialDelaySeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    periodSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    successThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                    terminationGracePeriodSeconds:
                                      type: integer
                                    timeoutSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                  type: object
                                resizePolicy:
                                  items:
                                    properties:
                                      resourceName:
                                        type: string
                                      restartPolicy:
                                        type: string
                                    type: object
                                  type: array
                                resources:
                                  properties:
                                    claims:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          request:
                                            type: string
                                        type: object
                                      type: array
                                    limits:
                                      additionalProperties:
                                        pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                        x-kubernetes-int-or-string: true
                                      type: object
                                    requests:
                                      additionalProperties:
                                        pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                        x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                restartPolicy:
                                  type: string
                                restartPolicyRules:
                                  items:
                                    properties:
                                      action:
                                        type: string
                                      exitCodes:
                                        properties:
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              maximum: 2147483647
                                              minimum: -2147483648
                                              type: integer
                                            type: array
                                        type: object
                                    type: object
                                  type: array
                                securityContext:
                                  properties:
                                    allowPrivilegeEscalation:
                                      type: boolean
                                    appArmorProfile:
                                      properties:
                                        localhostProfile:
                                          type: string
                                        type:
                                          type: string
                                      type: object
                                    capabilities:
                                      properties:
                                        add:
                                          items:
                                            type: string
                                          type: array
                                        drop:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    privileged:
                                      type: boolean
                                    procMount:
                                      type: string
                                    readOnlyRootFilesystem:
                                      type: boolean
                                    runAsGroup:
                                      type: integer
                                    runAsNonRoot:
                                      type: boolean
                                    runAsUser:
                                      type: integer
                                    seLinuxOptions:
                                      properties:
                                        level:
                                          type: string
                                        role:
                                          type: string
                                        type:
                                          type: string
                                        user:
                                          type: string
                                      type: object
                                    seccompProfile:
                                      properties:
                                        localhostProfile:
                                          type: string
                                        type:
                                          type: string
                                      type: object
                                    windowsOptions:
                                      properties:
                                        gmsaCredentialSpec:
                                          type: string
                                        gmsaCredentialSpecName:
                                          type: string
                                        hostProcess:
                                          type: boolean
                                        runAsUserName:
                                          type: string
                                      type: object
                                  type: object
                                startupProbe:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    failureThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    grpc:
                                      properties:
                                        mode:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          type: integer
                                        service:
                                          type: string
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    initialDelaySeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    periodSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    successThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                    terminationGracePeriodSeconds:
                                      type: integer
                                    timeoutSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                  type: object
                                stdin:
                                  type: boolean
                                stdinOnce:
                                  type: boolean
                                terminationMessagePath:
                                  type: string
                                terminationMessagePolicy:
                                  type: string
                                tty:
                                  type: boolean
                                volumeDevices:
                                  items:
                                    properties:
                                      devicePath:
                                        type: string
                                      name:
                                        type: string
                                    type: object
                                  type: array
                                volumeMounts:
                                  items:
                                    properties:
                                      bindMountOptions:
                                        items:
                                          type: string
                                        type: array
                                      mountPath:
                                        type: string
                                      mountPropagation:
                                        type: string
                                      name:
                                        type: string
                                      readOnly:
                                        type: boolean
                                      recursiveReadOnly:
                                        type: string
                                      subPath:
                                        type: string
                                      subPathExpr:
                                        type: string
                                    required:
                                    - name
                                    - mountPath
                                    type: object
                                  maxItems: 64
                                  type: array
                                workingDir:
                                  type: string
                              required:
                              - name
                              type: object
                            maxItems: 16
                            type: array
                            x-kubernetes-validations:
                            - message: "the container storage-node or api-server can get env, envFrom, volumeMounts and securityContext only: for the rest, use spec.image, resources and config"
                              rule: "self.all(c, !(c.name == 'storage-node' || c.name == 'api-server') || !(has(c.image) || has(c.imagePullPolicy) || has(c.command) || has(c.args) || has(c.workingDir) || has(c.ports) || has(c.resources) || has(c.livenessProbe) || has(c.readinessProbe) || has(c.startupProbe) || has(c.lifecycle) || has(c.terminationMessagePath) || has(c.terminationMessagePolicy) || has(c.restartPolicy) || has(c.restartPolicyRules) || has(c.resizePolicy) || has(c.volumeDevices) || has(c.stdin) || has(c.stdinOnce) || has(c.tty)))"
                            - message: "leave out JAVA_TOOL_OPTIONS and MOORAGE_*: use JDK_JAVA_OPTIONS for options of Java, and spec.config for settings"
                              rule: "self.all(c, !(c.name == 'storage-node' || c.name == 'api-server') || !has(c.env) || c.env.all(e, !e.name.startsWith('MOORAGE_') && e.name != 'JAVA_TOOL_OPTIONS'))"
                            - message: "mount the volume elsewhere: /, /tmp, /app, /etc/moorage* and /var/lib/moorage hold files of Moorage"
                              rule: "self.all(c, !(c.name == 'storage-node' || c.name == 'api-server') || !has(c.volumeMounts) || c.volumeMounts.all(m, m.mountPath != '/' && m.mountPath != '/tmp' && !m.mountPath.startsWith('/app') && !m.mountPath.startsWith('/etc/moorage') && !m.mountPath.startsWith('/var/lib/moorage')))"
                          dnsConfig:
                            properties:
                              nameservers:
                                items:
                                  type: string
                                type: array
                              options:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    value:
                                      type: string
                                  type: object
                                type: array
                              searches:
                                items:
                                  type: string
                                type: array
                            type: object
                          hostAliases:
                            items:
                              properties:
                                hostnames:
                                  items:
                                    type: string
                                  type: array
                                ip:
                                  type: string
                              type: object
                            maxItems: 64
                            type: array
                          initContainers:
                            items:
                              properties:
                                args:
                                  items:
                                    type: string
                                  type: array
                                command:
                                  items:
                                    type: string
                                  type: array
                                env:
                                  items:
                                    properties:
                                      name:
                                        type: string
                                      value:
                                        type: string
                                      valueFrom:
                                        properties:
                                          configMapKeyRef:
                                            properties:
                                              key:
                                                type: string
                                              name:
                                                type: string
                                              optional:
                                                type: boolean
                                            type: object
                                          fieldRef:
                                            properties:
                                              apiVersion:
                                                type: string
                                              fieldPath:
                                                type: string
                                            type: object
                                          fileKeyRef:
                                            properties:
                                              key:
                                                type: string
                                              optional:
                                                type: boolean
                                              path:
                                                type: string
                                              volumeName:
                                                type: string
                                            type: object
                                          resourceFieldRef:
                                            properties:
                                              containerName:
                                                type: string
                                              divisor:
                                                pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                x-kubernetes-int-or-string: true
                                              resource:
                                                type: string
                                            type: object
                                          secretKeyRef:
                                            properties:
                                              key:
                                                type: string
                                              name:
                                                type: string
                                              optional:
                                                type: boolean
                                            type: object
                                        type: object
                                    required:
                                    - name
                                    type: object
                                  maxItems: 128
                                  type: array
                                envFrom:
                                  items:
                                    properties:
                                      configMapRef:
                                        properties:
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                      prefix:
                                        type: string
                                      secretRef:
                                        properties:
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                    type: object
                                  type: array
                                image:
                                  type: string
                                imagePullPolicy:
                                  type: string
                                lifecycle:
                                  properties:
                                    postStart:
                                      properties:
                                        exec:
                                          properties:
                                            command:
                                              items:
                                                type: string
                                              type: array
                                          type: object
                                        httpGet:
                                          properties:
                                            host:
                                              type: string
                                            httpHeaders:
                                              items:
                                                properties:
                                                  name:
                                                    type: string
                                                  value:
                                                    type: string
                                                type: object
                                              type: array
                                            path:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                            protocol:
                                              type: string
                                            scheme:
                                              type: string
                                          type: object
                                        sleep:
                                          properties:
                                            seconds:
                                              type: integer
                                          type: object
                                        tcpSocket:
                                          properties:
                                            host:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                          type: object
                                      type: object
                                    preStop:
                                      properties:
                                        exec:
                                          properties:
                                            command:
                                              items:
                                                type: string
                                              type: array
                                          type: object
                                        httpGet:
                                          properties:
                                            host:
                                              type: string
                                            httpHeaders:
                                              items:
                                                properties:
                                                  name:
                                                    type: string
                                                  value:
                                                    type: string
                                                type: object
                                              type: array
                                            path:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                            protocol:
                                              type: string
                                            scheme:
                                              type: string
                                          type: object
                                        sleep:
                                          properties:
                                            seconds:
                                              type: integer
                                          type: object
                                        tcpSocket:
                                          properties:
                                            host:
                                              type: string
                                            port:
                                              maximum: 65535
                                              minimum: 0
                                              pattern: "^[-a-z0-9]{1,15}$"
                                              x-kubernetes-int-or-string: true
                                          type: object
                                      type: object
                                    stopSignal:
                                      type: string
                                  type: object
                                livenessProbe:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    failureThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    grpc:
                                      properties:
                                        mode:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          type: integer
                                        service:
                                          type: string
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    initialDelaySeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    periodSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    successThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                    terminationGracePeriodSeconds:
                                      type: integer
                                    timeoutSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                  type: object
                                name:
                                  type: string
                                ports:
                                  items:
                                    properties:
                                      containerPort:
                                        maximum: 65535
                                        minimum: 0
                                        type: integer
                                      hostIP:
                                        type: string
                                      hostPort:
                                        maximum: 65535
                                        minimum: 0
                                        type: integer
                                      name:
                                        type: string
                                      protocol:
                                        type: string
                                    type: object
                                  type: array
                                readinessProbe:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    failureThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    grpc:
                                      properties:
                                        mode:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          type: integer
                                        service:
                                          type: string
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    initialDelaySeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    periodSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    successThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                    terminationGracePeriodSeconds:
                                      type: integer
                                    timeoutSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                  type: object
                                resizePolicy:
                                  items:
                                    properties:
                                      resourceName:
                                        type: string
                                      restartPolicy:
                                        type: string
                                    type: object
                                  type: array
                                resources:
                                  properties:
                                    claims:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          request:
                                            type: string
                                        type: object
                                      type: array
                                    limits:
                                      additionalProperties:
                                        pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                        x-kubernetes-int-or-string: true
                                      type: object
                                    requests:
                                      additionalProperties:
                                        pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                        x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                restartPolicy:
                                  type: string
                                restartPolicyRules:
                                  items:
                                    properties:
                                      action:
                                        type: string
                                      exitCodes:
                                        properties:
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              maximum: 2147483647
                                              minimum: -2147483648
                                              type: integer
                                            type: array
                                        type: object
                                    type: object
                                  type: array
                                securityContext:
                                  properties:
                                    allowPrivilegeEscalation:
                                      type: boolean
                                    appArmorProfile:
                                      properties:
                                        localhostProfile:
                                          type: string
                                        type:
                                          type: string
                                      type: object
                                    capabilities:
                                      properties:
                                        add:
                                          items:
                                            type: string
                                          type: array
                                        drop:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    privileged:
                                      type: boolean
                                    procMount:
                                      type: string
                                    readOnlyRootFilesystem:
                                      type: boolean
                                    runAsGroup:
                                      type: integer
                                    runAsNonRoot:
                                      type: boolean
                                    runAsUser:
                                      type: integer
                                    seLinuxOptions:
                                      properties:
                                        level:
                                          type: string
                                        role:
                                          type: string
                                        type:
                                          type: string
                                        user:
                                          type: string
                                      type: object
                                    seccompProfile:
                                      properties:
                                        localhostProfile:
                                          type: string
                                        type:
                                          type: string
                                      type: object
                                    windowsOptions:
                                      properties:
                                        gmsaCredentialSpec:
                                          type: string
                                        gmsaCredentialSpecName:
                                          type: string
                                        hostProcess:
                                          type: boolean
                                        runAsUserName:
                                          type: string
                                      type: object
                                  type: object
                                startupProbe:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    failureThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    grpc:
                                      properties:
                                        mode:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          type: integer
                                        service:
                                          type: string
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    initialDelaySeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    periodSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    successThreshold:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                    terminationGracePeriodSeconds:
                                      type: integer
                                    timeoutSeconds:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                  type: object
                                stdin:
                                  type: boolean
                                stdinOnce:
                                  type: boolean
                                terminationMessagePath:
                                  type: string
                                terminationMessagePolicy:
                                  type: string
                                tty:
                                  type: boolean
                                volumeDevices:
                                  items:
                                    properties:
                                      devicePath:
                                        type: string
                                      name:
                                        type: string
                                    type: object
                                  type: array
                                volumeMounts:
                                  items:
                                    properties:
                                      bindMountOptions:
                                        items:
                                          type: string
                                        type: array
                                      mountPath:
                                        type: string
                                      mountPropagation:
                                        type: string
                                      name:
                                        type: string
                                      readOnly:
                                        type: boolean
                                      recursiveReadOnly:
                                        type: string
                                      subPath:
                                        type: string
                                      subPathExpr:
                                        type: string
                                    required:
                                    - name
                                    - mountPath
                                    type: object
                                  maxItems: 64
                                  type: array
                                workingDir:
                                  type: string
                              required:
                              - name
                              - image
                              type: object
                            maxItems: 16
                            type: array
                          priorityClassName:
                            maxLength: 253
                            minLength: 1
                            type: string
                          runtimeClassName:
                            maxLength: 253
                            minLength: 1
                            type: string
                          schedulerName:
                            maxLength: 253
                            minLength: 1
                            type: string
                          securityContext:
                            properties:
                              appArmorProfile:
                                properties:
                                  localhostProfile:
                                    type: string
                                  type:
                                    type: string
                                type: object
                              fsGroup:
                                type: integer
                              fsGroupChangePolicy:
                                type: string
                              runAsGroup:
                                type: integer
                              runAsNonRoot:
                                type: boolean
                              runAsUser:
                                type: integer
                              seLinuxChangePolicy:
                                type: string
                              seLinuxOptions:
                                properties:
                                  level:
                                    type: string
                                  role:
                                    type: string
                                  type:
                                    type: string
                                  user:
                                    type: string
                                type: object
                              seccompProfile:
                                properties:
                                  localhostProfile:
                                    type: string
                                  type:
                                    type: string
                                type: object
                              supplementalGroups:
                                items:
                                  type: integer
                                type: array
                              supplementalGroupsPolicy:
                                type: string
                              sysctls:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    value:
                                      type: string
                                  type: object
                                type: array
                              windowsOptions:
                                properties:
                                  gmsaCredentialSpec:
                                    type: string
                                  gmsaCredentialSpecName:
                                    type: string
                                  hostProcess:
                                    type: boolean
                                  runAsUserName:
                                    type: string
                                type: object
                            type: object
                          volumes:
                            items:
                              properties:
                                awsElasticBlockStore:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                azureDisk:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                azureFile:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                cephfs:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                cinder:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                configMap:
                                  properties:
                                    defaultMode:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    defaultUser:
                                      type: integer
                                    items:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          mode:
                                            maximum: 2147483647
                                            minimum: 0
                                            type: integer
                                          path:
                                            type: string
                                          user:
                                            type: integer
                                        type: object
                                      type: array
                                    name:
                                      type: string
                                    optional:
                                      type: boolean
                                  type: object
                                csi:
                                  properties:
                                    driver:
                                      type: string
                                    fsType:
                                      type: string
                                    nodePublishSecretRef:
                                      properties:
                                        name:
                                          type: string
                                      type: object
                                    readOnly:
                                      type: boolean
                                    volumeAttributes:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                downwardAPI:
                                  properties:
                                    defaultMode:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    defaultUser:
                                      type: integer
                                    items:
                                      items:
                                        properties:
                                          fieldRef:
                                            properties:
                                              apiVersion:
                                                type: string
                                              fieldPath:
                                                type: string
                                            type: object
                                          mode:
                                            maximum: 2147483647
                                            minimum: 0
                                            type: integer
                                          path:
                                            type: string
                                          resourceFieldRef:
                                            properties:
                                              containerName:
                                                type: string
                                              divisor:
                                                pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                x-kubernetes-int-or-string: true
                                              resource:
                                                type: string
                                            type: object
                                          user:
                                            type: integer
                                        type: object
                                      type: array
                                  type: object
                                emptyDir:
                                  properties:
                                    medium:
                                      type: string
                                    mode:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    sizeLimit:
                                      pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                      x-kubernetes-int-or-string: true
                                  type: object
                                ephemeral:
                                  properties:
                                    volumeClaimTemplate:
                                      properties:
                                        metadata:
                                          properties:
                                            annotations:
                                              additionalProperties:
                                                type: string
                                              type: object
                                            creationTimestamp:
                                              type: string
                                            deletionGracePeriodSeconds:
                                              type: integer
                                            deletionTimestamp:
                                              type: string
                                            finalizers:
                                              items:
                                                type: string
                                              type: array
                                            generateName:
                                              type: string
                                            generation:
                                              type: integer
                                            labels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                            managedFields:
                                              items:
                                                properties:
                                                  apiVersion:
                                                    type: string
                                                  fieldsType:
                                                    type: string
                                                  fieldsV1:
                                                    type: object
                                                  manager:
                                                    type: string
                                                  operation:
                                                    type: string
                                                  subresource:
                                                    type: string
                                                  time:
                                                    type: string
                                                type: object
                                              type: array
                                            name:
                                              type: string
                                            namespace:
                                              type: string
                                            ownerReferences:
                                              items:
                                                properties:
                                                  apiVersion:
                                                    type: string
                                                  blockOwnerDeletion:
                                                    type: boolean
                                                  controller:
                                                    type: boolean
                                                  kind:
                                                    type: string
                                                  name:
                                                    type: string
                                                  uid:
                                                    type: string
                                                type: object
                                              type: array
                                            resourceVersion:
                                              type: string
                                            selfLink:
                                              type: string
                                            uid:
                                              type: string
                                          type: object
                                        spec:
                                          properties:
                                            accessModes:
                                              items:
                                                type: string
                                              type: array
                                            dataSource:
                                              properties:
                                                apiGroup:
                                                  type: string
                                                kind:
                                                  type: string
                                                name:
                                                  type: string
                                              type: object
                                            dataSourceRef:
                                              properties:
                                                apiGroup:
                                                  type: string
                                                kind:
                                                  type: string
                                                name:
                                                  type: string
                                                namespace:
                                                  type: string
                                              type: object
                                            resources:
                                              properties:
                                                limits:
                                                  additionalProperties:
                                                    pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                    x-kubernetes-int-or-string: true
                                                  type: object
                                                requests:
                                                  additionalProperties:
                                                    pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                    x-kubernetes-int-or-string: true
                                                  type: object
                                              type: object
                                            selector:
                                              properties:
                                                matchExpressions:
                                                  items:
                                                    properties:
                                                      key:
                                                        type: string
                                                      operator:
                                                        type: string
                                                      values:
                                                        items:
                                                          type: string
                                                        type: array
                                                    type: object
                                                  type: array
                                                matchLabels:
                                                  additionalProperties:
                                                    type: string
                                                  type: object
                                              type: object
                                            storageClassName:
                                              type: string
                                            volumeAttributesClassName:
                                              type: string
                                            volumeMode:
                                              type: string
                                            volumeName:
                                              type: string
                                          type: object
                                      type: object
                                  type: object
                                fc:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                flexVolume:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                flocker:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                gcePersistentDisk:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                gitRepo:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                glusterfs:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                hostPath:
                                  properties:
                                    path:
                                      type: string
                                    type:
                                      type: string
                                  type: object
                                image:
                                  properties:
                                    pullPolicy:
                                      type: string
                                    reference:
                                      type: string
                                  type: object
                                iscsi:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                name:
                                  type: string
                                nfs:
                                  properties:
                                    path:
                                      type: string
                                    readOnly:
                                      type: boolean
                                    server:
                                      type: string
                                  type: object
                                persistentVolumeClaim:
                                  properties:
                                    claimName:
                                      type: string
                                    readOnly:
                                      type: boolean
                                  type: object
                                photonPersistentDisk:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                portworxVolume:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                projected:
                                  properties:
                                    defaultMode:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    defaultUser:
                                      type: integer
                                    sources:
                                      items:
                                        properties:
                                          clusterTrustBundle:
                                            properties:
                                              labelSelector:
                                                properties:
                                                  matchExpressions:
                                                    items:
                                                      properties:
                                                        key:
                                                          type: string
                                                        operator:
                                                          type: string
                                                        values:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    type: array
                                                  matchLabels:
                                                    additionalProperties:
                                                      type: string
                                                    type: object
                                                type: object
                                              name:
                                                type: string
                                              optional:
                                                type: boolean
                                              path:
                                                type: string
                                              signerName:
                                                type: string
                                              user:
                                                type: integer
                                            type: object
                                          configMap:
                                            properties:
                                              items:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    mode:
                                                      maximum: 2147483647
                                                      minimum: 0
                                                      type: integer
                                                    path:
                                                      type: string
                                                    user:
                                                      type: integer
                                                  type: object
                                                type: array
                                              name:
                                                type: string
                                              optional:
                                                type: boolean
                                            type: object
                                          downwardAPI:
                                            properties:
                                              items:
                                                items:
                                                  properties:
                                                    fieldRef:
                                                      properties:
                                                        apiVersion:
                                                          type: string
                                                        fieldPath:
                                                          type: string
                                                      type: object
                                                    mode:
                                                      maximum: 2147483647
                                                      minimum: 0
                                                      type: integer
                                                    path:
                                                      type: string
                                                    resourceFieldRef:
                                                      properties:
                                                        containerName:
                                                          type: string
                                                        divisor:
                                                          pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                          x-kubernetes-int-or-string: true
                                                        resource:
                                                          type: string
                                                      type: object
                                                    user:
                                                      type: integer
                                                  type: object
                                                type: array
                                            type: object
                                          podCertificate:
                                            properties:
                                              certificateChainPath:
                                                type: string
                                              credentialBundlePath:
                                                type: string
                                              keyPath:
                                                type: string
                                              keyType:
                                                type: string
                                              maxExpirationSeconds:
                                                maximum: 2147483647
                                                minimum: 0
                                                type: integer
                                              signerName:
                                                type: string
                                              user:
                                                type: integer
                                              userAnnotations:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                          secret:
                                            properties:
                                              items:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    mode:
                                                      maximum: 2147483647
                                                      minimum: 0
                                                      type: integer
                                                    path:
                                                      type: string
                                                    user:
                                                      type: integer
                                                  type: object
                                                type: array
                                              name:
                                                type: string
                                              optional:
                                                type: boolean
                                            type: object
                                          serviceAccountToken:
                                            properties:
                                              audience:
                                                type: string
                                              expirationSeconds:
                                                type: integer
                                              path:
                                                type: string
                                              user:
                                                type: integer
                                            type: object
                                        type: object
                                      type: array
                                  type: object
                                quobyte:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                rbd:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                scaleIO:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                secret:
                                  properties:
                                    defaultMode:
                                      maximum: 2147483647
                                      minimum: 0
                                      type: integer
                                    defaultUser:
                                      type: integer
                                    items:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          mode:
                                            maximum: 2147483647
                                            minimum: 0
                                            type: integer
                                          path:
                                            type: string
                                          user:
                                            type: integer
                                        type: object
                                      type: array
                                    optional:
                                      type: boolean
                                    secretName:
                                      type: string
                                  type: object
                                storageos:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                vsphereVolume:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                              - name
                              type: object
                            maxItems: 32
                            type: array
                            x-kubernetes-validations:
                            - message: "rename the volume: config, data, tls, server-tls, s3-encryption-keys and tmp are volumes of the operator"
                              rule: "self.all(v, !(v.name in ['config', 'data', 'tls', 'server-tls', 's3-encryption-keys', 'tmp']))"
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .spec.containers
                      message: "a container needs an image, except api-server, which the operator creates"
                      rule: "!has(self.spec) || !has(self.spec.containers) || self.spec.containers.all(c, has(c.image) || c.name == 'api-server')"
                  replicas:
                    default: 2
                    description: Number of API servers. Ignored if autoscaling is set. Defaults to 2. From 0 to 100.
                    maximum: 100
                    minimum: 0
                    type: integer
                  resources:
                    description: "CPU and memory of each API server, as resources of a container. If omitted, it requests 100m CPU and 768Mi memory, with a limit of 768Mi memory."
                    properties:
                      claims:
                        items:
                          properties:
                            name:
                              type: string
                            request:
                              type: string
                          type: object
                        type: array
                      limits:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                          x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                          x-kubernetes-int-or-string: true
                        type: object
                    type: object
                  s3:
                    description: What the S3 API accepts.
                    properties:
                      blockPublicAccess:
                        default: false
                        description: Turns on all four parts of the public access block for every volume. Defaults to false.
                        type: boolean
                      domains:
                        description: "Host names whose subdomains are buckets, such as s3.example.org. At most 16 items."
                        items:
                          maxLength: 189
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                          type: string
                        maxItems: 16
                        type: array
                      signatureV2:
                        default: true
                        description: Whether Signature Version 2 is accepted. Defaults to true.
                        type: boolean
                      strictBuckets:
                        default: false
                        description: "Whether CreateBucket turns ACLs off and blocks public access, as AWS does. Defaults to false."
                        type: boolean
                    type: object
                  service:
                    default: {}
                    description: Service in front of the API servers.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: "Annotations of the Service, for example for the load balancer of a cloud."
                        maxProperties: 64
                        type: object
                      externalTrafficPolicy:
                        description: "Local: policies see the addresses of clients, but only machines with an API server answer. Cluster: all machines answer, and hide the clients. If omitted, Local, unless the Service has a policy already. Needs the type NodePort or LoadBalancer."
                        enum:
                        - Cluster
                        - Local
                        type: string
                      port:
                        default: 8000
                        description: Port of the REST API. S3 uses port 9000. Defaults to 8000. From 1 to 65535. Is the port of S3; choose another one.
                        maximum: 65535
                        minimum: 1
                        type: integer
                        x-kubernetes-validations:
                        - message: is the port of S3; choose another one
                          rule: self != 9000
                      type:
                        default: ClusterIP
                        description: "Type of the Service. ClusterIP: reachable only inside of the Kubernetes cluster. NodePort: by a port of every machine. LoadBalancer: by a load balancer of the cloud. Defaults to ClusterIP."
                        enum:
                        - ClusterIP
                        - LoadBalancer
                        - NodePort
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .externalTrafficPolicy
                      message: needs the type NodePort or LoadBalancer
                      rule: '!has(self.externalTrafficPolicy) || (has(self.type) && self.type != ''ClusterIP'')'
                  serviceAccountAnnotations:
                    additionalProperties:
                      type: string
                    description: "Annotations of the API servers' ServiceAccount, such as eks.amazonaws.com/role-arn for a workload identity that reads cold stores. A change replaces one API server after the other."
                    maxProperties: 64
                    type: object
                  tls:
                    description: "Certificate for HTTPS. If omitted, one of the cluster's own CA."
                    properties:
                      secretName:
                        description: "Secret of the type kubernetes.io/tls in the same namespace with the entries tls.crt and tls.key, for example of cert-manager. API servers apply a change without a restart."
                        maxLength: 253
                        minLength: 1
                        pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                        type: string
                    required:
                    - secretName
                    type: object
                  trustedProxies:
                    description: "Addresses of reverse proxies, as CIDR ranges or single addresses, whose headers Forwarded and X-Forwarded-* name the client. If any other sender sets such a header, policies treat the address of the client as unknown. At most 64 items."
                    items:
                      pattern: "^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])([.](25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])){3}(/0?(3[0-2]|[0-2]?[0-9]))?|[0-9a-fA-F]{0,4}:[0-9a-fA-F.:]{1,44}(/(12[0-8]|1[01][0-9]|0?[0-9]?[0-9]))?)$"
                      type: string
                    maxItems: 64
                    type: array
                  webhookNetworks:
                    description: "Private networks to which webhooks may deliver, as CIDR ranges or single addresses, such as 10.0.0.0/8. If omitted, webhooks reach public addresses only."
                    items:
                      type: string
                    type: array
                type: object
              autoscaling:
                description: "Adds and removes storage nodes by the use of disk space, starting from spec.nodes. The chosen number is in the annotation moorage.io/autoscaled-nodes, and counts until spec.nodes changes. If omitted, the number changes only by hand. A group cannot have more replicas than autoscaling.minNodes: raise minNodes or lower replicas."
                properties:
                  coolDown:
                    default: 30m
                    description: "Minimal time between two changes of the number of nodes. Defaults to 30m. Must be a duration from 1m to 168h, such as 30m."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 1m to 168h, such as 30m"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1m') && duration(self) <= duration('168h')"
                  maxNodes:
                    description: Maximal number of storage nodes. From 1 to 100.
                    maximum: 100
                    minimum: 1
                    type: integer
                  minNodes:
                    description: Minimal number of storage nodes. From 1 to 100. Must not be above maxNodes.
                    maximum: 100
                    minimum: 1
                    type: integer
                  targetUsedPercent:
                    default: 70
                    description: "Use of the cluster's disk space, in percent, above which a storage node is added. A node is removed if the others would then stay 20 percentage points below it. Defaults to 70. From 10 to 95."
                    maximum: 95
                    minimum: 10
                    type: integer
                required:
                - maxNodes
                - minNodes
                type: object
                x-kubernetes-validations:
                - fieldPath: .minNodes
                  message: must not be above maxNodes
                  rule: self.minNodes <= self.maxNodes
              bucketClaims:
                description: "Namespaces that may have BucketClaims. The first rule that matches applies. Needs the chart's value bucketClaims.enabled. If omitted, none. At most 64 items."
                items:
                  properties:
                    allowPublicRead:
                      description: "Whether claims may set publicRead. If omitted, false."
                      type: boolean
                    inheritBuckets:
                      description: "Whether a selected namespace that is created again gets the buckets of the former one. If omitted, false."
                      type: boolean
                    maxClaims:
                      description: Limit for the number of a namespace's claims and kept buckets. From 0 to 1000.
                      maximum: 1000
                      minimum: 0
                      type: integer
                    maxSize:
                      anyOf:
                      - type: integer
                      - type: string
                      description: "Limit for the sum of the sizes of a namespace's buckets, including kept ones."
                      pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                      x-kubernetes-int-or-string: true
                    namespaceSelector:
                      description: Labels of further namespaces. An empty selector matches all.
                      properties:
                        matchExpressions:
                          items:
                            properties:
                              key:
                                type: string
                              operator:
                                type: string
                              values:
                                items:
                                  type: string
                                type: array
                            type: object
                          type: array
                        matchLabels:
                          additionalProperties:
                            type: string
                          type: object
                      type: object
                    namespaces:
                      description: Names of namespaces. They get their buckets back when they are created again. At most 256 items. Must be set unless there is a namespaceSelector.
                      items:
                        type: string
                      maxItems: 256
                      type: array
                    volumeSpec:
                      description: "Fields of the spec of each new Volume, such as replicas. Without maxEntries, a bucket may have one entry for each 16 KiB of its size, and at least 1000."
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                  required:
                  - maxClaims
                  - maxSize
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .namespaces
                    message: must be set unless there is a namespaceSelector
                    rule: has(self.namespaces) || has(self.namespaceSelector)
                maxItems: 64
                type: array
              coldStores:
                description: Object stores to which Volumes of this cluster may move cold data. Removing one recalls its data. At most 16 items. Each cold store needs its own name.
                items:
                  properties:
                    addressingStyle:
                      description: "Where S3 requests name the bucket: Path, or VirtualHost for bucket.endpoint. If omitted, Path if there is an endpoint."
                      enum:
                      - Path
                      - VirtualHost
                      type: string
                    credentialsSecretRef:
                      description: "Secret with credentials for this bucket alone, in the entries that a Backup uses. API servers can read all of it, so do not share it with backups. Not needed for a directory, or with workload identity."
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
                      description: "URL of the object store, if it is not Amazon's, Google's or Microsoft's. Changing it moves no data."
                      maxLength: 512
                      minLength: 1
                      pattern: "^https?://[!-~]+$"
                      type: string
                    name:
                      description: Name by which Volumes refer to the store.
                      maxLength: 63
                      minLength: 1
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      type: string
                    region:
                      description: Region of the bucket. Required by some object stores.
                      maxLength: 64
                      minLength: 1
                      type: string
                    url:
                      description: "Where the objects are: s3://bucket/prefix, gs://bucket/prefix, azblob://container/prefix, or, in a cluster of moorage up, file:///directory. After a change the data moves there, unless a copy of it is there already."
                      maxLength: 1024
                      minLength: 1
                      pattern: "^((s3|gs|azblob)://[a-z0-9][a-z0-9._-]*[a-z0-9](/[!-~]*)?|file:///[!-~]+)$"
                      type: string
                  required:
                  - name
                  - url
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-validations:
                - message: each cold store needs its own name
                  rule: "self.all(a, self.exists_one(b, a.name == b.name))"
              config:
                additionalProperties:
                  type: string
                description: "Settings of the storage nodes, by their key in the configuration file, such as raft.election-timeout. A change restarts the nodes as updateStrategy says. Leave out node.*, network.*, tls.* and storage.directory: the operator sets them."
                maxProperties: 64
                type: object
                x-kubernetes-validations:
                - message: "leave out node.*, network.*, tls.* and storage.directory: the operator sets them"
                  rule: "self.all(key, !key.startsWith('node.') && !key.startsWith('network.') && !key.startsWith('tls.') && key != 'storage.directory')"
              groups:
                description: "Number of Raft groups for each replication factor. If omitted, there are as many groups as nodes, with 3 replicas each, or with 1 replica if there are fewer than 3 nodes. At most 4 items. A group cannot have more replicas than the cluster has nodes: raise spec.nodes or lower replicas."
                items:
                  properties:
                    count:
                      description: "Number of groups. More groups spread volumes and leaders better, but each costs its members threads, memory and heartbeats even when idle. When the number is lowered, groups that hold no volume are removed after the extents in them have moved; the others stay. From 1 to 64."
                      maximum: 64
                      minimum: 1
                      type: integer
                    replicas:
                      description: "Replicas of each group, each on another storage node. 3 tolerate the loss of 1 node, 5 of 2. An even number would tolerate no more than the odd number below it. From 1 to 7. Must be odd: 1, 3, 5 or 7."
                      maximum: 7
                      minimum: 1
                      type: integer
                      x-kubernetes-validations:
                      - message: "must be odd: 1, 3, 5 or 7"
                        rule: self % 2 == 1
                  required:
                  - count
                  - replicas
                  type: object
                maxItems: 4
                type: array
                x-kubernetes-list-map-keys:
                - replicas
                x-kubernetes-list-type: map
              image:
                description: "Container image of the storage nodes and API servers. If omitted, the image that belongs to the operator's version."
                maxLength: 512
                minLength: 1
                pattern: "^[!-~]+$"
                type: string
              imagePullPolicy:
                default: IfNotPresent
                description: "When to pull the image, as imagePullPolicy of a container. Defaults to IfNotPresent."
                enum:
                - Always
                - IfNotPresent
                - Never
                type: string
              imagePullSecrets:
                description: Secrets in the same namespace with credentials for pulling the image. At most 16 items.
                items:
                  properties:
                    name:
                      description: Name of the Secret.
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              keepDeletedFor:
                default: 24h
                description: "How long the storage nodes keep the data of a Volume or Snapshot that was deleted. Until then a new Volume of the same name adopts the data. Applies to Volumes with deletionPolicy Delete; with Retain the data stays. 0s deletes it at once. Defaults to 24h. Must be a duration from 0s to 8760h, such as 24h."
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: "must be a duration from 0s to 8760h, such as 24h"
                  rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('0s') && duration(self) <= duration('8760h')"
              maintenance:
                description: "Storage nodes under maintenance: cordoned or drained. At most 100 items."
                items:
                  properties:
                    mode:
                      description: "Cordon: the node gets no new replicas and transfers its leaderships. Drain: its replicas are moved to other nodes as well."
                      enum:
                      - Cordon
                      - Drain
                      type: string
                    node:
                      description: Name of the storage node and of its pod.
                      maxLength: 63
                      minLength: 1
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      type: string
                  required:
                  - mode
                  - node
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - node
                x-kubernetes-list-type: map
              mover:
                description: "Pod that runs the cluster's jobs: relocations, backups, restores and replication. A change replaces it at once, whatever updateStrategy says; the jobs resume."
                properties:
                  dnsConfig:
                    description: DNS servers and options in addition to those of Kubernetes.
                    properties:
                      nameservers:
                        items:
                          type: string
                        type: array
                      options:
                        items:
                          properties:
                            name:
                              type: string
                            value:
                              type: string
                          type: object
                        type: array
                      searches:
                        items:
                          type: string
                        type: array
                    type: object
                  env:
                    description: "Environment variables, as env of a container. At most 128 items. Leave out JAVA_TOOL_OPTIONS and MOORAGE_*: use JDK_JAVA_OPTIONS for options of Java."
                    items:
                      properties:
                        name:
                          type: string
                        value:
                          type: string
                        valueFrom:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                      - name
                      type: object
                    maxItems: 128
                    type: array
                    x-kubernetes-validations:
                    - message: "leave out JAVA_TOOL_OPTIONS and MOORAGE_*: use JDK_JAVA_OPTIONS for options of Java"
                      rule: "self.all(e, !(e.name.startsWith('MOORAGE_') || e.name == 'JAVA_TOOL_OPTIONS'))"
                  envFrom:
                    description: "Sources of environment variables, as envFrom of a container. At most 16 items."
                    items:
                      properties:
                        configMapRef:
                          properties:
                            name:
                              type: string
                            optional:
                              type: boolean
                          type: object
                        prefix:
                          type: string
                        secretRef:
                          properties:
                            name:
                              type: string
                            optional:
                              type: boolean
                          type: object
                      type: object
                    maxItems: 16
                    type: array
                  hostAliases:
                    description: Additional entries of the pod's /etc/hosts. At most 64 items.
                    items:
                      properties:
                        hostnames:
                          items:
                            type: string
                          type: array
                        ip:
                          type: string
                      type: object
                    maxItems: 64
                    type: array
                  image:
                    description: "Container image. If omitted, the image that belongs to the operator's version, whatever spec.image says."
                    maxLength: 512
                    minLength: 1
                    pattern: "^[!-~]+$"
                    type: string
                  placement:
                    description: Machines on which the mover runs.
                    properties:
                      affinity:
                        description: "Affinity, as affinity of a pod."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nodeSelector:
                        additionalProperties:
                          type: string
                        description: "Labels that a machine must have, as nodeSelector of a pod."
                        maxProperties: 64
                        type: object
                      tolerations:
                        description: "Taints that the pod tolerates, as tolerations of a pod. It leaves a machine that is not ready or unreachable after 30 s, unless one of these tolerates that taint. At most 64 items."
                        items:
                          properties:
                            effect:
                              type: string
                            key:
                              type: string
                            operator:
                              type: string
                            tolerationSeconds:
                              type: integer
                            value:
                              type: string
                          type: object
                        maxItems: 64
                        type: array
                    type: object
                  podMetadata:
                    description: "Labels and annotations of the pod, as in spec.podTemplate.metadata."
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: "leave out moorage.io/*: the operator sets them"
                          rule: "self.all(key, !key.startsWith('moorage.io/'))"
                      labels:
                        additionalProperties:
                          type: string
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: "leave out moorage.io/* and app.kubernetes.io/name, instance, component and managed-by: the operator sets them"
                          rule: "self.all(key, !key.startsWith('moorage.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))"
                    type: object
                  priorityClassName:
                    description: PriorityClass of the pod.
                    maxLength: 253
                    minLength: 1
                    type: string
                  resources:
                    description: "CPU and memory, as resources of a container. If omitted, it requests 100m CPU and 768Mi memory, with a limit of 768Mi memory."
                    properties:
                      claims:
                        items:
                          properties:
                            name:
                              type: string
                            request:
                              type: string
                          type: object
                        type: array
                      limits:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                          x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                          x-kubernetes-int-or-string: true
                        type: object
                    type: object
                  securityContext:
                    description: "Replaces the security context of the pod, as a whole. {} leaves user and groups to the platform."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  serviceAccountAnnotations:
                    additionalProperties:
                      type: string
                    description: "Annotations of the mover's ServiceAccount, such as eks.amazonaws.com/role-arn for a workload identity."
                    maxProperties: 64
                    type: object
                  volumeMounts:
                    description: "Mounts, as volumeMounts of a container. At most 64 items. Mount the volume elsewhere: /, /tmp, /app and /etc/moorage* hold files of Moorage."
                    items:
                      properties:
                        bindMountOptions:
                          items:
                            type: string
                          type: array
                        mountPath:
                          type: string
                        mountPropagation:
                          type: string
                        name:
                          type: string
                        readOnly:
                          type: boolean
                        recursiveReadOnly:
                          type: string
                        subPath:
                          type: string
                        subPathExpr:
                          type: string
                      required:
                      - name
                      - mountPath
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-validations:
                    - message: "mount the volume elsewhere: /, /tmp, /app and /etc/moorage* hold files of Moorage"
                      rule: "self.all(m, !(m.mountPath in ['/', '/tmp'] || m.mountPath.startsWith('/app') || m.mountPath.startsWith('/etc/moorage')))"
                  volumes:
                    description: "Volumes for volumeMounts, as volumes of a pod. At most 32 items. Rename the volume: config, tls and tmp are volumes of the operator."
                    items:
                      properties:
                        name:
                          type: string
                      required:
                      - name
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    maxItems: 32
                    type: array
                    x-kubernetes-validations:
                    - message: "rename the volume: config, tls and tmp are volumes of the operator"
                      rule: "self.all(v, !(v.name in ['config', 'tls', 'tmp']))"
                type: object
              nodes:
                default: 3
                description: "Number of storage nodes. When it is lowered, the operator drains the last nodes before it removes them. It refuses, with the condition Degraded, if the remaining nodes cannot hold the data. Defaults to 3. From 1 to 100."
                maximum: 100
                minimum: 1
                type: integer
              paused:
                default: false
                description: "If true, the operator changes nothing in the cluster and only updates its status. Defaults to false."
                type: boolean
              placement:
                default: {}
                description: Machines on which the storage nodes run.
                properties:
                  affinity:
                    description: "Affinity, as affinity of a pod (kubectl explain pod.spec.affinity). The rule of antiAffinity is added to it."
                    properties:
                      nodeAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                preference:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                  type: object
                                weight:
                                  maximum: 2147483647
                                  minimum: -2147483648
                                  type: integer
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            properties:
                              nodeSelectorTerms:
                                items:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                  type: object
                                type: array
                            type: object
                        type: object
                      podAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  type: object
                                weight:
                                  maximum: 2147483647
                                  minimum: -2147483648
                                  type: integer
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                topologyKey:
                                  type: string
                              type: object
                            type: array
                        type: object
                      podAntiAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  type: object
                                weight:
                                  maximum: 2147483647
                                  minimum: -2147483648
                                  type: integer
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                topologyKey:
                                  type: string
                              type: object
                            type: array
                        type: object
                    type: object
                  antiAffinity:
                    default: Preferred
                    description: "Whether two of these pods may run on the same machine. Required: never; a pod without a machine stays Pending. Preferred: only if no other machine is free. None: yes. Defaults to Preferred."
                    enum:
                    - None
                    - Preferred
                    - Required
                    type: string
                  nodeSelector:
                    additionalProperties:
                      type: string
                    description: "Labels that a machine must have, as nodeSelector of a pod."
                    maxProperties: 64
                    type: object
                  tolerations:
                    description: "Taints that the pods tolerate, as tolerations of a pod. At most 64 items."
                    items:
                      properties:
                        effect:
                          type: string
                        key:
                          type: string
                        operator:
                          type: string
                        tolerationSeconds:
                          type: integer
                        value:
                          type: string
                      type: object
                    maxItems: 64
                    type: array
                  topologySpreadConstraints:
                    description: "How the pods spread over failure domains, as topologySpreadConstraints of a pod. If omitted, evenly over the zones of zoneKey, as far as possible. A constraint without labelSelector selects these pods of this cluster. At most 16 items."
                    items:
                      properties:
                        labelSelector:
                          properties:
                            matchExpressions:
                              items:
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                        matchLabelKeys:
                          items:
                            type: string
                          type: array
                        maxSkew:
                          maximum: 2147483647
                          minimum: -2147483648
                          type: integer
                        minDomains:
                          maximum: 2147483647
                          minimum: -2147483648
                          type: integer
                        nodeAffinityPolicy:
                          type: string
                        nodeTaintsPolicy:
                          type: string
                        topologyKey:
                          type: string
                        whenUnsatisfiable:
                          type: string
                      required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                      type: object
                    maxItems: 16
                    type: array
                  zoneKey:
                    default: topology.kubernetes.io/zone
                    description: "Label of Kubernetes nodes that names their zone (failure domain). Pods are spread over as many zones as possible, and so are the replicas of each group. Defaults to topology.kubernetes.io/zone."
                    maxLength: 317
                    minLength: 1
                    type: string
                type: object
              podTemplate:
                description: "Additions to the pods of the storage nodes, in the form of a pod template of Kubernetes. A change restarts the nodes as updateStrategy says."
                properties:
                  metadata:
                    default: {}
                    description: Labels and annotations of the pods.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: "Annotations of the pods, in addition to those of the operator. Leave out moorage.io/*: the operator sets them."
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: "leave out moorage.io/*: the operator sets them"
                          rule: "self.all(key, !key.startsWith('moorage.io/'))"
                      labels:
                        additionalProperties:
                          type: string
                        description: "Labels of the pods, in addition to those of the operator. Leave out moorage.io/* and app.kubernetes.io/name, instance, component and managed-by: the operator sets them."
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: "leave out moorage.io/* and app.kubernetes.io/name, instance, component and managed-by: the operator sets them"
                          rule: "self.all(key, !key.startsWith('moorage.io/') && !(key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))"
                    type: object
                  spec:
                    default: {}
                    description: "Additions to the spec of the pods: see kubectl explain pod.spec."
                    properties:
                      containers:
                        description: "Additions to the container of Moorage, which is called storage-node or api-server, and further containers beside it. At most 16 items. The container storage-node or api-server can get env, envFrom, volumeMounts and securityContext only: for the rest, use spec.image, resources and config. Leave out JAVA_TOOL_OPTIONS and MOORAGE_*: use JDK_JAVA_OPTIONS for options of Java, and spec.config for settings. Mount the volume elsewhere: /, /tmp, /app, /etc/moorage* and /var/lib/moorage hold files of Moorage."
                        items:
                          properties:
                            args:
                              items:
                                type: string
                              type: array
                            command:
                              items:
                                type: string
                              type: array
                            env:
                              items:
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                                  valueFrom:
                                    properties:
                                      configMapKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                      fieldRef:
                                        properties:
                                          apiVersion:
                                            type: string
                                          fieldPath:
                                            type: string
                                        type: object
                                      fileKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          optional:
                                            type: boolean
                                          path:
                                            type: string
                                          volumeName:
                                            type: string
                                        type: object
                                      resourceFieldRef:
                                        properties:
                                          containerName:
                                            type: string
                                          divisor:
                                            pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                            x-kubernetes-int-or-string: true
                                          resource:
                                            type: string
                                        type: object
                                      secretKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                    type: object
                                required:
                                - name
                                type: object
                              maxItems: 128
                              type: array
                            envFrom:
                              items:
                                properties:
                                  configMapRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    type: object
                                  prefix:
                                    type: string
                                  secretRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    type: object
                                type: object
                              type: array
                            image:
                              type: string
                            imagePullPolicy:
                              type: string
                            lifecycle:
                              properties:
                                postStart:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          type: integer
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                preStop:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          type: integer
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                stopSignal:
                                  type: string
                              type: object
                            livenessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                grpc:
                                  properties:
                                    mode:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      type: integer
                                    service:
                                      type: string
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                    protocol:
                                      type: string
                                    scheme:
                                      type: string
                                  type: object
                                initialDelaySeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                periodSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                successThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                  type: object
                                terminationGracePeriodSeconds:
                                  type: integer
                                timeoutSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                              type: object
                            name:
                              type: string
                            ports:
                              items:
                                properties:
                                  containerPort:
                                    maximum: 65535
                                    minimum: 0
                                    type: integer
                                  hostIP:
                                    type: string
                                  hostPort:
                                    maximum: 65535
                                    minimum: 0
                                    type: integer
                                  name:
                                    type: string
                                  protocol:
                                    type: string
                                type: object
                              type: array
                            readinessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                grpc:
                                  properties:
                                    mode:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      type: integer
                                    service:
                                      type: string
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                    protocol:
                                      type: string
                                    scheme:
                                      type: string
                                  type: object
                                initialDelaySeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                periodSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                successThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                  type: object
                                terminationGracePeriodSeconds:
                                  type: integer
                                timeoutSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                              type: object
                            resizePolicy:
                              items:
                                properties:
                                  resourceName:
                                    type: string
                                  restartPolicy:
                                    type: string
                                type: object
                              type: array
                            resources:
                              properties:
                                claims:
                                  items:
                                    properties:
                                      name:
                                        type: string
                                      request:
                                        type: string
                                    type: object
                                  type: array
                                limits:
                                  additionalProperties:
                                    pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                    x-kubernetes-int-or-string: true
                                  type: object
                                requests:
                                  additionalProperties:
                                    pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                    x-kubernetes-int-or-string: true
                                  type: object
                              type: object
                            restartPolicy:
                              type: string
                            restartPolicyRules:
                              items:
                                properties:
                                  action:
                                    type: string
                                  exitCodes:
                                    properties:
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          maximum: 2147483647
                                          minimum: -2147483648
                                          type: integer
                                        type: array
                                    type: object
                                type: object
                              type: array
                            securityContext:
                              properties:
                                allowPrivilegeEscalation:
                                  type: boolean
                                appArmorProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  type: object
                                capabilities:
                                  properties:
                                    add:
                                      items:
                                        type: string
                                      type: array
                                    drop:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                privileged:
                                  type: boolean
                                procMount:
                                  type: string
                                readOnlyRootFilesystem:
                                  type: boolean
                                runAsGroup:
                                  type: integer
                                runAsNonRoot:
                                  type: boolean
                                runAsUser:
                                  type: integer
                                seLinuxOptions:
                                  properties:
                                    level:
                                      type: string
                                    role:
                                      type: string
                                    type:
                                      type: string
                                    user:
                                      type: string
                                  type: object
                                seccompProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  type: object
                                windowsOptions:
                                  properties:
                                    gmsaCredentialSpec:
                                      type: string
                                    gmsaCredentialSpecName:
                                      type: string
                                    hostProcess:
                                      type: boolean
                                    runAsUserName:
                                      type: string
                                  type: object
                              type: object
                            startupProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                grpc:
                                  properties:
                                    mode:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      type: integer
                                    service:
                                      type: string
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                    protocol:
                                      type: string
                                    scheme:
                                      type: string
                                  type: object
                                initialDelaySeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                periodSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                successThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                  type: object
                                terminationGracePeriodSeconds:
                                  type: integer
                                timeoutSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                              type: object
                            stdin:
                              type: boolean
                            stdinOnce:
                              type: boolean
                            terminationMessagePath:
                              type: string
                            terminationMessagePolicy:
                              type: string
                            tty:
                              type: boolean
                            volumeDevices:
                              items:
                                properties:
                                  devicePath:
                                    type: string
                                  name:
                                    type: string
                                type: object
                              type: array
                            volumeMounts:
                              items:
                                properties:
                                  bindMountOptions:
                                    items:
                                      type: string
                                    type: array
                                  mountPath:
                                    type: string
                                  mountPropagation:
                                    type: string
                                  name:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  recursiveReadOnly:
                                    type: string
                                  subPath:
                                    type: string
                                  subPathExpr:
                                    type: string
                                required:
                                - name
                                - mountPath
                                type: object
                              maxItems: 64
                              type: array
                            workingDir:
                              type: string
                          required:
                          - name
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-validations:
                        - message: "the container storage-node or api-server can get env, envFrom, volumeMounts and securityContext only: for the rest, use spec.image, resources and config"
                          rule: "self.all(c, !(c.name == 'storage-node' || c.name == 'api-server') || !(has(c.image) || has(c.imagePullPolicy) || has(c.command) || has(c.args) || has(c.workingDir) || has(c.ports) || has(c.resources) || has(c.livenessProbe) || has(c.readinessProbe) || has(c.startupProbe) || has(c.lifecycle) || has(c.terminationMessagePath) || has(c.terminationMessagePolicy) || has(c.restartPolicy) || has(c.restartPolicyRules) || has(c.resizePolicy) || has(c.volumeDevices) || has(c.stdin) || has(c.stdinOnce) || has(c.tty)))"
                        - message: "leave out JAVA_TOOL_OPTIONS and MOORAGE_*: use JDK_JAVA_OPTIONS for options of Java, and spec.config for settings"
                          rule: "self.all(c, !(c.name == 'storage-node' || c.name == 'api-server') || !has(c.env) || c.env.all(e, !e.name.startsWith('MOORAGE_') && e.name != 'JAVA_TOOL_OPTIONS'))"
                        - message: "mount the volume elsewhere: /, /tmp, /app, /etc/moorage* and /var/lib/moorage hold files of Moorage"
                          rule: "self.all(c, !(c.name == 'storage-node' || c.name == 'api-server') || !has(c.volumeMounts) || c.volumeMounts.all(m, m.mountPath != '/' && m.mountPath != '/tmp' && !m.mountPath.startsWith('/app') && !m.mountPath.startsWith('/etc/moorage') && !m.mountPath.startsWith('/var/lib/moorage')))"
                      dnsConfig:
                        description: DNS servers and options in addition to those of Kubernetes.
                        properties:
                          nameservers:
                            items:
                              type: string
                            type: array
                          options:
                            items:
                              properties:
                                name:
                                  type: string
                                value:
                                  type: string
                              type: object
                            type: array
                          searches:
                            items:
                              type: string
                            type: array
                        type: object
                      hostAliases:
                        description: Additional entries of the pods' /etc/hosts. At most 64 items.
                        items:
                          properties:
                            hostnames:
                              items:
                                type: string
                              type: array
                            ip:
                              type: string
                          type: object
                        maxItems: 64
                        type: array
                      initContainers:
                        description: Containers that run before the others. At most 16 items.
                        items:
                          properties:
                            args:
                              items:
                                type: string
                              type: array
                            command:
                              items:
                                type: string
                              type: array
                            env:
                              items:
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                                  valueFrom:
                                    properties:
                                      configMapKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                      fieldRef:
                                        properties:
                                          apiVersion:
                                            type: string
                                          fieldPath:
                                            type: string
                                        type: object
                                      fileKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          optional:
                                            type: boolean
                                          path:
                                            type: string
                                          volumeName:
                                            type: string
                                        type: object
                                      resourceFieldRef:
                                        properties:
                                          containerName:
                                            type: string
                                          divisor:
                                            pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                            x-kubernetes-int-or-string: true
                                          resource:
                                            type: string
                                        type: object
                                      secretKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                    type: object
                                required:
                                - name
                                type: object
                              maxItems: 128
                              type: array
                            envFrom:
                              items:
                                properties:
                                  configMapRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    type: object
                                  prefix:
                                    type: string
                                  secretRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    type: object
                                type: object
                              type: array
                            image:
                              type: string
                            imagePullPolicy:
                              type: string
                            lifecycle:
                              properties:
                                postStart:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          type: integer
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                preStop:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                        protocol:
                                          type: string
                                        scheme:
                                          type: string
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          type: integer
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          maximum: 65535
                                          minimum: 0
                                          pattern: "^[-a-z0-9]{1,15}$"
                                          x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                stopSignal:
                                  type: string
                              type: object
                            livenessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                grpc:
                                  properties:
                                    mode:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      type: integer
                                    service:
                                      type: string
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                    protocol:
                                      type: string
                                    scheme:
                                      type: string
                                  type: object
                                initialDelaySeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                periodSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                successThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                  type: object
                                terminationGracePeriodSeconds:
                                  type: integer
                                timeoutSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                              type: object
                            name:
                              type: string
                            ports:
                              items:
                                properties:
                                  containerPort:
                                    maximum: 65535
                                    minimum: 0
                                    type: integer
                                  hostIP:
                                    type: string
                                  hostPort:
                                    maximum: 65535
                                    minimum: 0
                                    type: integer
                                  name:
                                    type: string
                                  protocol:
                                    type: string
                                type: object
                              type: array
                            readinessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                grpc:
                                  properties:
                                    mode:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      type: integer
                                    service:
                                      type: string
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                    protocol:
                                      type: string
                                    scheme:
                                      type: string
                                  type: object
                                initialDelaySeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                periodSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                successThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                  type: object
                                terminationGracePeriodSeconds:
                                  type: integer
                                timeoutSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                              type: object
                            resizePolicy:
                              items:
                                properties:
                                  resourceName:
                                    type: string
                                  restartPolicy:
                                    type: string
                                type: object
                              type: array
                            resources:
                              properties:
                                claims:
                                  items:
                                    properties:
                                      name:
                                        type: string
                                      request:
                                        type: string
                                    type: object
                                  type: array
                                limits:
                                  additionalProperties:
                                    pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                    x-kubernetes-int-or-string: true
                                  type: object
                                requests:
                                  additionalProperties:
                                    pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                    x-kubernetes-int-or-string: true
                                  type: object
                              type: object
                            restartPolicy:
                              type: string
                            restartPolicyRules:
                              items:
                                properties:
                                  action:
                                    type: string
                                  exitCodes:
                                    properties:
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          maximum: 2147483647
                                          minimum: -2147483648
                                          type: integer
                                        type: array
                                    type: object
                                type: object
                              type: array
                            securityContext:
                              properties:
                                allowPrivilegeEscalation:
                                  type: boolean
                                appArmorProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  type: object
                                capabilities:
                                  properties:
                                    add:
                                      items:
                                        type: string
                                      type: array
                                    drop:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                privileged:
                                  type: boolean
                                procMount:
                                  type: string
                                readOnlyRootFilesystem:
                                  type: boolean
                                runAsGroup:
                                  type: integer
                                runAsNonRoot:
                                  type: boolean
                                runAsUser:
                                  type: integer
                                seLinuxOptions:
                                  properties:
                                    level:
                                      type: string
                                    role:
                                      type: string
                                    type:
                                      type: string
                                    user:
                                      type: string
                                  type: object
                                seccompProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  type: object
                                windowsOptions:
                                  properties:
                                    gmsaCredentialSpec:
                                      type: string
                                    gmsaCredentialSpecName:
                                      type: string
                                    hostProcess:
                                      type: boolean
                                    runAsUserName:
                                      type: string
                                  type: object
                              type: object
                            startupProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                grpc:
                                  properties:
                                    mode:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      type: integer
                                    service:
                                      type: string
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                    protocol:
                                      type: string
                                    scheme:
                                      type: string
                                  type: object
                                initialDelaySeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                periodSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                successThreshold:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      maximum: 65535
                                      minimum: 0
                                      pattern: "^[-a-z0-9]{1,15}$"
                                      x-kubernetes-int-or-string: true
                                  type: object
                                terminationGracePeriodSeconds:
                                  type: integer
                                timeoutSeconds:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                              type: object
                            stdin:
                              type: boolean
                            stdinOnce:
                              type: boolean
                            terminationMessagePath:
                              type: string
                            terminationMessagePolicy:
                              type: string
                            tty:
                              type: boolean
                            volumeDevices:
                              items:
                                properties:
                                  devicePath:
                                    type: string
                                  name:
                                    type: string
                                type: object
                              type: array
                            volumeMounts:
                              items:
                                properties:
                                  bindMountOptions:
                                    items:
                                      type: string
                                    type: array
                                  mountPath:
                                    type: string
                                  mountPropagation:
                                    type: string
                                  name:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  recursiveReadOnly:
                                    type: string
                                  subPath:
                                    type: string
                                  subPathExpr:
                                    type: string
                                required:
                                - name
                                - mountPath
                                type: object
                              maxItems: 64
                              type: array
                            workingDir:
                              type: string
                          required:
                          - name
                          - image
                          type: object
                        maxItems: 16
                        type: array
                      priorityClassName:
                        description: PriorityClass of the pods.
                        maxLength: 253
                        minLength: 1
                        type: string
                      runtimeClassName:
                        description: RuntimeClass of the pods.
                        maxLength: 253
                        minLength: 1
                        type: string
                      schedulerName:
                        description: "Scheduler of the pods. If omitted, that of Kubernetes."
                        maxLength: 253
                        minLength: 1
                        type: string
                      securityContext:
                        description: "Replaces the security context that the operator gives to the pods, as a whole. {} leaves user and groups to the platform."
                        properties:
                          appArmorProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            type: object
                          fsGroup:
                            type: integer
                          fsGroupChangePolicy:
                            type: string
                          runAsGroup:
                            type: integer
                          runAsNonRoot:
                            type: boolean
                          runAsUser:
                            type: integer
                          seLinuxChangePolicy:
                            type: string
                          seLinuxOptions:
                            properties:
                              level:
                                type: string
                              role:
                                type: string
                              type:
                                type: string
                              user:
                                type: string
                            type: object
                          seccompProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            type: object
                          supplementalGroups:
                            items:
                              type: integer
                            type: array
                          supplementalGroupsPolicy:
                            type: string
                          sysctls:
                            items:
                              properties:
                                name:
                                  type: string
                                value:
                                  type: string
                              type: object
                            type: array
                          windowsOptions:
                            properties:
                              gmsaCredentialSpec:
                                type: string
                              gmsaCredentialSpecName:
                                type: string
                              hostProcess:
                                type: boolean
                              runAsUserName:
                                type: string
                            type: object
                        type: object
                      volumes:
                        description: "Volumes that the containers below mount. At most 32 items. Rename the volume: config, data, tls, server-tls, s3-encryption-keys and tmp are volumes of the operator."
                        items:
                          properties:
                            awsElasticBlockStore:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            azureDisk:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            azureFile:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            cephfs:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            cinder:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            configMap:
                              properties:
                                defaultMode:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                defaultUser:
                                  type: integer
                                items:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      mode:
                                        maximum: 2147483647
                                        minimum: 0
                                        type: integer
                                      path:
                                        type: string
                                      user:
                                        type: integer
                                    type: object
                                  type: array
                                name:
                                  type: string
                                optional:
                                  type: boolean
                              type: object
                            csi:
                              properties:
                                driver:
                                  type: string
                                fsType:
                                  type: string
                                nodePublishSecretRef:
                                  properties:
                                    name:
                                      type: string
                                  type: object
                                readOnly:
                                  type: boolean
                                volumeAttributes:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                            downwardAPI:
                              properties:
                                defaultMode:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                defaultUser:
                                  type: integer
                                items:
                                  items:
                                    properties:
                                      fieldRef:
                                        properties:
                                          apiVersion:
                                            type: string
                                          fieldPath:
                                            type: string
                                        type: object
                                      mode:
                                        maximum: 2147483647
                                        minimum: 0
                                        type: integer
                                      path:
                                        type: string
                                      resourceFieldRef:
                                        properties:
                                          containerName:
                                            type: string
                                          divisor:
                                            pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                            x-kubernetes-int-or-string: true
                                          resource:
                                            type: string
                                        type: object
                                      user:
                                        type: integer
                                    type: object
                                  type: array
                              type: object
                            emptyDir:
                              properties:
                                medium:
                                  type: string
                                mode:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                sizeLimit:
                                  pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                  x-kubernetes-int-or-string: true
                              type: object
                            ephemeral:
                              properties:
                                volumeClaimTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties:
                                            type: string
                                          type: object
                                        creationTimestamp:
                                          type: string
                                        deletionGracePeriodSeconds:
                                          type: integer
                                        deletionTimestamp:
                                          type: string
                                        finalizers:
                                          items:
                                            type: string
                                          type: array
                                        generateName:
                                          type: string
                                        generation:
                                          type: integer
                                        labels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                        managedFields:
                                          items:
                                            properties:
                                              apiVersion:
                                                type: string
                                              fieldsType:
                                                type: string
                                              fieldsV1:
                                                type: object
                                              manager:
                                                type: string
                                              operation:
                                                type: string
                                              subresource:
                                                type: string
                                              time:
                                                type: string
                                            type: object
                                          type: array
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        ownerReferences:
                                          items:
                                            properties:
                                              apiVersion:
                                                type: string
                                              blockOwnerDeletion:
                                                type: boolean
                                              controller:
                                                type: boolean
                                              kind:
                                                type: string
                                              name:
                                                type: string
                                              uid:
                                                type: string
                                            type: object
                                          type: array
                                        resourceVersion:
                                          type: string
                                        selfLink:
                                          type: string
                                        uid:
                                          type: string
                                      type: object
                                    spec:
                                      properties:
                                        accessModes:
                                          items:
                                            type: string
                                          type: array
                                        dataSource:
                                          properties:
                                            apiGroup:
                                              type: string
                                            kind:
                                              type: string
                                            name:
                                              type: string
                                          type: object
                                        dataSourceRef:
                                          properties:
                                            apiGroup:
                                              type: string
                                            kind:
                                              type: string
                                            name:
                                              type: string
                                            namespace:
                                              type: string
                                          type: object
                                        resources:
                                          properties:
                                            limits:
                                              additionalProperties:
                                                pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                x-kubernetes-int-or-string: true
                                              type: object
                                            requests:
                                              additionalProperties:
                                                pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                x-kubernetes-int-or-string: true
                                              type: object
                                          type: object
                                        selector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        storageClassName:
                                          type: string
                                        volumeAttributesClassName:
                                          type: string
                                        volumeMode:
                                          type: string
                                        volumeName:
                                          type: string
                                      type: object
                                  type: object
                              type: object
                            fc:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            flexVolume:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            flocker:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            gcePersistentDisk:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            gitRepo:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            glusterfs:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            hostPath:
                              properties:
                                path:
                                  type: string
                                type:
                                  type: string
                              type: object
                            image:
                              properties:
                                pullPolicy:
                                  type: string
                                reference:
                                  type: string
                              type: object
                            iscsi:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            name:
                              type: string
                            nfs:
                              properties:
                                path:
                                  type: string
                                readOnly:
                                  type: boolean
                                server:
                                  type: string
                              type: object
                            persistentVolumeClaim:
                              properties:
                                claimName:
                                  type: string
                                readOnly:
                                  type: boolean
                              type: object
                            photonPersistentDisk:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            portworxVolume:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            projected:
                              properties:
                                defaultMode:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                defaultUser:
                                  type: integer
                                sources:
                                  items:
                                    properties:
                                      clusterTrustBundle:
                                        properties:
                                          labelSelector:
                                            properties:
                                              matchExpressions:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      items:
                                                        type: string
                                                      type: array
                                                  type: object
                                                type: array
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                          path:
                                            type: string
                                          signerName:
                                            type: string
                                          user:
                                            type: integer
                                        type: object
                                      configMap:
                                        properties:
                                          items:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                mode:
                                                  maximum: 2147483647
                                                  minimum: 0
                                                  type: integer
                                                path:
                                                  type: string
                                                user:
                                                  type: integer
                                              type: object
                                            type: array
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                      downwardAPI:
                                        properties:
                                          items:
                                            items:
                                              properties:
                                                fieldRef:
                                                  properties:
                                                    apiVersion:
                                                      type: string
                                                    fieldPath:
                                                      type: string
                                                  type: object
                                                mode:
                                                  maximum: 2147483647
                                                  minimum: 0
                                                  type: integer
                                                path:
                                                  type: string
                                                resourceFieldRef:
                                                  properties:
                                                    containerName:
                                                      type: string
                                                    divisor:
                                                      pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                                                      x-kubernetes-int-or-string: true
                                                    resource:
                                                      type: string
                                                  type: object
                                                user:
                                                  type: integer
                                              type: object
                                            type: array
                                        type: object
                                      podCertificate:
                                        properties:
                                          certificateChainPath:
                                            type: string
                                          credentialBundlePath:
                                            type: string
                                          keyPath:
                                            type: string
                                          keyType:
                                            type: string
                                          maxExpirationSeconds:
                                            maximum: 2147483647
                                            minimum: 0
                                            type: integer
                                          signerName:
                                            type: string
                                          user:
                                            type: integer
                                          userAnnotations:
                                            additionalProperties:
                                              type: string
                                            type: object
                                        type: object
                                      secret:
                                        properties:
                                          items:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                mode:
                                                  maximum: 2147483647
                                                  minimum: 0
                                                  type: integer
                                                path:
                                                  type: string
                                                user:
                                                  type: integer
                                              type: object
                                            type: array
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        type: object
                                      serviceAccountToken:
                                        properties:
                                          audience:
                                            type: string
                                          expirationSeconds:
                                            type: integer
                                          path:
                                            type: string
                                          user:
                                            type: integer
                                        type: object
                                    type: object
                                  type: array
                              type: object
                            quobyte:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            rbd:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            scaleIO:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            secret:
                              properties:
                                defaultMode:
                                  maximum: 2147483647
                                  minimum: 0
                                  type: integer
                                defaultUser:
                                  type: integer
                                items:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      mode:
                                        maximum: 2147483647
                                        minimum: 0
                                        type: integer
                                      path:
                                        type: string
                                      user:
                                        type: integer
                                    type: object
                                  type: array
                                optional:
                                  type: boolean
                                secretName:
                                  type: string
                              type: object
                            storageos:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            vsphereVolume:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                          - name
                          type: object
                        maxItems: 32
                        type: array
                        x-kubernetes-validations:
                        - message: "rename the volume: config, data, tls, server-tls, s3-encryption-keys and tmp are volumes of the operator"
                          rule: "self.all(v, !(v.name in ['config', 'data', 'tls', 'server-tls', 's3-encryption-keys', 'tmp']))"
                    type: object
                type: object
                x-kubernetes-validations:
                - fieldPath: .spec.containers
                  message: "a container needs an image, except storage-node, which the operator creates"
                  rule: "!has(self.spec) || !has(self.spec.containers) || self.spec.containers.all(c, has(c.image) || c.name == 'storage-node')"
              rebalancing:
                default: {}
                description: "How fast the mover moves data, for example from full storage nodes to new ones."
                properties:
                  bytesPerSecond:
                    anyOf:
                    - type: integer
                    - type: string
                    default: 50Mi
                    description: "Largest average rate of all jobs of the mover together, in bytes per second: relocations, backups, restores, replication and verification. Each replica copies the data at this rate. 0 stops relocations and leaves the other jobs unpaced. Defaults to 50Mi. Must be 0 or a quantity of at least 1Mi, such as 50Mi."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "must be 0 or a quantity of at least 1Mi, such as 50Mi"
                      rule: isQuantity(string(self)) && (quantity(string(self)).compareTo(quantity('0')) == 0 || quantity(string(self)).compareTo(quantity('1Mi')) >= 0)
                  codeAfter:
                    default: 1h
                    description: "How old data must be before erasure coding replaces its copies. Younger data is often overwritten or deleted. Defaults to 1h. Must be a duration from 0s to 8760h, such as 1h."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 0s to 8760h, such as 1h"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) <= duration('8760h')"
                type: object
              resources:
                description: "CPU and memory of each storage node, as resources of a container. If omitted, it requests 250m CPU and 1Gi memory, with a limit of 1Gi memory."
                properties:
                  claims:
                    items:
                      properties:
                        name:
                          type: string
                        request:
                          type: string
                      type: object
                    type: array
                  limits:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                      x-kubernetes-int-or-string: true
                    type: object
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$"
                      x-kubernetes-int-or-string: true
                    type: object
                type: object
              selfHealing:
                default: {}
                description: How the operator reacts to failed nodes and damaged disks.
                properties:
                  replaceAfter:
                    default: 10m
                    description: "How long a storage node may be unreachable before its replicas are rebuilt on other nodes. Longer than a machine takes to restart, because each rebuild copies a whole group. A replica that still answers its leader is not rebuilt. Defaults to 10m. Must be a duration from 30s to 168h, such as 10m."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 30s to 168h, such as 10m"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('30s') && duration(self) <= duration('168h')"
                  replaceDiskAfter:
                    description: "How long a storage node may be unreachable, while no machine can run its pod, before the operator deletes its PersistentVolumeClaim. It then starts with an empty disk, on another machine if need be, and copies its data from the others. For local disks, which are lost with their machine. If omitted, never, because other disks come back. Must be a duration from 1m to 8760h, such as 1h."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 1m to 8760h, such as 1h"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1m') && duration(self) <= duration('8760h')"
                  scrubSchedule:
                    description: "When storage nodes read all of their data and verify its checksums, as a cron schedule in UTC. They repair damaged copies from other replicas. The rate is limited by scrub.bytes-per-second in spec.config (default 32MiB). A scrub that cannot start within 6 hours is skipped. Also without it, each node scrubs every 30 days (scrub.interval in spec.config). Must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly."
                    maxLength: 128
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly"
                      rule: "self.matches(r'(?i)^(@(hourly|daily|midnight|weekly|monthly|yearly|annually)|([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)* +([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?)* +([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?(,([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?)*)$')"
                type: object
              sites:
                description: Other clusters and object stores to which Volumes of this cluster may replicate. At most 16 items. Each site needs its own name.
                items:
                  properties:
                    addressingStyle:
                      description: "Where S3 requests name the bucket: Path, or VirtualHost for bucket.endpoint. If omitted, Path if there is an endpoint. Is only for a site of type S3."
                      enum:
                      - Path
                      - VirtualHost
                      type: string
                    credentialsSecretRef:
                      description: "Secret with the entries accessKeyId and secretAccessKey, and ca.crt if no public authority has issued the site's certificate. In another cluster, the user needs an Admin grant for each target volume. Not needed for type S3 with workload identity. Is needed for a site of type Moorage."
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
                      description: "URL of the other cluster's REST API, or of the object store. With http://, data and credentials are not encrypted."
                      maxLength: 512
                      minLength: 1
                      pattern: "^https?://[!-~]+$"
                      type: string
                    name:
                      description: Name by which Volumes refer to the site.
                      maxLength: 63
                      minLength: 1
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                      type: string
                    region:
                      description: Region of the buckets. Required by some object stores.
                      maxLength: 64
                      minLength: 1
                      type: string
                    type:
                      default: Moorage
                      description: "Moorage: another cluster, whose standby volumes can be promoted. S3: any object store with the S3 API. Defaults to Moorage."
                      enum:
                      - Moorage
                      - S3
                      type: string
                  required:
                  - endpoint
                  - name
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .credentialsSecretRef
                    message: is needed for a site of type Moorage
                    rule: has(self.credentialsSecretRef) || has(self.type) && self.type == 'S3'
                  - fieldPath: .addressingStyle
                    message: is only for a site of type S3
                    rule: '!has(self.addressingStyle) || has(self.type) && self.type == ''S3'''
                maxItems: 16
                type: array
                x-kubernetes-validations:
                - message: each site needs its own name
                  rule: "self.all(a, self.exists_one(b, a.name == b.name))"
              snapshots:
                description: "Creates and deletes snapshots by a schedule, of each Volume that has no spec.snapshots of its own."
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
              storage:
                default: {}
                description: Disk of each storage node.
                properties:
                  maxSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: "Size up to which the operator enlarges the PersistentVolumeClaims by itself. All grow by half when one disk is within 10 percentage points of warnUsedPercent. The StorageClass must allow volume expansion. If omitted, or not above size, they grow only with size. Must be a quantity of at least 1Gi, such as 1Ti."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "must be a quantity of at least 1Gi, such as 1Ti"
                      rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Gi')) >= 0
                  overcommitPercent:
                    description: "Limit for the sum of size times replicas of all Volumes, in percent of the disk space: 200 promises each byte twice. A new Volume or a larger size beyond it is refused; existing Volumes keep serving. Volumes without a size do not count. If omitted, there is no limit. From 1 to 100000."
                    maximum: 100000
                    minimum: 1
                    type: integer
                  size:
                    anyOf:
                    - type: integer
                    - type: string
                    default: 10Gi
                    description: "Size of each storage node's PersistentVolumeClaim. Can be raised if the StorageClass allows volume expansion. Cannot be lowered. Defaults to 10Gi. Must be a quantity of at least 1Gi, such as 100Gi."
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: "must be a quantity of at least 1Gi, such as 100Gi"
                      rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Gi')) >= 0
                    - message: "cannot shrink: sizes only grow"
                      messageExpression: "'cannot shrink from ' + string(oldSelf) + ' to ' + string(self) + ': sizes only grow'"
                      rule: quantity(string(self)).compareTo(quantity(string(oldSelf))) >= 0
                  storageClassName:
                    description: "StorageClass of the PersistentVolumeClaims. If omitted, the default StorageClass. Can be changed only while no claim is bound."
                    maxLength: 253
                    minLength: 1
                    type: string
                  warnUsedPercent:
                    description: "Use of any one disk, in percent, from which the condition SpaceLow is True. If omitted, 80. From 20 to 99."
                    maximum: 99
                    minimum: 20
                    type: integer
                  whenDeleted:
                    default: Retain
                    description: "What happens to the PersistentVolumeClaims, and so to the data, when the StorageCluster is deleted. Defaults to Retain."
                    enum:
                    - Delete
                    - Retain
                    type: string
                  whenMachineDrained:
                    default: Retain
                    description: "What happens to the PersistentVolumeClaim of a storage node whose machine is drained. Retain: the node returns with its disk. Delete, for local disks of machines that are replaced: a node on a cordoned machine first moves its replicas to other nodes, and the drain waits for that; then it starts elsewhere with an empty disk. Delete needs one storage node more than replicas. Defaults to Retain."
                    enum:
                    - Delete
                    - Retain
                    type: string
                  whenScaled:
                    default: Retain
                    description: What happens to the PersistentVolumeClaim of a storage node that was drained and removed. Defaults to Retain.
                    enum:
                    - Delete
                    - Retain
                    type: string
                type: object
              tls:
                default: {}
                description: TLS certificates with which the processes of the cluster authenticate each other and encrypt their connections.
                properties:
                  caSecretName:
                    description: "Secret in the same namespace with a CA of your own: its certificate in tls.crt and its key in tls.key, as cert-manager writes them. If omitted, the operator creates a CA. After a change, the operator moves the cluster to the new CA without an interruption."
                    maxLength: 253
                    minLength: 1
                    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                    type: string
                  certificateLifetime:
                    default: 2160h
                    description: "How long the certificates of the cluster's processes are valid. The operator renews them after two thirds of this time, without restarts. Defaults to 2160h. Must be a duration from 1h to 8760h, such as 2160h."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 1h to 8760h, such as 2160h"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1h') && duration(self) <= duration('8760h')"
                type: object
              updateStrategy:
                default: {}
                description: "How storage nodes restart after a change of image, config, resources or placement."
                properties:
                  nodeTimeout:
                    default: 15m
                    description: "How long a restarted node may take to catch up before the update is reported as stuck, by the condition Progressing. The update continues when the node has recovered. Defaults to 15m. Must be a duration from 1m to 24h, such as 15m."
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: "must be a duration from 1m to 24h, such as 15m"
                      rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('1m') && duration(self) <= duration('24h')"
                  type:
                    default: RollingUpdate
                    description: "RollingUpdate: the operator restarts one node at a time, and the next one when all groups have caught up. OnDelete: a node gets the change when its pod is deleted by hand. Defaults to RollingUpdate."
                    enum:
                    - OnDelete
                    - RollingUpdate
                    type: string
                  windows:
                    description: "Times at which updates may restart pods. Outside of them, changes of image, config, resources, placement and podTemplate wait, and a started update pauses; healing and scaling continue. A cluster that is not Ready is updated at once. If omitted, updates may start at any time. At most 16 items."
                    items:
                      properties:
                        duration:
                          description: "How long the window is open. Must be a duration from 10m to 168h, such as 4h."
                          maxLength: 32
                          type: string
                          x-kubernetes-validations:
                          - message: "must be a duration from 10m to 168h, such as 4h"
                            rule: "self.matches(r'^([0-9]+([.][0-9]+)?(h|m|s|ms))+$') && duration(self) >= duration('10m') && duration(self) <= duration('168h')"
                        start:
                          description: "When the window opens, as a cron schedule such as \"0 22 * * sat\". Must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly."
                          maxLength: 128
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: "must be a cron schedule of five fields (minute hour day month weekday) such as \"0 3 * * 0\", or @hourly, @daily, @weekly, @monthly, @yearly"
                            rule: "self.matches(r'(?i)^(@(hourly|daily|midnight|weekly|monthly|yearly|annually)|([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)* +([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)* +([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?)* +([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?(,([*]|([0-7]|sun|mon|tue|wed|thu|fri|sat)(-([0-7]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?)*)$')"
                        timeZone:
                          default: Etc/UTC
                          description: "Time zone of start: a name of the IANA database, such as Europe/Berlin. Defaults to Etc/UTC."
                          maxLength: 64
                          minLength: 1
                          pattern: "^[A-Za-z0-9_+/-]+$"
                          type: string
                      required:
                      - duration
                      - start
                      type: object
                    maxItems: 16
                    type: array
                type: object
              vaultAddresses:
                description: URLs that Volumes may name in spec.encryption.vault.address. These servers get tokens and data keys. At most 16 items.
                items:
                  type: string
                maxItems: 16
                type: array
            type: object
            x-kubernetes-validations:
            - fieldPath: .groups
              message: "a group cannot have more replicas than the cluster has nodes: raise spec.nodes or lower replicas"
              rule: "!has(self.groups) || self.groups.all(group, group.replicas <= self.nodes)"
            - fieldPath: .autoscaling
              message: "a group cannot have more replicas than autoscaling.minNodes: raise minNodes or lower replicas"
              rule: "!has(self.autoscaling) || !has(self.groups) || self.groups.all(group, group.replicas <= self.autoscaling.minNodes)"
          status:
            default:
              observedGeneration: -1
            description: "Observed state, written by the operator."
            properties:
              api:
                description: State of the API servers.
                properties:
                  endpoint:
                    description: "URL of the REST API inside of the Kubernetes cluster. In a local cluster, URL on this machine."
                    type: string
                  externalEndpoint:
                    description: "URL of the REST API from outside of Kubernetes. Absent until the Gateway has accepted its route, or the Service has a load balancer or an external IP address."
                    type: string
                  externalS3Endpoint:
                    description: "As externalEndpoint, for S3."
                    type: string
                  hiddenClients:
                    description: Why the API servers cannot see the addresses of outside clients. Absent if no cause is known.
                    type: string
                  readyReplicas:
                    description: Number of API servers that are ready.
                    type: integer
                  replicas:
                    description: Desired number of API servers.
                    type: integer
                  s3Endpoint:
                    description: "URL of the S3 API, reachable from the same places as endpoint."
                    type: string
                type: object
              capacityBytes:
                description: "Disk space of all storage nodes together, in bytes. A shared disk counts once."
                format: int64
                type: integer
              coldStores:
                description: "The stores of spec.coldStores, and removed ones until they are empty."
                items:
                  properties:
                    bytes:
                      type: integer
                    id:
                      type: string
                    movedTo:
                      type: string
                    problem:
                      type: string
                    store:
                      properties:
                        addressingStyle:
                          enum:
                          - Path
                          - VirtualHost
                          type: string
                        credentialsSecretRef:
                          properties:
                            name:
                              maxLength: 253
                              minLength: 1
                              pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                              type: string
                          required:
                          - name
                          type: object
                        endpoint:
                          maxLength: 512
                          minLength: 1
                          pattern: "^https?://[!-~]+$"
                          type: string
                        name:
                          maxLength: 63
                          minLength: 1
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                          type: string
                        region:
                          maxLength: 64
                          minLength: 1
                          type: string
                        url:
                          maxLength: 1024
                          minLength: 1
                          pattern: "^((s3|gs|azblob)://[a-z0-9][a-z0-9._-]*[a-z0-9](/[!-~]*)?|file:///[!-~]+)$"
                          type: string
                      required:
                      - name
                      - url
                      type: object
                    warning:
                      type: string
                  type: object
                type: array
              conditions:
                description: "Conditions of the types Ready, Progressing (the operator is changing something), Degraded (it works, but differs from the spec) and SpaceLow (disks fill up, or are overcommitted). Deployment tools wait while Reconciling is true, and fail when Stalled is true."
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
              deletedVolumes:
                description: "Volumes that were deleted and whose data the storage nodes still have. A new Volume of the same name adopts the data. At most 100, sorted by the time at which their data is deleted."
                items:
                  properties:
                    deletedTime:
                      format: date-time
                      type: string
                    entries:
                      type: integer
                    expirationTime:
                      format: date-time
                      type: string
                    group:
                      type: string
                    logicalBytes:
                      format: int64
                      type: integer
                    message:
                      type: string
                    name:
                      type: string
                  required:
                  - name
                  type: object
                type: array
              furtherProblems:
                description: "Problems besides the one that the condition Degraded shows, one for each reason."
                items:
                  properties:
                    message:
                      description: The message that the condition would have.
                      type: string
                    reason:
                      description: The reason that the condition would have.
                      type: string
                  required:
                  - message
                  - reason
                  type: object
                type: array
              groups:
                description: State of each Raft group and of its replicas.
                items:
                  properties:
                    change:
                      type: string
                    dedicated:
                      type: boolean
                    erasureCode:
                      type: string
                    formerIds:
                      items:
                        type: string
                      type: array
                    id:
                      type: string
                    leader:
                      type: string
                    members:
                      items:
                        properties:
                          lag:
                            type: integer
                          missingExtents:
                            type: integer
                          node:
                            type: string
                          nodeId:
                            type: string
                          role:
                            type: string
                          state:
                            type: string
                        required:
                        - node
                        - nodeId
                        type: object
                      type: array
                      x-kubernetes-list-map-keys:
                      - nodeId
                      x-kubernetes-list-type: map
                    readyReplicas:
                      type: integer
                    replicas:
                      type: integer
                    storedBytes:
                      format: int64
                      type: integer
                    system:
                      type: boolean
                    volumes:
                      type: integer
                  required:
                  - id
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              healing:
                description: Copies and shards that storage nodes are fetching again. Absent if none is missing.
                properties:
                  message:
                    type: string
                  movedBytes:
                    format: int64
                    type: integer
                  remainingBytes:
                    format: int64
                    type: integer
                  remainingSeconds:
                    type: integer
                  startTime:
                    format: date-time
                    type: string
                type: object
              image:
                description: Container image of the storage nodes. Absent while they run different ones.
                type: string
              lastScaleTime:
                description: When autoscaling last changed the number of storage nodes.
                format: date-time
                type: string
              lastScrubTime:
                description: "When the last storage node finished its latest scrub: all data had been verified by then. Absent if a node is scrubbing or never has."
                format: date-time
                type: string
              logicalBytes:
                description: "What users stored: the sum of the sizes of all entries of all Volumes, without replication, in bytes."
                format: int64
                type: integer
              moverAddress:
                description: host:port at which API servers ask the mover for its jobs.
                type: string
              nodes:
                description: State of each storage node.
                items:
                  properties:
                    capacityBytes:
                      format: int64
                      type: integer
                    freeBytes:
                      format: int64
                      type: integer
                    id:
                      type: string
                    leaders:
                      type: integer
                    machine:
                      type: string
                    name:
                      type: string
                    replicas:
                      type: integer
                    scrub:
                      properties:
                        bad:
                          type: integer
                        finishedAt:
                          type: string
                        startedAt:
                          type: string
                        verifiedBytes:
                          format: int64
                          type: integer
                      type: object
                    silentSince:
                      format: date-time
                      type: string
                    state:
                      type: string
                    version:
                      type: string
                    zone:
                      type: string
                  required:
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              observedGeneration:
                description: metadata.generation of the spec that the operator processed last.
                type: integer
              promisedBytes:
                description: "Disk space that Volumes were promised: the sum of size times replicas, in bytes. Absent without spec.storage.overcommitPercent."
                format: int64
                type: integer
              readyNodes:
                description: Number of storage nodes in state Ready or Cordoned.
                type: integer
              rebalancing:
                description: Data that is moving from full storage nodes to empty ones. Absent if none is.
                properties:
                  message:
                    description: "What moves where, and why."
                    type: string
                  movedBytes:
                    description: "Bytes moved since then, without replication."
                    format: int64
                    type: integer
                  remainingBytes:
                    description: "Estimated bytes that are still to be moved, without replication."
                    format: int64
                    type: integer
                  remainingSeconds:
                    description: "Estimated seconds until then, at the present rate; 0 if unknown."
                    type: integer
                  startTime:
                    description: When the move began.
                    format: date-time
                    type: string
                type: object
              release:
                description: Operator version and default image to which all pods were last updated.
                type: string
              selector:
                description: "Label selector of the storage nodes' pods, for the scale subresource."
                type: string
              storageClassEditable:
                description: "True while spec.storage.storageClassName may change: no claim is bound, or a refused change has to be undone. Otherwise absent."
                type: boolean
              tls:
                description: State of the cluster's certificates.
                properties:
                  caRotation:
                    description: "Step of the change to a new CA. TrustingNew: all pods learn to trust the new CA beside the old one. TrustingBoth: certificates are issued by the new CA, and the old one is still trusted. Absent if the CA is not being changed."
                    type: string
                  caRotationTime:
                    description: When this step of the change to a new CA started.
                    format: date-time
                    type: string
                  certificates:
                    description: "The CA, each certificate that the operator issued, and the one that spec.api.tls names."
                    items:
                      properties:
                        expirationTime:
                          description: When the certificate expires. The operator renews its own after two thirds of their lifetime.
                          format: date-time
                          type: string
                        name:
                          description: Name of the Secret with the certificate.
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                type: object
              update:
                description: The rolling update in progress. Absent if there is none.
                properties:
                  currentNode:
                    description: Name of the storage node that is being updated.
                    type: string
                  message:
                    description: What the update is waiting for.
                    type: string
                  nodeStartedTime:
                    description: When the update of currentNode started.
                    format: date-time
                    type: string
                  updatedNodes:
                    description: Number of storage nodes with the new pod template.
                    type: integer
                type: object
              updatingTo:
                description: The release to which the cluster is being updated. Other clusters wait meanwhile. Absent if there is none.
                type: string
              usedBytes:
                description: "Used disk space of all storage nodes together, in bytes."
                format: int64
                type: integer
              usedPercent:
                description: usedBytes in percent of capacityBytes.
                type: integer
              verifiedTime:
                description: "All data on the storage nodes has been written, or verified by a scrub, since this time. It stays as it is while a node does not answer."
                format: date-time
                type: string
              version:
                description: Version of Moorage on the storage nodes. Absent while they run different ones.
                type: string
              volumes:
                description: Number of Volumes in this cluster.
                type: integer
              volumesWithLostKeys:
                description: Volumes with objects that need a key for SSE-S3 which the cluster's Secrets lack. At most 100.
                items:
                  type: string
                type: array
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: "metadata.name must have at most 40 characters, because the names of pods begin with it"
          rule: size(self.metadata.name) <= 40
        - message: "metadata.name must be a DNS label: lower case letters, digits and hyphens"
          rule: "self.metadata.name.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
        - fieldPath: .spec.storage.storageClassName
          message: "cannot be changed: make a new StorageCluster with the other class and copy the data. Only a cluster without bound claims, which has status.storageClassEditable, can change its class"
          reason: FieldValueForbidden
          rule: "(has(self.spec.storage.storageClassName) ? self.spec.storage.storageClassName : '') == (has(oldSelf.spec.storage.storageClassName) ? oldSelf.spec.storage.storageClassName : '') || has(oldSelf.status) && has(oldSelf.status.storageClassEditable)"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.nodes
        statusReplicasPath: .status.readyNodes
      status: {}
  - name: v1alpha1
    schema:
      openAPIV3Schema:
        type: object
        x-kubernetes-preserve-unknown-fields: true
    served: false
    storage: false
