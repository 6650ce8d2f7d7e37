/**
 * Decides which segments are deleted after the log start has moved (S3, ADR 0111). A sealed segment
 * gets its tombstone only when a later sealed one has a producer snapshot on a quorum. Without it,
 * a late retry would be stored twice. That holds for every segment with records, and for an empty
 * one at the moment when its size is recorded (ADR 0203).
 */
import { assertDefined } from '../../../base/assert.ts';
import type { MutableMetadata, MutablePartition } from '../mutableMetadata.ts';
import { newestSnapshotAt, nextBaseOffset } from '../queries.ts';
import { tombstone } from './deletion.ts';

/**
 * Tombstones the segments below a partition's start that are no longer needed.
 * @param newest - The position of a sealed segment whose snapshot is on a quorum.
 */
export function dropBelowStart(
  state: MutableMetadata,
  partition: MutablePartition,
  newest = newestSnapshotAt(state, partition.segments),
): void {
  const { logStartOffset, segments } = partition;
  let count = 0;
  for (const id of segments.slice(0, newest)) {
    const segment = assertDefined(state.segments.get(id), `Segment ${id} must be there`);
    // A hole after the segment is removed with it: the first remaining segment contains the start,
    // or begins there.
    if (nextBaseOffset(segment) > logStartOffset) break;
    tombstone(state, segment);
    count += 1;
  }
  segments.splice(0, count);
}
