/** What a backup has of the groups and queues of one topic. */
import { supports } from '../../base/cluster/features.ts';
import { offset } from '../../base/units.ts';
import type { OffsetRange } from '../state/offsetRanges.ts';
import { FAILED_LABEL, failedRangesIn, keptIn, startOffsetOf } from '../state/shares.ts';
import { type PendingRange, unlocked } from '../state/pendingRanges.ts';
import type { ShareProgress } from '../state/shares.ts';
import type { QueueSlice, StagedPartition, TopicRestore } from '../state/tiering/fields.ts';
import type { BackedUpTopic } from './topicSource.ts';

/** Of ranges, and of failed records, so that a slice fits into a command. */
const SLICE_LENGTH = 100;

/**
 * The committed offsets by partition. A restore without a plan, which release 0.5.0 has begun, also
 * gets each queue's first unfinished job.
 */
export function groupsOf(
  found: BackedUpTopic,
  { withGroups, plan }: TopicRestore,
): ReadonlyMap<number, StagedPartition['groups']> {
  if (!withGroups) return new Map();
  const consumers = [...found.point.state.groups].flatMap(([group, topics]) =>
    [...(topics.get(found.topic.name) ?? [])].flatMap(([partition, { offset: at, text }]) =>
      at === undefined ? [] : { partition, group, offset: at, text, isQueue: false },
    ),
  );
  const queues = (plan === null ? sharesOf(found) : []).map((each) => ({
    partition: each.partition,
    group: each.group,
    offset: offset(startOffsetOf(each)),
    text: '',
    isQueue: true,
  }));
  return Map.groupBy([...consumers, ...queues], ({ partition }) => partition);
}

/** The whole state of the queues. The same backup gives the same slices. */
export function queuesOf(found: BackedUpTopic, { withGroups, plan }: TopicRestore): QueueSlice[] {
  if (!withGroups || plan === null) return [];
  return [...Map.groupBy(sharesOf(found), ({ group }) => group)].flatMap(([group, shares]) => {
    const configs = found.point.state.groupConfigs.get(group)?.entries ?? [];
    const isCurrent = supports(found.point.state, 'timedReplacement');
    return shares
      .flatMap((share) => slicesOf(share, isCurrent))
      .map((slice, at) => (at === 0 ? { ...slice, configs } : slice));
  });
}

function sharesOf({ point, topic }: BackedUpTopic): ShareProgress[] {
  return point.state.shares.all().filter((each) => each.topic === topic.name);
}

/** @param isCurrent - Whether the backup is from feature level 11 or later. */
function slicesOf(share: ShareProgress, isCurrent: boolean): QueueSlice[] {
  const { group, partition, nextOffset, failures } = share;
  const forgottenCount = Math.max(0, (failures?.count ?? 0) - keptIn(share).length);
  const ranges = [...share.pending.flat().map(unlocked), ...failedRangesIn(share).map(asDead)];
  const jobs = isCurrent
    ? { waiting: share.waiting, untimedReplaceTo: share.untimedReplaceTo ?? 0 }
    : { waiting: share.waiting && { ...share.waiting, fromOffset: startOffsetOf(share) } };
  const length = Math.ceil(Math.max(1, ranges.length, keptIn(share).length) / SLICE_LENGTH);
  return Array.from({ length }, (_, at) => {
    const from = at * SLICE_LENGTH;
    const to = (at + 1) * SLICE_LENGTH;
    const pending = ranges.slice(from, to);
    const kept = keptIn(share).slice(from, to);
    const failedCount = kept.length + (at === 0 ? forgottenCount : 0);
    return { group, partition, nextOffset, configs: [], pending, failedCount, kept, ...jobs };
  });
}

function asDead(range: OffsetRange): PendingRange {
  return { ...range, state: 'Dead', deliveryCount: 0, label: FAILED_LABEL, retryAtMs: 0 };
}
