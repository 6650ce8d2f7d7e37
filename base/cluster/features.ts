/**
 * Feature levels: what all nodes of a cluster understand. The metadata leader raises the level once
 * every registered node runs a version that knows the higher one (RaiseFeatureLevel). Commands,
 * snapshots and peer requests of a higher level are used only from then on, so until then each node
 * can go back to the previous release. After that, that release cannot read the metadata.
 *
 * Only the features that the previous release lacks are listed here. Earlier ones matter only to a
 * replay of stored commands (node/state/earlierLevels.ts).
 */

/** The level that each feature needs. Once a level is released, its entries never change. */
export const FEATURES = {
  // Release 0.10.0, snapshot 12
  /** A queue keeps its older failed records as ranges. */
  failedRanges: 10,
  /** Ordered, scheduled and paused queues. Jobs can be postponed, and keep their last errors. */
  jobQueues: 10,
  /** The topic config `backup.enable`, instead of `remote.storage.enable`, decides on uploads. */
  backupConfig: 10,
  /** The peer request BlockSizes. */
  blockSizes: 10,
  /** A forwarded batch can ask for the ack quorum without `min.insync.replicas`. */
  majorityAcks: 10,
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
  /** The peer request CountCoordinatorSeekers. */
  coordinatorSeekers: 10,

  // Release 0.11.0, snapshot 13
  /** A commit or a deletion discards the offsets that open transactions staged before it. */
  supersededOffsets: 11,
  /** The access mode includes client TLS, and does not wait for members that are down. */
  strictAccessModes: 11,
  /** A starved node can get a longer lease. */
  leaseExtensions: 11,
  /** A forwarded batch says how long it may wait for its segment to open. */
  leaderWaits: 11,
  /** Offsets remember how many partitions their topic had at the group's first commit. */
  firstPartitionCounts: 11,
} as const;

export type Feature = keyof typeof FEATURES;

/** The highest level that this version understands. */
export const FEATURE_LEVEL_MAX = Math.max(...Object.values(FEATURES));

/** The level of the previous release. Below it, a cluster does nothing but rise to it. */
export const FEATURE_LEVEL_MIN = 9;

/** Whether a cluster is new, or has the data of an older release, and has not risen yet. */
export function isBelowFloor(cluster: { readonly featureLevel: number }): boolean {
  return cluster.featureLevel < FEATURE_LEVEL_MIN;
}

/** Whether every node of a cluster understands a feature, so that it may be used. */
export function supports(cluster: { readonly featureLevel: number }, feature: Feature): boolean {
  return cluster.featureLevel >= FEATURES[feature];
}

/** Ends the message that rejects a feature: "A recopy needs feature level 6 (...)". */
export function needsLevelOf(feature: Feature): string {
  return `needs feature level ${FEATURES[feature]} (\`walrus cluster upgrade\`)`;
}
