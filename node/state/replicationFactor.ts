/** Replication factors as users name them, and the replicas and quorums that they stand for. */
import type { Metadata, Replication, SegmentRecord, TopicRecord } from './types.ts';

/** In place of a factor: the topic follows the cluster's default as the cluster grows. */
export const DEFAULT_FACTOR = 0;
export const FACTOR_MAX = 5;

/** Majority quorums need an odd number, and one more replica never guarantees less. */
export function replicationFor(factor: number): Replication {
  const replicas = factor % 2 === 0 ? factor + 1 : factor;
  return { replicas, ackQuorum: (replicas + 1) / 2 };
}

/** The factor that Kafka clients see: an even one as it was requested. */
export function factorOf({ requestedFactor = DEFAULT_FACTOR, replication }: TopicRecord): number {
  return requestedFactor === DEFAULT_FACTOR ? replication.replicas : requestedFactor;
}

/** Whether a segment has fewer replicas than its topic only because the factor has been raised. */
export function lacksOnlyNewReplicas(
  { topics, disks }: Metadata,
  { topic, ensemble, ackQuorum }: SegmentRecord,
): boolean {
  const { replicas = 0, ackQuorum: present = 0 } = topics.get(topic)?.replication ?? {};
  const hasAllOld =
    ensemble.length >= 2 * ackQuorum - 1 &&
    ensemble.every(({ diskId }) => disks.get(diskId)?.state === 'REGISTERED');
  return ackQuorum < present && ensemble.length < replicas && hasAllOld;
}
