/**
 * The conditions of a WalrusCluster and their reasons: what each means and what to do about it.
 * docs/kubernetes-reference.md is generated from this table. The operator sets every condition in
 * its first pass. A condition is Unknown while the nodes cannot be asked about it.
 */
export const CONDITION_REASONS = {
  Ready: {
    AllNodesServe:
      'All nodes serve and run the wanted revision. Nothing is in progress or refused.',
    NotBootstrapped:
      'The cluster has not started yet. Wait. If something holds it up, the message says what.',
    NodesNotReady:
      'Some nodes do not serve or have not caught up. The message names them, the cause as far as Kubernetes knows it, and the next step.',
    DisksFull: 'Disks are full, and partitions refuse records: see Available.',
    NewRevisionFails:
      'A pod with the changed template does not run, and the change has stopped there: see UpgradeBlocked.',
    InProgress: 'A change is in progress or has stopped: see Progressing and UpgradeBlocked.',
    Paused:
      'spec.paused is set, and the cluster does not match the spec. Unset spec.paused to apply what is waiting.',
    ConfigurationInvalid:
      'Part of the spec cannot be applied. The message and the condition ConfigurationValid say what and why.',
    NodesUnreachable:
      'No node answers the operator. The message quotes the cause, such as a certificate. Otherwise look at the pods, and at the network policies between them and the operator.',
    Deleting: 'The WalrusCluster is being deleted.',
  },
  Available: {
    QuorumServes:
      'The metadata has a leader and every open segment has its quorum, so the cluster accepts writes.',
    NotBootstrapped: 'The cluster has not started yet.',
    NoLeader:
      'Too few voters are up to elect a metadata leader. Bring nodes back. Nothing is lost in the meantime.',
    DisksFull:
      'Too few disks have room, so partitions refuse records with DISK_FULL. Reads still work. The message names the nodes and their largest topics. Delete records or topics, or enlarge the volumes. Writes then resume by themselves.',
    SegmentsUnavailable:
      'Some open segments have too few members up. They recover once enough members are back.',
    NodesUnreachable:
      'No node answers the operator, or the nodes that answer do not know the state of the cluster.',
  },
  Progressing: {
    Stable: 'Nothing is in progress.',
    Bootstrapping: 'The cluster is starting for the first time.',
    ScalingOut: 'A node is being added. The message says which.',
    ScalingIn: 'A node is being removed. The message says which, and how much it still has.',
    Rolling: 'The pods are restarted one at a time, because their template has changed.',
    ChangingVoters: 'Nodes become metadata voters, or stop being voters, one at a time.',
    GrowingVolumes:
      'The volumes grow to spec.storage.size, one node after the other. The message says which, and why one does not.',
    ReplacingVolumes:
      'Nodes get new volumes, one node after the other (spec.storage.replaceVolumes). The message says which node, and how much it still has.',
    Recovering:
      'The operator is waiting for a node that was down, or is replacing a broken pod or a lost disk.',
    Waiting: 'An operation is waiting. The message says for what.',
    Deleting: 'The WalrusCluster is being deleted.',
  },
  Degraded: {
    AsWanted: 'All members are up, and all segments have all their replicas.',
    NodesDown:
      'Members are down. The message names the cause and the next step. With three replicas, one node may be down. Bring it back before another one fails.',
    DiskFull:
      'A disk is full and stores no more records. The other nodes lead and store them. Delete records or topics, or enlarge the volume, before more disks are full.',
    DiskNearlyFull:
      'A disk is nearly full. Other nodes lead and store new segments as far as they can. Delete records or topics, enlarge the volume, or add nodes.',
    DiskSlow:
      'The disk of a node takes far longer for a sync than those of the others, which lead instead. Look at the volume and its host.',
    UnderReplicated:
      'Segments have fewer replicas than their topics ask for. The nodes replace missing replicas by themselves.',
    DiskReadOnly:
      'A disk has failed or is full, and accepts no more writes. Look at the log of that node. Replace the disk or free space.',
    NodesUnreachable:
      'No node answers the operator, or the nodes that answer do not know the state of the cluster.',
    NotBootstrapped: 'The cluster has not started yet.',
  },
  UpgradeBlocked: {
    NotBlocked: 'No change of the pods is blocked.',
    RestartRefused:
      'The nodes, a PodDisruptionBudget or the API server refuse the next restart. The message says why. The operator retries, and continues by itself once the cause is gone.',
    NewRevisionFails:
      'A pod of the new revision does not run, and the change has stopped there. Revert or fix the spec, and the operator replaces the pod.',
    NodeWithoutHost:
      'A node that never joined, or has no volume yet, has no host, or its pod cannot be created. It could take the host of a restarted pod, so the operator restarts none. The message says why: no host has room, scheduling gates hold the pod back, or the scheduler fails. Fix the cause. If it is the last node and never joined, you can also set spec.replicas back.',
    CatchUpTimedOut:
      'A restarted node has not caught up within spec.upgrade.catchUpTimeout. Look at its pod. The change continues once the node has caught up.',
    StrategyPaused:
      'spec.upgrade.strategy is Paused, so no pod gets the changed template. Set Rolling to continue.',
  },
  ConfigurationValid: {
    Valid: 'The spec is applied, or is being applied.',
    ScaleInRefused:
      'The cluster refuses to let a node go: the others have too little room, a topic has more copies than nodes would remain, or an upgrade is not final yet. The message says which. Fix the cause, or set spec.replicas back. The operator retries at least every minute. Nothing else waits for it.',
    VolumesCannotGrow:
      'Volumes are smaller than spec.storage.size, and their StorageClass does not let them grow, their driver only expands offline, or the API server refuses it. New nodes get larger volumes. Set spec.storage.replaceVolumes to replace the others, or set spec.storage.size back. Nothing else waits for it.',
    VolumesCannotShrink:
      'spec.storage.size is smaller than the volumes, and Kubernetes cannot make a volume smaller. Set it back to the size in the message. Nothing else waits for it.',
    OtherStorageClass:
      'spec.storage.storageClassName has changed, and Kubernetes cannot move a volume to another class. New nodes get volumes of the new class. Set spec.storage.replaceVolumes to replace the others. Nothing else waits for it.',
    ReplacementRefused:
      'A node cannot get a new volume now: the other nodes have too little room for what it has, it has the only copy of records, or an upgrade is not final yet. The message says which. Fix the cause, or change spec.storage back. The operator retries. Nothing else waits for it.',
    CertificateUnusable:
      'The certificate that spec.security.tls asks for is missing, or the nodes could not use it. The message says why. Nodes keep the TLS that they have. The operator continues as soon as the certificate is there.',
    ForeignObject:
      'Objects with names that the cluster needs belong to something else, or the volume claims belong to several clusters. The message names them. Delete them, or give the WalrusCluster another name.',
    Refused:
      'The API server, a quota or an admission hook refuses an object that the spec asks for. The message says which and why. Fix the spec, or what refuses it. The operator retries, and restarts no pod in the meantime.',
    BootstrapDiskLost:
      'The disk on which the cluster started is gone, and no node knows the cluster. Bring the old volumes back. Or start again without their data: delete the WalrusCluster and its volume claims, and create it again without the annotations `walrus.io/cluster-id` and `walrus.io/bootstrap-disk`.',
  },
  Monitored: {
    NotRequested: 'spec.monitoring asks for nothing. The pods have scrape annotations in any case.',
    Created: 'The objects that spec.monitoring asks for exist.',
    Pending: 'The objects that spec.monitoring asks for do not exist yet.',
    Refused:
      'The API server, a quota or an admission hook refuses an object. The message says why. An existing object keeps the content of an earlier spec. The operator retries at least every ten minutes. Nothing else waits for it.',
    ApiMissing:
      'The API server does not have the kinds of the Prometheus operator, or the operator cannot read them. The message says why. Install the kinds or fix the access; the operator notices within half a minute. Nothing else waits for it.',
    ForeignObject:
      'An object with a name that is needed belongs to something else. Delete it or give it another name.',
  },
  ListenersReady: {
    NotRequested: 'spec.listeners.external asks for nothing.',
    Told: 'Each node has an address on each listener of spec.listeners.external, and clients are told it.',
    Pending:
      'A node does not have the listener or an address yet. The message says which node, and what it waits for: its restart, a load balancer, or a host. The operator continues by itself. Nothing else waits for it.',
    NotTold:
      'The addresses are known, and the cluster has not taken them: an upgrade is not final yet, nodes run an earlier version, or none answers. Until then, clients are told addresses within Kubernetes. The operator retries.',
  },
  Paused: {
    NotPaused: 'The operator manages the cluster.',
    SpecPaused:
      'spec.paused is set, so the operator changes nothing. Pods that are re-created come back as they were.',
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, string>>>>;

export type ConditionType = keyof typeof CONDITION_REASONS;
export type ReasonOf<T extends ConditionType> = Extract<
  keyof (typeof CONDITION_REASONS)[T],
  string
>;

/** A condition, as far as each pass decides it anew. */
export type Judgement<T extends ConditionType> = readonly [
  status: 'True' | 'False' | 'Unknown',
  reason: ReasonOf<T>,
  message: string,
];

/** In the order in which they are written. */
export const CONDITION_TYPES = Object.keys(CONDITION_REASONS) as readonly ConditionType[];

export interface Condition {
  readonly type: ConditionType;
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration: number;
  /** RFC 3339. */
  readonly lastTransitionTime: string;
}
