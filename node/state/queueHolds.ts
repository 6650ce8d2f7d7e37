/**
 * What a topic lets its queues hold: its partition count, and its retention (Q9). Its owner decides
 * that with `queue.holds`. Below feature level 11, a queue's mode decides. Pure.
 */
import { supports } from '../../base/cluster/features.ts';
import { QUEUE_HOLDS, type QueueHolds } from '../../base/configs/topicConfigs.ts';
import { topicConfigsOf } from './queries.ts';
import { queueModeOf } from './queueModes.ts';
import { type ShareName, startOffsetOf } from './shares.ts';
import type { Metadata } from './types.ts';

type Queue = Pick<ShareName, 'group' | 'topic'>;

/** What each mode needs to keep its promises. */
const NEEDED = { plain: 'none', ordered: 'partitions', scheduled: 'all' } as const;

function holdsOf(metadata: Metadata, { group, topic }: Queue): QueueHolds {
  if (!supports(metadata, 'queueHolds')) return NEEDED[queueModeOf(metadata, group)];
  const value = topicConfigsOf(metadata, topic)['queue.holds'];
  return QUEUE_HOLDS.find((each) => each === value) ?? 'none';
}

/** The value that a queue needs, if its topic has a lower one. */
export function findMissingHolds(metadata: Metadata, queue: Queue): QueueHolds | null {
  const needed = NEEDED[queueModeOf(metadata, queue.group)];
  if (needed === 'none') return null;
  return QUEUE_HOLDS.indexOf(holdsOf(metadata, queue)) < QUEUE_HOLDS.indexOf(needed)
    ? needed
    : null;
}

export function mayHoldRetention(metadata: Metadata, queue: Queue): boolean {
  return holdsOf(metadata, queue) === 'all';
}

/** The first offset that retention must keep for queues; Infinity without any. */
export function firstHeldOffset(metadata: Metadata, name: Omit<ShareName, 'group'>): number {
  if (!metadata.shares.isConsumed(name)) return Infinity;
  return metadata.shares
    .ofPartition(name)
    .filter((share) => mayHoldRetention(metadata, share))
    .reduce((first, share) => Math.min(first, startOffsetOf(share)), Infinity);
}

/** A queue that needs each key of a topic to stay in its partition, and may insist on that. */
export function findKeyedQueue(metadata: Metadata, topic: string): string | undefined {
  return metadata.shares
    .ofPartition({ topic, partition: 0 })
    .find(
      (share) =>
        queueModeOf(metadata, share.group) !== 'plain' && holdsOf(metadata, share) !== 'none',
    )?.group;
}

/** Such a queue that is scheduled, and consumes a partition. */
export function findSchedule(
  metadata: Metadata,
  name: Omit<ShareName, 'group'>,
): string | undefined {
  if (!metadata.shares.isConsumed(name)) return undefined;
  return metadata.shares
    .ofPartition(name)
    .find(
      (share) =>
        queueModeOf(metadata, share.group) === 'scheduled' && holdsOf(metadata, share) !== 'none',
    )?.group;
}
