---
# Made by `npm run crds` from operator/api/schemas/topicSchema.ts.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: walrustopics.walrus.io
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: walrus.io
  names:
    kind: WalrusTopic
    listKind: WalrusTopicList
    plural: walrustopics
    singular: walrustopic
    shortNames:
      - wtopic
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Topic
          type: string
          jsonPath: .status.topicName
        - name: Partitions
          type: integer
          jsonPath: .status.partitions
        - name: Retention
          type: string
          jsonPath: .status.settings.retention
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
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
          priority: 1
      schema:
        openAPIV3Schema:
          description: A topic of a WalrusCluster (walrus.io/v1alpha1).
          type: object
          required:
            - spec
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
                  maxLength: 249
            spec:
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  message: "cluster cannot be changed: create another WalrusTopic"
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) ||
                    self.clusterNamespace == oldSelf.clusterNamespace)
                  message: "clusterNamespace cannot be changed: create another WalrusTopic"
                - rule: has(self.topicName) == has(oldSelf.topicName) && (!has(self.topicName) || self.topicName == oldSelf.topicName)
                  message: "topicName cannot be changed: create another WalrusTopic"
              type: object
              required:
                - cluster
              properties:
                cluster:
                  type: string
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: "must be the name of a WalrusCluster: lower-case letters, digits and hyphens"
                  description: The WalrusCluster of the topic.
                clusterNamespace:
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: "must be a namespace name: lower-case letters, digits and hyphens"
                  description: "The namespace of the WalrusCluster, whose spec.grants must name this one: see
                    docs/kubernetes-topics-users.md#teams. Default: the object's own."
                topicName:
                  type: string
                  maxLength: 249
                  x-kubernetes-validations:
                    - rule: self.matches(r'^(\.?[A-Za-z0-9_-]|\.\.[A-Za-z0-9._-])[A-Za-z0-9._-]*$')
                      message: "must be a topic name: letters, digits and . _ -, and neither '.' nor '..'"
                  description: "The name of the topic, if it cannot be that of the WalrusTopic: Orders_v2, for example. Default: the name
                    of the WalrusTopic."
                partitions:
                  minimum: 1
                  maximum: 10000
                  type: integer
                  description: "The partition count. It can only grow, and for a compacted topic with records only with the annotation
                    `walrus.io/force-partitions`. Default: 1, or that of an existing topic."
                replicas:
                  type: integer
                  enum:
                    - 1
                    - 3
                    - 5
                  description: "The replication factor. A change also applies to existing records. Default: 1, rising to 3 once the
                    cluster has three nodes, or that of an existing topic."
                settings:
                  type: object
                  description: Topic configs. Removing one resets it to the cluster default. Configs never listed here are left unchanged.
                  properties:
                    retention:
                      type: string
                      maxLength: 16
                      description: Deletes a sealed segment this long after it was sealed. From 1s to 36600d, or unlimited.
                      x-kubernetes-validations:
                        - rule: "self == 'unlimited' || (self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd':
                            86400000.0, 'h': 3600000.0, 'm': 60000.0, 's': 1000.0, 'ms':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1000.0 && v <= 3162240000000.0))"
                          message: must be a time in 1s..36600d (units ms, s, m, h, d), or unlimited
                    retentionBytes:
                      type: string
                      maxLength: 16
                      description: Deletes the oldest sealed segments of a partition, but keeps at least this many bytes, counting the open
                        segment. From 1B to 1048576GiB, or unlimited.
                      x-kubernetes-validations:
                        - rule: "self == 'unlimited' || (self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+'))
                            * {'': 1.0, 'TiB': 1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi':
                            1073741824.0, 'MiB': 1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1.0 && v <= 1125899906842624.0))"
                          message: must be a size in 1B..1048576GiB (units KiB, MiB, GiB), or unlimited
                    segmentBytes:
                      type: string
                      maxLength: 16
                      description: Closes a segment at this size. From 64KiB to 1024GiB.
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 65536.0 && v <= 1099511627776.0)"
                          message: must be a size in 64KiB..1024GiB (units KiB, MiB, GiB)
                    segmentAge:
                      type: string
                      maxLength: 16
                      description: Closes a non-empty segment at this age. From 1s to 3660d.
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(d|h|m|s|ms)$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'd': 86400000.0, 'h':
                            3600000.0, 'm': 60000.0, 's': 1000.0, 'ms': 1.0}[self.find('[A-Za-z]*$')]].all(v, v >=
                            1000.0 && v <= 316224000000.0)"
                          message: must be a time in 1s..3660d (units ms, s, m, h, d)
                    maxRecordBytes:
                      type: string
                      maxLength: 16
                      description: "Rejects larger records: key, value and headers together. From 1B to 64MiB."
                      x-kubernetes-validations:
                        - rule: "self.matches('^[0-9]+(TiB|Ti|GiB|Gi|MiB|Mi|KiB|Ki|B)?$') && [double(self.find('^[0-9]+')) * {'': 1.0, 'TiB':
                            1099511627776.0, 'Ti': 1099511627776.0, 'GiB': 1073741824.0, 'Gi': 1073741824.0, 'MiB':
                            1048576.0, 'Mi': 1048576.0, 'KiB': 1024.0, 'Ki': 1024.0, 'B':
                            1.0}[self.find('[A-Za-z]*$')]].all(v, v >= 1.0 && v <= 67108864.0)"
                          message: must be a size in 1B..64MiB (units KiB, MiB, GiB)
                    backup.enable:
                      description: Uploads records to the object store, which the cluster must have. With one, the default is true. Kafka has
                        no such config. It must be true or false.
                      x-kubernetes-preserve-unknown-fields: true
                    cleanup.policy:
                      maxLength: 4096
                      type: string
                      description: "`delete` applies retention, and `compact` keeps the latest record of each key. An empty list keeps all
                        records. It must be a list of delete and compact."
                    compression.gzip.level:
                      description: Affects only the size of stored batches. Nodes always use a fast level. It must be an integer from 1 to 9,
                        or -1.
                      x-kubernetes-preserve-unknown-fields: true
                    compression.lz4.level:
                      description: Affects only the size of stored batches. Nodes always use a fast level. It must be an integer from 1 to 17.
                      x-kubernetes-preserve-unknown-fields: true
                    compression.type:
                      type: string
                      enum:
                        - producer
                        - uncompressed
                        - gzip
                        - snappy
                        - lz4
                        - zstd
                      description: The codec of stored batches. `producer` keeps each batch as it was sent.
                    compression.zstd.level:
                      description: Affects only the size of stored batches. Nodes always use a fast level. It must be an integer from -131072
                        to 22.
                      x-kubernetes-preserve-unknown-fields: true
                    delete.retention.ms:
                      description: How long a tombstone stays after compaction has removed the older records of its key from all disks. It
                        must be an integer from 0 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    errors.deadletterqueue.group.enable:
                      description: A dead-letter topic does not need it. It must be true or false.
                      x-kubernetes-preserve-unknown-fields: true
                    file.delete.delay.ms:
                      description: Tunes only Kafka's log files. It must be an integer from 0 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    flush.messages:
                      description: Every record is synced to disk before it is acknowledged. It must be an integer from 1 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    flush.ms:
                      description: Every record is synced to disk before it is acknowledged. It must be an integer from 0 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    follower.replication.throttled.replicas:
                      maxLength: 4096
                      type: string
                      description: The node setting `moveBytesPerSecond` caps all replica moves. It must be a list of partition:broker pairs,
                        or *.
                    index.interval.bytes:
                      description: Tunes only Kafka's log files. It must be an integer from 0 to 2147483647.
                      x-kubernetes-preserve-unknown-fields: true
                    leader.replication.throttled.replicas:
                      maxLength: 4096
                      type: string
                      description: The node setting `moveBytesPerSecond` caps all replica moves. It must be a list of partition:broker pairs,
                        or *.
                    local.retention.bytes:
                      description: "Evicts the oldest uploaded segments of a partition from the disks beyond this size. Negative: no limit of
                        its own. It must be an integer from -2 (64 bits)."
                      x-kubernetes-preserve-unknown-fields: true
                    local.retention.ms:
                      description: Evicts an uploaded segment from the disks this long after it was sealed. -2 keeps it until a disk fills up,
                        leaves or is lost; -1 until a disk fills up. It must be an integer from -2 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    max.compaction.lag.ms:
                      description: Compacts a partition, whatever its dirty ratio, once it has an uncompacted segment of this age. Also closes
                        the open segment at this age. It must be an integer from 1 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    max.decompressed.message.bytes:
                      description: The largest record in a compressed batch. A whole batch can decompress to 64 MiB at most. It must be an
                        integer from 1 to 2147483639.
                      x-kubernetes-preserve-unknown-fields: true
                    message.timestamp.after.max.ms:
                      description: With CreateTime, rejects records that are further ahead of the node's clock. It must be an integer from 0
                        (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    message.timestamp.before.max.ms:
                      description: With CreateTime, rejects records that are further behind the node's clock. It must be an integer from 0 (64
                        bits).
                      x-kubernetes-preserve-unknown-fields: true
                    message.timestamp.type:
                      type: string
                      enum:
                        - CreateTime
                        - LogAppendTime
                      description: Whether records keep the producer's timestamp or get the leader's.
                    min.cleanable.dirty.ratio:
                      description: Compacts a partition once this share of its sealed bytes is uncompacted, or when the disk is nearly full.
                        It must be a number from 0 to 1.
                      x-kubernetes-preserve-unknown-fields: true
                    min.compaction.lag.ms:
                      description: Compacts a segment no sooner than this long after it was sealed. It must be an integer from 0 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    min.insync.replicas:
                      description: "`acks=all` always waits for a majority of the replicas. With a higher value, it waits for that many. It
                        must be an integer from 1 to 2147483647."
                      x-kubernetes-preserve-unknown-fields: true
                    preallocate:
                      description: Tunes only Kafka's log files. It must be true or false.
                      x-kubernetes-preserve-unknown-fields: true
                    queue.holds:
                      type: string
                      enum:
                        - none
                        - partitions
                        - all
                      description: With `partitions`, the topic gets no more of them while it has an ordered or scheduled queue. With `all`,
                        retention also keeps the unfinished jobs of every queue. Kafka has no such config.
                    remote.copy.lag.bytes:
                      description: A segment is uploaded as soon as it is sealed, because backups need it. It must be an integer from -1 (64
                        bits).
                      x-kubernetes-preserve-unknown-fields: true
                    remote.copy.lag.ms:
                      description: A segment is uploaded as soon as it is sealed, because backups need it. It must be an integer from -1 (64
                        bits).
                      x-kubernetes-preserve-unknown-fields: true
                    remote.log.copy.disable:
                      description: Pauses uploads, and so the backup, and evictions. What is in the object store stays readable. It must be
                        true or false.
                      x-kubernetes-preserve-unknown-fields: true
                    remote.log.delete.on.disable:
                      description: With `remote.storage.enable=false` and `backup.enable=false`, deletes what the object store has, including
                        the records that are no longer on the disks. It must be true or false.
                      x-kubernetes-preserve-unknown-fields: true
                    remote.storage.enable:
                      description: Lets uploaded segments leave the disks. With an object store, the default is true. The backup does not
                        depend on it. It must be true or false.
                      x-kubernetes-preserve-unknown-fields: true
                    segment.entries:
                      description: Closes a segment at this number of records. Kafka has no such config. It must be an integer from 1 to
                        1000000000.
                      x-kubernetes-preserve-unknown-fields: true
                    segment.index.bytes:
                      description: Tunes only Kafka's log files. It must be an integer from 4 to 2147483647.
                      x-kubernetes-preserve-unknown-fields: true
                    segment.jitter.ms:
                      description: Tunes only Kafka's log files. It must be an integer from 0 (64 bits).
                      x-kubernetes-preserve-unknown-fields: true
                    unclean.leader.election.enable:
                      description: Walrus never drops committed records automatically, even if this allows it. A partition without a quorum
                        waits for its replicas or for an administrator. It must be true or false.
                      x-kubernetes-preserve-unknown-fields: true
                deletionPolicy:
                  type: string
                  enum:
                    - Retain
                    - Delete
                  default: Retain
                  description: Whether deleting the WalrusTopic also deletes the topic and its records. If no operator is running at the
                    time, the next one announces the deletion, and carries it out ten minutes later.
            status:
              type: object
              required:
                - observedGeneration
                - topicName
                - appliedSettings
                - conditions
              properties:
                observedGeneration:
                  type: integer
                  description: The generation of the spec that the operator last reconciled.
                topicName:
                  maxLength: 253
                  type: string
                  description: The name of the topic.
                topicId:
                  type: integer
                  description: The id of the topic in the cluster. A topic that is created again has another id.
                partitions:
                  type: integer
                  description: The number of partitions.
                replicas:
                  type: integer
                  description: The replication factor.
                settings:
                  type: object
                  description: The effective topic configs, including cluster defaults.
                  properties:
                    retention:
                      maxLength: 32
                      type: string
                      description: Deletes a sealed segment this long after it was sealed.
                    retentionBytes:
                      maxLength: 32
                      type: string
                      description: Deletes the oldest sealed segments of a partition, but keeps at least this many bytes, counting the open
                        segment.
                    segmentBytes:
                      maxLength: 32
                      type: string
                      description: Closes a segment at this size.
                    segmentAge:
                      maxLength: 32
                      type: string
                      description: Closes a non-empty segment at this age.
                    maxRecordBytes:
                      maxLength: 32
                      type: string
                      description: "Rejects larger records: key, value and headers together."
                    backup.enable:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    cleanup.policy:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    compression.gzip.level:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    compression.lz4.level:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    compression.type:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    compression.zstd.level:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    delete.retention.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    errors.deadletterqueue.group.enable:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    file.delete.delay.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    flush.messages:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    flush.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    follower.replication.throttled.replicas:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    index.interval.bytes:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    leader.replication.throttled.replicas:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    local.retention.bytes:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    local.retention.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    max.compaction.lag.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    max.decompressed.message.bytes:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    message.timestamp.after.max.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    message.timestamp.before.max.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    message.timestamp.type:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    min.cleanable.dirty.ratio:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    min.compaction.lag.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    min.insync.replicas:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    preallocate:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    queue.holds:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    remote.copy.lag.bytes:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    remote.copy.lag.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    remote.log.copy.disable:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    remote.log.delete.on.disable:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    remote.storage.enable:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    segment.entries:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    segment.index.bytes:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    segment.jitter.ms:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                    unclean.leader.election.enable:
                      maxLength: 4096
                      type: string
                      description: Present if the topic or the cluster sets it.
                storageQuota:
                  type: object
                  description: The fullest of the storage quotas that cover the topic. The usage is updated in steps of 10 points.
                  required:
                    - prefix
                    - limit
                    - usedPercent
                    - full
                  properties:
                    prefix:
                      maxLength: 253
                      type: string
                      description: It covers the topics that begin with this.
                    limit:
                      maxLength: 32
                      type: string
                      description: For all replicas together.
                    usedPercent:
                      type: integer
                      description: How much of it they take.
                    full:
                      type: boolean
                      description: Whether their writes are being rejected.
                appliedSettings:
                  type: array
                  maxItems: 128
                  x-kubernetes-list-type: atomic
                  description: The configs that the operator has set, and resets if they are removed from the spec.
                  items:
                    maxLength: 64
                    type: string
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
                topicName: ""
                appliedSettings: []
