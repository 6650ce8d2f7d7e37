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
  // Release 0.11.0, snapshot 13
  /** A commit or a deletion discards the offsets that open transactions staged before it. */
  supersededOffsets: 11,
  /** The access mode includes client TLS, and does not wait for members that are down. */
  strictAccessModes: 11,
  /** A starved node can get a longer lease. */
  leaseExtensions: 11,
  /** A promotion brings the failed, retrying and waiting jobs of the source's queues. */
  importedQueues: 11,
  /** Single jobs and dead letters can be found by key, redriven and discarded. */
  chosenJobs: 11,
  /** A forwarded batch says how long it may wait for its segment to open. */
  leaderWaits: 11,
  /** Offsets remember how many partitions their topic had at the group's first commit. */
  firstPartitionCounts: 11,
  /** A user's record says whether an operator has generated its password. */
  passwordOrigins: 11,
  /** A queue stores which of its waiting jobs were abandoned twice. */
  suspectJobs: 11,
  /** Only a record with a time, or a tombstone, replaces a scheduled job. */
  timedReplacement: 11,
  /** The topic config `queue.holds`, instead of a queue's mode, holds retention and partitions. */
  queueHolds: 11,
  /** A job can be locked before its record is committed, and a seal withdraws such locks. */
  earlyLocks: 11,
  /** A transaction's batch can be stored first, and its partition enlisted by the commit. */
  lateEnlistment: 11,
} as const;

export type Feature = keyof typeof FEATURES;

/** The highest level that this version understands. */
export const FEATURE_LEVEL_MAX = Math.max(...Object.values(FEATURES));

/** The level of the previous release. Below it, a cluster does nothing but rise to it. */
export const FEATURE_LEVEL_MIN = 10;

/** Whether a cluster is new, or has the data of an older release, and has not risen yet. */
export function isBelowFloor(cluster: { readonly featureLevel: number }): boolean {
  return cluster.featureLevel < FEATURE_LEVEL_MIN;
}

/** Whether every node of a cluster understands a feature, so that it may be used. */
export function supports(cluster: { readonly featureLevel: number }, feature: Feature): boolean {
  return cluster.featureLevel >= FEATURES[feature];
}
