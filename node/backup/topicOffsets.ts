/** Decides where each partition of a restored topic continues, so that no offset is reused (P4). */
import { DEFAULT_OFFSET_GAP } from '../../base/cluster/offsetGap.ts';
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import type { StartedTopicRestore, TopicRestoreRequest } from '../../protocol/admin/tiering.ts';
import { lowestValidOffset } from '../state/gaps.ts';
import { segmentAt } from '../state/queries.ts';
import { nextOffsetAfter, readerOffsetsOf } from '../state/readerOffsets.ts';
import type { DeletedTopic } from '../state/tiering/fields.ts';
import type { Metadata, PartitionRecord } from '../state/types.ts';
import { neededSpans } from './tailReader.ts';
import { laggingPartitionsOf } from './topicSource.ts';
import type { BackedUpTopic } from './topicSource.ts';

export interface PartitionOffsets {
  readonly lowestValid: Offset;
  readonly next: Offset;
  /** Whether `next` follows the offset gap, because the end is unknown. */
  readonly hasGap: boolean;
  /** The offsets that the partition used after the backup; null if that is unknown. */
  readonly laterCount: number | null;
}

/**
 * The deletion of a topic, and the later ones under the name that it returns to: those may have
 * been restores of it. None unless it is known to be deleted.
 */
export function deletionsOf(
  { tiering: { deletedTopics } }: Metadata,
  topicId: number,
  name: string,
): DeletedTopic[] {
  const first = deletedTopics.findIndex((each) => each.topicId === topicId);
  return first < 0
    ? []
    : deletedTopics.slice(first).filter((each, at) => at === 0 || each.name === name);
}

/** By partition. @param deletions - Of `deletionsOf`. */
export function offsetsOf(
  { point, topic }: BackedUpTopic,
  deletions: readonly DeletedTopic[],
  offsetGap: number,
): PartitionOffsets[] {
  const spans = neededSpans(point, topic.name);
  const readers = readerOffsetsOf(point.state);
  const owed = Map.groupBy(point.manifest.owed, ({ segmentId }) => segmentId);
  const backedUpEndOf = ({ segments, logStartOffset }: PartitionRecord): number => {
    const { segmentId, baseOffset } = segmentAt(point.state, segments, segments.length - 1);
    const markerCount = owed.get(segmentId)?.length ?? 0;
    return Math.max(logStartOffset, (spans.get(segmentId)?.to ?? baseOffset) + markerCount);
  };
  return topic.partitions.map((record, partition) => {
    const end = backedUpEndOf(record);
    const ends = deletions.map((each) => endOf(each, partition));
    const known = ends.filter((each) => each !== null);
    const highest = Math.max(end, ...known);
    // An earlier restore with the default gap must not force that gap on this one.
    const hasGap = ends.length === 0 || ends.includes(null) || highest >= end + DEFAULT_OFFSET_GAP;
    const used = [...known, ...(readers.get(`${topic.name}/${partition}`) ?? [])];
    const from = offsetGap === DEFAULT_OFFSET_GAP ? highest : end;
    return {
      lowestValid: lowestValidOffset(record),
      next: offset(hasGap ? nextOffsetAfter(from, used, offsetGap) : highest),
      hasGap,
      laterCount: countAfter(end, ends[0]),
    };
  });
}

function countAfter(end: number, finalEnd: number | null = null): number | null {
  return finalEnd === null ? null : Math.max(0, finalEnd - end);
}

/** A partition that the topic did not have has used no offset. */
function endOf({ ends }: DeletedTopic, partition: number): number | null {
  if (ends === undefined) return null;
  return partition >= ends.length ? 0 : (ends[partition] ?? null);
}

interface Wanted {
  readonly request: TopicRestoreRequest;
  readonly deleted: DeletedTopic | undefined;
}

/** Says whether the backup has the topic's end, and how many partitions get a gap. */
export function endReportOf(
  found: BackedUpTopic,
  offsets: readonly PartitionOffsets[],
  { request, deleted }: Wanted,
): Pick<StartedTopicRestore, 'incompletePartitions' | 'lackingOffsets' | 'gapPartitions'> {
  const lagging = laggingPartitionsOf(found);
  const wantedMs = request.timeMs ?? (request.backup === undefined ? Infinity : found.point.atMs);
  // Whoever chooses an earlier time does not want the end.
  const wantsEnd = deleted !== undefined && wantedMs >= deleted.seenAtMs;
  const addedSince = wantsEnd ? (deleted.ends ?? []).slice(offsets.length) : [];
  const lacking = [...offsets.map(({ laterCount }) => (wantsEnd ? laterCount : 0)), ...addedSince];
  return {
    incompletePartitions: lacking.filter((count, at) => count !== 0 || lagging.has(at)).length,
    lackingOffsets: lacking.reduce<number>((sum, count) => sum + (count ?? 0), 0),
    gapPartitions: offsets.filter(({ hasGap }) => hasGap).length,
  };
}
