/**
 * The features up to FEATURE_LEVEL_MIN, which every running cluster has. Raft logs and backups hold
 * commands from before them, and every log begins at level 1. A replay must accept and reject those
 * as their release did, so the state machine still asks. Nothing else may import this file.
 */

/** Frozen. */
export const EARLIER_FEATURES = {
  // Release 0.2.0, snapshot 4
  topicSettings: 2,
  addedPartitions: 2,
  segmentSizes: 2,
  decommissions: 2,
  replicaMoves: 2,
  /** A node offers a replica that it has rebuilt; a segment notes when it last dropped one. */
  replicaOffers: 2,
  /** Users, ACLs and quotas. */
  accessControl: 2,
  groupCoordinators: 2,
  listeners: 2,

  // Release 0.3.0, snapshot 5
  hostLabels: 3,
  /** Stored members, expiry, 100,000 groups, negative committed offsets and leader epochs. */
  storedGroups: 3,
  /** Any text can be a group id, also in an ACL. */
  anyGroupId: 3,
  /** Kafka's topic configs, beyond those that have an alias among the settings. */
  topicConfigs: 3,
  /** Open segments have a size, and an empty one can hold the only producer snapshot. */
  openSegmentSizes: 3,
  singleScramMechanism: 3,
  userCreationIndex: 3,

  // Release 0.4.0, snapshot 6
  /** Sealed segments can be rewritten, to compact or merge them. */
  compaction: 4,
  /** With producer snapshot 3. Leaders report a last stable offset. */
  transactions: 4,
  queues: 4,
  /** Also the groups of KIP-848. */
  groupConfigs: 4,
  replicationChanges: 4,
  limitsByMemory: 4,
  assignedZones: 4,
  autoVoters: 4,
  /** ACLs for transactional ids, DescribeConfigs, AlterConfigs and IdempotentWrite. */
  allAclOperations: 4,
  tieredStorage: 4,
  fullBackups: 4,
  /** A partition remembers the hole before its log start offset. */
  deletedHoles: 4,
  /** Disks can return after a forced recovery. */
  returningDisks: 4,

  // Release 0.5.0, snapshot 7
  /** Backups have cuts, and the metadata knows who owns the store. */
  cuts: 5,
  topicRestores: 5,
  mirrors: 5,
  /** Queues keep their failed records, and more retries can wait. */
  failedRecords: 5,
  movesAwaitJobs: 5,
  /** 10,000 partitions in a topic, and longer transactions. */
  widerLimits: 5,

  // Release 0.6.0, snapshot 8
  /** Lost records can become holes. */
  acceptedLoss: 6,
  /** Nodes declare their retention settings, and which forms of principals they produce. */
  nodePolicies: 6,
  deletedTopicEnds: 6,
  plannedTopicRestores: 6,
  hostAcls: 6,
  clientIdQuotas: 6,
  /** All of `MIRROR_CHANGE`. */
  codedMirrorChanges: 6,

  // Release 0.9.0, snapshot 11
  /** The metadata records which nodes are available, so a new advertised leader has a new epoch. */
  recordedAvailability: 9,
  /** The metadata records how far the daily check of the backup has come. */
  recordedBackupChecks: 9,
  storageQuotas: 9,
  /** Also ACLs for subjects. */
  schemaRegistry: 9,

  // Release 0.10.0, snapshot 12
  /** A queue keeps its older failed records as ranges. */
  failedRanges: 10,
  /** Ordered, scheduled and paused queues. Jobs can be postponed, and keep their last errors. */
  jobQueues: 10,
  /** The topic config `backup.enable`, instead of `remote.storage.enable`, decides on uploads. */
  backupConfig: 10,
  /** The metadata records how the cluster is secured, and all nodes can answer a challenge. */
  accessModes: 10,
  /** A session token can be revoked. */
  endedSessions: 10,
  /** An ACL that allows `*` does not cover anonymous clients. */
  explicitAnonymousAcls: 10,
  /** New schema ids continue at a random place, which an imported id does not move. */
  schemaIdRanges: 10,
  /** Fingerprints of version 2, a subject's compatibility policy, and ids for spellings. */
  preciseSchemas: 10,
  /** The metadata records which users form a team. */
  teams: 10,
  /** A restored cluster copies its objects from an original that runs in the same store. */
  detachedAncestors: 10,
} as const;

export type EarlierFeature = keyof typeof EARLIER_FEATURES;

/** Whether the cluster had a feature at this point of its log. */
export function hadFeature(
  state: { readonly featureLevel: number },
  feature: EarlierFeature,
): boolean {
  return state.featureLevel >= EARLIER_FEATURES[feature];
}

/** Ends the message that rejects a replayed command. */
export function neededLevelOf(feature: EarlierFeature): string {
  return `needs feature level ${EARLIER_FEATURES[feature]}`;
}
