const UNREADABLE_REASONS = {
  RecordsLost: 'Some records have no replica left: see FullyReplicated.',
  RecordsOffline: 'Some records are unreadable until a node returns: see FullyReplicated.',
} as const;

const UNTOUCHED_REASONS = {
  VersionTooOld:
    'A node runs a version before 0.10.0, so the operator changes nothing, and reports no other condition. Upgrade the cluster with the operator of 0.10.0 first.',
  VersionUnknown:
    'No node of a cluster from an earlier operator has responded yet. The operator changes nothing until it knows their version.',
} as const;

const SURVIVAL_REASONS = {
  Redundant: 'Reads and writes would continue after the loss of any one such failure domain.',
  UnreplicatedTopics:
    'The topics in the message have one replica. Set `spec.replicas` of their WalrusTopic to 3, or run `walrus topic alter TOPIC --replication-factor 3`.',
  SingleDomain:
    'All nodes share one failure domain. If no host has a zone label, SurvivesZoneLoss is absent.',
  CriticalDomains:
    'Some domain is indispensable: nodes are down, there are too few domains, or replicas are still moving. Once set during a rolling restart, it stays until the restart ends or stops.',
  ...UNREADABLE_REASONS,
  NotReported: 'No metadata leader is reachable, or it gives no verdict yet.',
} as const;

/**
 * The conditions of a WalrusCluster and their reasons: what each means and what to do about it.
 * docs/reference/kubernetes-reference.md is generated from this table. The operator sets the
 * conditions in its first pass, except those of features that the cluster does not use. A condition
 * is Unknown while the nodes cannot be asked about it.
 */
