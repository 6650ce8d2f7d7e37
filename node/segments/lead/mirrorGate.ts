/**
 * Decides whether a segment takes a batch, as far as mirroring goes (M1, M3, M4). Pure. It runs in
 * the turn of the append, so no other batch can come between the two.
 */
import { WalrusError } from '../../../base/errors.ts';
import { baseOffsetOf, partitionLeaderEpochOf } from '../../../protocol/recordBatch.ts';
import type { SegmentLeader } from '../../replication/segmentLeader.ts';
import { isCuttingOver, openMirrorOf, readOnly } from '../../state/mirrors/queries.ts';
import type { Metadata } from '../../state/types.ts';

type Leader = Pick<SegmentLeader, 'segment' | 'tail'>;

/** Returns why a segment rejects the batches of producers; null if it takes them. */
export function whyNotWritable(metadata: Metadata, { segment }: Leader): WalrusError | null {
  const topic = metadata.topics.get(segment.topic);
  if (openMirrorOf(topic?.partitions[segment.partition]) === undefined) return null;
  if (!isCuttingOver(topic)) return readOnly(segment.topic);
  return new WalrusError('SEGMENT_SEALED', `Segment ${segment.segmentId} ends with its mirror`);
}

/** Returns why a segment rejects a worker's batch; null if it is the next one. */
export function whyNotNext(
  metadata: Metadata,
  { segment, tail }: Leader,
  batch: Uint8Array,
): WalrusError | null {
  const topic = metadata.topics.get(segment.topic);
  const mirror = openMirrorOf(topic?.partitions[segment.partition]);
  const conflict = (why: string): WalrusError =>
    new WalrusError('CONFLICT', `Cannot mirror to ${segment.topic}/${segment.partition}: ${why}`, {
      details: { problem: 'MIRROR' },
    });
  if (mirror === undefined || topic?.mirror?.state !== 'Mirroring') {
    return conflict('it is not being mirrored');
  }
  const baseOffset = baseOffsetOf(batch);
  const epoch = partitionLeaderEpochOf(batch);
  if (baseOffset !== tail) return conflict(`it ends at ${tail}, not at ${baseOffset}`);
  if (epoch === mirror.sourceEpoch) return null;
  return conflict(`it follows source epoch ${mirror.sourceEpoch}, not ${epoch}`);
}
