/** What the mode of a queue means for the rest of the metadata (ADR 0700). */
import { QUEUE_MODES, type QueueMode } from '../../base/configs/groupConfigs.ts';
import { maxTopicWaitingJobsAt, maxWaitingJobsAt } from './limits.ts';
import { type ShareName, startOffsetOf } from './shares.ts';
import type { Metadata } from './types.ts';

export const MODE_CONFIG = 'share.delivery.mode';

export function queueModeOf({ groupConfigs }: Metadata, group: string): QueueMode {
  const entry = groupConfigs.get(group)?.entries.find(({ name }) => name === MODE_CONFIG);
  return parseMode(entry?.value);
}

export function parseMode(text: string | null | undefined): QueueMode {
  return QUEUE_MODES.find((mode) => mode === text) ?? 'plain';
}

/** Q9: the first offset that retention must keep for scheduled queues; Infinity without any. */
export function firstScheduledOffset(metadata: Metadata, name: Omit<ShareName, 'group'>): number {
  if (!metadata.shares.isConsumed(name)) return Infinity;
  return metadata.shares
    .ofPartition(name)
    .filter(({ group }) => queueModeOf(metadata, group) === 'scheduled')
    .reduce((first, share) => Math.min(first, startOffsetOf(share)), Infinity);
}

/** A scheduled queue of a topic with several partitions, in which a key could be in two. */
export function findPartitionedSchedule(metadata: Metadata, topic: string): string | undefined {
  const name = { topic, partition: 1 };
  if (!metadata.shares.isConsumed(name)) return undefined;
  return metadata.shares
    .ofPartition(name)
    .find(({ group }) => queueModeOf(metadata, group) === 'scheduled')?.group;
}

/** A queue that needs each key of a topic to stay in its partition. */
export function findKeyedQueue(metadata: Metadata, topic: string): string | undefined {
  return metadata.shares
    .ofPartition({ topic, partition: 0 })
    .find(({ group }) => queueModeOf(metadata, group) !== 'plain')?.group;
}

/** Why a topic takes no more jobs, or null. The cluster's limit spares topics where none waits. */
export function whyNoMoreJobs(metadata: Metadata, topic: string): string | null {
  const { waitingCount, waitingCounts } = metadata.shares;
  const count = waitingCount === 0 ? undefined : waitingCounts.get(topic);
  if (count === undefined) return null;
  const max = maxTopicWaitingJobsAt(metadata);
  const clusterMax = maxWaitingJobsAt(metadata);
  if (count >= max) return `${count} jobs are waiting in its queues, and the limit is ${max}`;
  if (waitingCount < clusterMax) return null;
  return `${waitingCount} jobs are waiting in all queues, and the limit is ${clusterMax}`;
}