export const CONDITION_REASONS = {
  Ready: {
    AllNodesServe: 'All nodes are serving the desired revision, and no change is pending.',
    NotBootstrapped: 'The cluster has not started yet. The message names any obstacle.',
    NodesNotReady:
      'Some nodes are not serving, or have not caught up since a restart or a change. The message gives the cause and the next step.',
    ...UNREADABLE_REASONS,
    DisksFull: 'Disks are full, and partitions reject writes: see Available.',
    NewRevisionFails:
      'A pod of the new revision is failing, which stopped the rollout: see UpgradeBlocked.',
    InProgress: 'A change is in progress or has stopped: see Progressing and UpgradeBlocked.',
    Paused:
      'spec.paused is set, and the cluster does not match the spec. Unset spec.paused to apply pending changes.',
    ConfigurationInvalid: 'Part of the spec cannot be applied: see ConfigurationValid.',
    NodesUnreachable:
      'The operator cannot reach any node. The status is Unknown while all pods are ready. Unless the message gives a cause, check the pods and network policies.',
    ...UNTOUCHED_REASONS,
    Deleting: 'The WalrusCluster is being deleted.',
  },
  Available: {
    QuorumServes:
      'The metadata has a leader and every open segment has its quorum, so the cluster accepts writes.',
    NotBootstrapped: 'The cluster has not started yet.',
    NoLeader:
      'Too few voters are up to elect a metadata leader. Restore the nodes; no data is lost meanwhile.',
    DisksFull:
      'Too few replicas have free space for a quorum, so writes fail with DISK_FULL. Reads still work. Shorten a retention, delete records, or expand the volumes; writes resume automatically.',
    ...UNREADABLE_REASONS,
    SegmentsUnavailable:
      'Some open segments lack a quorum. They recover when enough replicas return.',
    NodesUnreachable: 'No reachable node knows the cluster state.',
  },
  Progressing: {
    Stable: 'Nothing is in progress.',
    Bootstrapping: 'The cluster is starting for the first time.',
    ScalingOut: 'A node is being added.',
    ScalingIn: 'A node is being decommissioned. The message shows the progress.',
    Rolling: 'A rolling restart is applying a new pod template.',
    ChangingVoters: 'Metadata voters are being added or removed, one at a time.',
    GrowingVolumes: 'Volumes are expanding to spec.storage.size, one at a time.',
    ReplacingVolumes:
      'Volumes are being replaced, one at a time (a move, or spec.storage.replaceVolumes).',
    Recovering:
      'The operator is waiting for a node that was down, or is replacing a broken pod or a lost disk.',
    Waiting: 'An operation is blocked. The message says why.',
    Deleting: 'The WalrusCluster is being deleted.',
  },
  Degraded: {
    AsWanted: 'All nodes are up, and all segments are fully replicated.',
    NodesDown:
      'Nodes are down. The message gives the cause and the next step. A replication factor of 3 tolerates one failure.',
    ...UNREADABLE_REASONS,
    NotReported: 'The replicas have been unknown for over 30 seconds: see FullyReplicated.',
    DiskFull:
      'A disk is full, and other nodes take its writes. Shorten a retention, delete records, or expand the volume, before more disks fill up.',
    DiskNearlyFull:
      'A disk is nearly full, so new segments avoid it. Shorten a retention, delete records, expand the volume, or add nodes.',
    DiskSlow:
      'A disk syncs much more slowly than the others, so leadership avoids it. Check the volume and its host.',
    UnderReplicated:
      'Segments are below their replication factor. The message shows how many are being rebuilt.',
    NodesUnwell:
      'A node runs, but its network, CPU or disk is much worse than the others. They have taken over its work. Fix or replace its host.',
    DiskReadOnly:
      'A failed or full disk is read-only. Check the node log, then replace the disk or free space.',
    NodesUnreachable: 'No reachable node knows the cluster state.',
    NotBootstrapped: 'The cluster has not started yet.',
  },
  FullyReplicated: {
    AllReplicasComplete:
      'Every record has all its replicas, and the metadata all its voters. One pod may be evicted.',
    NoRedundancy:
      'Nothing is missing. But some topics have one replica, or the metadata has one voter, so losing a disk loses data. The message says whether such topics move before an eviction.',
    UnderReplicated:
      'Segments lack complete replicas, so evictions wait. The message shows the progress.',
    NodesNotReady: 'A node is down or its pod is not ready, so evictions of the others wait.',
    NotSpread:
      'With `spec.placement.nodesPerHost`: nothing is missing, but replicas or voters are not known to be spread over the hosts, so evictions wait. If this persists, see `walrus doctor`.',
    VotersMissing: 'A new node is not a metadata voter yet, so evictions wait.',
    RecordsOffline:
      'The offsets in the message are only on nodes that are down. Bring those nodes back with their disks.',
    RecordsLost:
      'The offsets in the message are on no disk, and not in the object store. `walrus cluster accept-loss` lists them, and with `--yes` lets consumers continue. Evictions wait for that, unless only topics with one replica are affected.',
    NotReported:
      'No metadata leader is reachable, or a node has not confirmed its replicas. Evictions wait.',
    NotBootstrapped: 'The cluster has not started yet.',
  },
  DrainBlocked: {
    NotBlocked: 'No host of a node is cordoned, or each such host may be drained in its turn.',
    Evacuating: 'Topics with one replica are moving off a cordoned host. Its eviction follows.',
    NoFreeSpace:
      'No other node can take those topics. Delete their records, expand the volumes, or add a node.',
    NodeNeverJoined:
      'A new pod is stuck, and an operator of one namespace cannot see which drain waits. Fix the pod, or lower `spec.replicas`.',
    NodeLags:
      'A node on another host is not catching up. Add a free host, or replace its host first.',
    ReplicasMissing: 'The other nodes do not hold everything yet: see FullyReplicated and Ready.',
    Moving: 'Evictions wait for the end of a move.',
    HostsUnknown:
      'Evictions have waited for five minutes or for a move, and the operator has not read the hosts. One that watches a single namespace cannot.',
  },
  UpgradeBlocked: {
    NotBlocked: 'No rollout is blocked.',
    RestartRefused:
      'The nodes, a PodDisruptionBudget or the API server have rejected the next restart for a minute, or the pod could not return to the host of its volume. The operator retries automatically.',
    NewRevisionFails:
      'A pod of the new revision is failing, which stopped the rollout. Revert or fix the spec, and the operator replaces the pod.',
    NodeWithoutHost:
      'The pod of a new node cannot be created or scheduled. It could take the host of a restarted pod, so restarts are on hold. Fix the cause in the message, or revert spec.replicas if it is the last node and never joined.',
    CatchUpTimedOut:
      'A restarted node exceeded spec.upgrade.catchUpTimeout. Check its pod. The rollout continues once it catches up.',
    StrategyPaused:
      'spec.upgrade.strategy is Paused, so no pod gets the changed template. Set Rolling to continue.',
    ...UNTOUCHED_REASONS,
  },
  ConfigurationValid: {
    Valid: 'The spec is applied, or is being applied.',
    AccessModeMissing:
      'The client port of the running cluster is more open than the defaults of the fields that spec.security leaves out. Write those fields, as the message says. Until then, the cluster keeps its port and its version. It still heals, and other changes continue.',
    ScaleInRefused:
      'A node cannot be decommissioned: the others lack free space, or a replication factor exceeds the remaining nodes. Fix the cause or revert spec.replicas. Retried at least every minute; other changes continue.',
    VolumesCannotGrow:
      'The StorageClass, an offline-only driver or the API server prevents volume expansion. Only new nodes get the new size. Set spec.storage.replaceVolumes or revert spec.storage.size. Other changes continue.',
    VolumesCannotShrink:
      'Kubernetes cannot shrink volumes. Revert spec.storage.size, or move to smaller volumes with the annotation `walrus.io/move`. Other changes continue.',
    OtherStorageClass:
      'Only new nodes get the changed StorageClass. Set spec.storage.replaceVolumes to migrate the others. Other changes continue.',
    ReplacementRefused:
      'A volume cannot be replaced: the other nodes lack free space, or it holds the only replica of some records. Fix the cause, revert spec.storage or cancel the move. The operator retries; other changes continue.',
    CertificateUnusable:
      'The certificate for spec.security.tls is missing or invalid. Nodes keep their TLS settings until it is fixed.',
    ForeignObject:
      'Required object names are taken, the volume claims belong to several clusters, or a node has several volumes. Follow the message, or rename the WalrusCluster.',
    Refused:
      'The API server, a quota or an admission webhook rejected an object, the nodes would reject a setting, or the version could not open the data. Fix the spec or the policy. The operator retries, and restarts no pod meanwhile.',
    ForeignMember:
      'A node that is not a pod of the cluster has joined it through an open peer port. Decommission that node, and treat the records as disclosed. No node is added meanwhile; other changes continue.',
    BootstrapDiskLost:
      'The disk on which the cluster started is gone, and no reachable node knows the cluster. First get every node running, since its volume may have the last copy of records. If all volumes are empty, bring the old ones back. Or start again without their data: delete the WalrusCluster and its volume claims, and create it again without the annotations `walrus.io/cluster-id` and `walrus.io/bootstrap-disk`.',
  },
  VolumesRetained: {
    Retained:
      'The bound volumes outlive their claims and their namespace. The condition is absent with spec.storage.retention.onDelete: Delete.',
    NoVolumes: 'No claim is bound yet, or Kubernetes is still binding one.',
    Forbidden:
      'An operator of one namespace may not change volumes. Use a StorageClass with reclaimPolicy: Retain.',
    Refused:
      'The API server or an admission webhook rejected the change of a volume or a claim. The operator retries; other changes continue.',
  },
  Saturated: {
    IdleCores:
      'The event loops of most nodes use a whole core each, while other cores of their hosts are idle. The message has the value for spec.placement.nodesPerHost. The condition is absent otherwise.',
  },
  PortsClosed: {
    AllClosed:
      'Every pod requires a certificate of its peers, the token for its admin API, and an ACL for each client request.',
    PeerPortOpen:
      'A pod does not require mTLS of its peers. Without it, only enforced ACLs or required authentication make them prove the admin token. Unless a rolling restart is closing the port, set `spec.security.tls.nodes: Required`.',
    AdminApiOpen:
      'A pod has no admin token yet, or its version ignores the token while ACLs are not enforced. Finish the upgrade.',
    ClientPortOpen:
      'ACLs are not enforced, so anybody who reaches the client port can do anything: see docs/kubernetes-security.md. This does not affect Ready.',
    NoPods: 'The cluster has no pods yet.',
  },
  CertificatesValid: {
    Valid: "The nodes' certificate is valid until status.certificates.expiresAt.",
    NoCertificate: 'No pod mounts a readable certificate yet: see ConfigurationValid.',
    ExpiresSoon:
      "The nodes' certificate has under a fifth of its lifetime, and at most 30 days, left. Renew it, check its issuer, or confirm the new CA. This does not affect Ready.",
    Expired: "The nodes' certificate has expired, so new TLS connections fail. Renew it.",
    TrustingNewCa: 'The CA is being replaced. Nodes and users are getting both CAs.',
    AwaitingConfirmation:
      'The new CA signs for the nodes once you confirm that the clients trust it: see docs/kubernetes-security.md.',
    RetiringOldCa: 'The new CA has signed. The old one is removed within ten minutes.',
  },
  GrantsEnforced: {
    Enforced:
      "The nodes enforce the grants' storage quotas, and each team has one share of the schema registry.",
    Pending:
      'The nodes do not have a quota or a team yet. If this lasts, check spec.paused and the events.',
    UpgradeNotFinal:
      'Part of a grant takes effect only when the upgrade is final: see `walrus cluster upgrade`.',
    NotReported: 'No metadata leader has been reachable since the spec changed.',
  },
  Monitored: {
    Created: 'The monitoring objects exist.',
    Pending: 'The monitoring objects do not exist yet.',
    Refused:
      'The API server, a quota or an admission webhook rejected an object, so it is missing or outdated. Retried at least every ten minutes; other changes continue.',
    ApiMissing:
      'The Prometheus Operator CRDs are missing or unreadable. Install them or fix RBAC; the operator notices within 30 seconds. Other changes continue.',
    ForeignObject: 'A required object name is taken. Delete or rename that object.',
  },
  ListenersReady: {
    Told: 'Every node advertises an address on every external listener.',
    Pending:
      'A listener is waiting for a restart, a load balancer or a host. Other changes continue.',
    NotTold:
      'The cluster has not accepted the addresses, because no metadata leader is reachable. It advertises internal addresses while the operator retries.',
  },
  ObjectStoreReady: {
    Uploading: 'The nodes can use the store, and know of no damage.',
    CredentialsExpiring:
      'The store works, but its shared access signature expires soon. Replace it in the Secret; the pods need no restart.',
    ReadOnly: 'spec.objectStore has no location, so the cluster only reads what it has restored.',
    Pending: 'No metadata leader is reachable, or it has not been restarted with the store yet.',
    SecretUnusable:
      'A Secret of spec.objectStore is missing or lacks a key. Fix it; the pods need no restart.',
    AccessDenied: 'The credentials are wrong or lack a permission. Correct the Secret or the role.',
    NoSuchBucket: 'Create the bucket, or correct spec.objectStore.location.',
    Unreachable: 'Check the endpoint, the CA and the network policies.',
    Throttled: 'The store throttles requests. They are retried.',
    Full: 'The store has no free space. Raise its quota, or shorten the retention of topics or backups.',
    NotConfigured:
      'The cluster uses a store, but a node has none. Wait for the rolling restart, or put spec.objectStore back.',
    WrongStore:
      'The location is not the one that this cluster has used, or it was emptied: see docs/tiered-storage.md.',
    Failed: 'The store returns another error, which the message quotes. Requests are retried.',
    ObjectsDamaged: 'Objects are missing or corrupt. `walrus doctor` gives the remedy.',
    SecondWriter:
      'Another cluster with this id has used the store, such as one on copied volumes: see docs/backup.md.',
    BackupOverdue: 'The newest restorable point is too old. Uploads fail, or have not caught up.',
    Copying: 'Backups work, but still need the store that the cluster was restored from.',
  },
  Restored: {
    Pending:
      'The first node is starting or reading the backup, or no metadata leader is reachable.',
    FromBackup: 'The cluster began with the backup in status.restoredFrom.',
    RestoreFailed:
      'The first node cannot read the backup. Fix the cause in the message, and it tries again. No empty cluster is created while spec.restore is set.',
    RestoreIgnored:
      'The volumes already hold a cluster. A restore needs a WalrusCluster with new volumes.',
  },
  SurvivesZoneLoss: SURVIVAL_REASONS,
  SurvivesHostLoss: SURVIVAL_REASONS,
  Paused: {
    NotPaused: 'The operator manages the cluster.',
    UnmatchedNames:
      'The operator manages the cluster. A name in spec.pausedTopics or spec.pausedUsers matches no object, so check its spelling.',
    SpecPaused:
      'spec.paused is set, so the operator only maintains the disruption budget and renews certificates. Pods that are re-created come back as they were.',
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, string>>>>;

export type ConditionType = keyof typeof CONDITION_REASONS;
export type ReasonOf<T extends ConditionType> = Extract<
  keyof (typeof CONDITION_REASONS)[T],
  string
>;

/** A condition, as far as each pass decides it again. */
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
