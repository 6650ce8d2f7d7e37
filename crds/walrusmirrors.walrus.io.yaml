---
# Made by `npm run crds` from operator/api/schemas/mirrorSchema.ts.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: walrusmirrors.walrus.io
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: walrus.io
  names:
    kind: WalrusMirror
    listKind: WalrusMirrorList
    plural: walrusmirrors
    singular: walrusmirror
    shortNames:
      - wmirror
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Mirrored
          type: integer
          jsonPath: .status.mirroredTopics
        - name: Cut-Over
          type: integer
          jsonPath: .status.cutOverTopics
        - name: Lag-Records
          type: integer
          jsonPath: .status.lagRecords
        - name: Lag-Seconds
          type: integer
          jsonPath: .status.lagSeconds
        - name: Workers
          type: integer
          jsonPath: .status.readyWorkers
          priority: 1
        - name: Cluster
          type: string
          jsonPath: .spec.cluster
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Why
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
      schema:
        openAPIV3Schema:
          description: Copies topics into a WalrusCluster, with the same offsets (walrus.io/v1alpha1).
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: metadata.name must be lower-case letters, digits and hyphens, and begin with a letter, because pods are named
                after it
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
              properties:
                name:
                  type: string
                  maxLength: 40
            spec:
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  message: "cluster cannot be changed: create another WalrusMirror"
                - rule: "!has(oldSelf.cutovers) || oldSelf.cutovers.all(topic, has(self.cutovers) && topic in self.cutovers &&
                    (oldSelf.cutovers[topic] != 'Failover' || self.cutovers[topic] == 'Failover'))"
                  message: "cutovers are irreversible: an entry cannot be removed, nor changed from Failover"
              type: object
              required:
                - cluster
                - source
              properties:
                cluster:
                  type: string
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: "must be the name of a WalrusCluster: lower-case letters, digits and hyphens"
                  description: The destination WalrusCluster, in the same namespace.
                source:
                  type: object
                  description: The Kafka or Walrus cluster to copy. It is only read.
                  required:
                    - bootstrapServers
                  properties:
                    bootstrapServers:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      minItems: 1
                      description: Brokers of the source, each as HOST:PORT.
                      items:
                        type: string
                        maxLength: 260
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([-A-Za-z0-9_.]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}$')
                            message: must be an address, HOST:PORT
                    secretName:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: "must be an object name: lower-case letters, digits, hyphens and dots"
                      description: "A Secret in the same namespace with client.properties and the files that it names by relative paths. Only
                        the workers mount it, and a change restarts them. Default: no TLS or authentication."
                    schemaRegistryUrl:
                      type: string
                      maxLength: 2048
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(none|https?://[^\s@?#]+)$')
                          message: must be an http or https URL without credentials, or none
                      description: "The source's schema registry, from which the topics' schemas are copied, or none. Default: a Walrus
                        source's own. Its credentials go into client.properties. With access control, the workers get
                        AlterConfigs on the cluster, which an import needs."
                topics:
                  type: array
                  maxItems: 30
                  x-kubernetes-list-type: atomic
                  minItems: 1
                  description: "The topics to copy: names with * wildcards. Default: all but Kafka's internal topics."
                  items:
                    type: string
                    maxLength: 249
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[-A-Za-z0-9._*]+$')
                        message: "must be a topic pattern: letters, digits and . _ - *"
                excludeTopics:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  description: Topics to leave out.
                  items:
                    type: string
                    maxLength: 249
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[-A-Za-z0-9._*]+$')
                        message: "must be a topic pattern: letters, digits and . _ - *"
                groups:
                  type: array
                  maxItems: 30
                  x-kubernetes-list-type: atomic
                  minItems: 1
                  description: "The groups whose committed offsets are copied: names with * wildcards. Default: all."
                  items:
                    type: string
                    maxLength: 249
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[^,\x00-\x1f]+$')
                        message: must be a group pattern without commas or control characters
                excludeGroups:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  description: Groups to leave out.
                  items:
                    type: string
                    maxLength: 249
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[^,\x00-\x1f]+$')
                        message: must be a group pattern without commas or control characters
                workers:
                  minimum: 0
                  maximum: 64
                  default: 1
                  type: integer
                  description: How many pods share the partitions. 0 suspends copying.
                bytesPerSecond:
                  type: string
                  maxLength: 16
                  description: The rate limit of all workers together. By default, there is none. From 64KiB to 64GiB.
                  x-kubernetes-validations:
                    - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                        1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                        1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                        1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 68719476736.0)"
                      message: must be a size in 64KiB..64GiB (units KiB, MiB, GiB)
                resources:
                  type: object
                  description: The resources of each worker.
                  properties:
                    requests:
                      type: object
                      maxProperties: 8
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        minimum: 0
                        maxLength: 32
                        pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                        x-kubernetes-validations:
                          - rule: isQuantity(string(self)) && string(self) >= '0'
                            message: must be a Kubernetes quantity, such as 10Gi, 500m or 2
                      description: "Defaults: cpu 250m and memory 256Mi."
                    limits:
                      type: object
                      maxProperties: 8
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        minimum: 0
                        maxLength: 32
                        pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                        x-kubernetes-validations:
                          - rule: isQuantity(string(self)) && string(self) >= '0'
                            message: must be a Kubernetes quantity, such as 10Gi, 500m or 2
                      description: "Default: memory 1Gi."
                cutovers:
                  type: object
                  maxProperties: 500
                  additionalProperties:
                    type: string
                    enum:
                      - Promote
                      - PromoteWithLosses
                      - Failover
                    maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.all(topic, topic.matches('^[-A-Za-z0-9._]{1,249}$'))
                      message: must be keyed by topic names, without wildcards
                  description: The topics to make writable, which is irreversible. Promote waits until nothing is missing, and the source
                    has had no writes for 2 minutes. PromoteWithLosses also accepts that the source deleted records
                    before they were copied. Failover acts at once, without the source.
                offsetGap:
                  format: int64
                  minimum: 1
                  maximum: 10000000000000
                  type: integer
                  description: For a Failover. How many offsets each partition skips. Choose more than any partition can have lost, or
                    offsets are reused. The default, 10^13, stalls Spark with `maxOffsetsPerTrigger`.
            status:
              type: object
              required:
                - observedGeneration
                - conditions
              properties:
                observedGeneration:
                  type: integer
                  description: The generation of the spec that the operator last reconciled.
                readyWorkers:
                  type: integer
                  description: How many workers are running.
                mirroredTopics:
                  type: integer
                  description: How many topics are read-only copies.
                cutOverTopics:
                  type: integer
                  description: How many topics have been promoted or failed over.
                lagRecords:
                  type: integer
                  description: The sum over the mirrored topics. Absent while the cluster is unreachable.
                lagSeconds:
                  type: integer
                  description: The maximum over the mirrored topics. It grows while no worker reports.
                topics:
                  type: array
                  maxItems: 20
                  x-kubernetes-list-type: atomic
                  description: "Up to 20 topics: first those that need attention, then by lag. walrus mirror status lists all."
                  items:
                    type: object
                    required:
                      - name
                      - state
                      - lagRecords
                      - lagSeconds
                    properties:
                      name:
                        maxLength: 249
                        type: string
                        description: The name of the topic.
                      state:
                        maxLength: 32
                        type: string
                        description: Mirroring, Stopped, Promoting, FailingOver, Promoted or FailedOver.
                      lagRecords:
                        type: integer
                        description: Source offsets that are not here, as last reported.
                      lagSeconds:
                        type: integer
                        description: How far the copy may be behind. 0 after a cutover.
                      offsetsAgeSeconds:
                        type: integer
                        description: The age of the copied group offsets. Absent if it is unknown.
                      message:
                        maxLength: 1024
                        type: string
                        description: What needs attention.
                offsetsAgeSeconds:
                  type: integer
                  description: The age of the oldest copied group offsets. Absent if it is unknown for any mirrored topic.
                uncopiedTopics:
                  type: array
                  maxItems: 20
                  x-kubernetes-list-type: atomic
                  description: Up to 20 selected topics that are not copied.
                  items:
                    type: object
                    required:
                      - name
                      - reason
                      - message
                    properties:
                      name:
                        maxLength: 249
                        type: string
                        description: The name of the topic.
                      reason:
                        maxLength: 32
                        type: string
                        description: NameTaken, Deleted, NotAtSource or Rejected.
                      message:
                        maxLength: 1024
                        type: string
                        description: The cause and its remedy.
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  description: The condition Ready.
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - observedGeneration
                      - lastTransitionTime
                    properties:
                      type:
                        maxLength: 64
                        type: string
                        description: "The type of the condition: see docs/reference/kubernetes-reference.md."
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether the condition holds, or Unknown if that cannot be determined.
                      reason:
                        maxLength: 64
                        type: string
                        description: A machine-readable reason.
                      message:
                        maxLength: 1024
                        type: string
                        description: A human-readable explanation.
                      observedGeneration:
                        type: integer
                        description: The generation of the spec that the condition is about.
                      lastTransitionTime:
                        format: date-time
                        type: string
                        description: When the status last changed.
              default:
                observedGeneration: -1
                conditions: []
