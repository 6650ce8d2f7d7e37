/**
 * Leader epochs (KIP-320). Each segment is one epoch, so the metadata holds their history. Any node
 * serves any partition, so a request is never fenced for its `currentLeaderEpoch`.
 */
import type { Offset } from '../../../base/units.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import type { offsetForLeaderEpoch as api } from '../../../protocol/kafka/messages/offsetForLeaderEpoch.ts';
import { leaderEpochOf } from '../../../protocol/recordBatch.ts';
import { partitionRecord, segmentContaining } from '../../state/queries.ts';
import type { Metadata } from '../../state/types.ts';
import type { PartitionName } from '../../log/router.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Response = ResponseOf<typeof api>;
type EpochEnd = NonNullable<NonNullable<Response['topics']>[number]['partitions']>[number];

const NO_EPOCH = -1;

/** The epoch in which the record at an offset was written, or will be. */
export function leaderEpochAt(metadata: Metadata, name: PartitionName, at: Offset): number {
  const segment = segmentContaining(metadata, name, at);
  return segment === undefined ? NO_EPOCH : leaderEpochOf(segment.segmentId);
}

/** OffsetForLeaderEpoch: a consumer takes an end below its position for a truncated log. */
export async function offsetForLeaderEpoch(
  { topics }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<Response> {
  const results = topics.map(async ({ topic, partitions }) => ({
    topic,
    partitions: await Promise.all(
      partitions.map(async ({ partition, leaderEpoch }) => ({
        partition,
        ...(await endOfEpoch({ topic, partition }, leaderEpoch, call)),
      })),
    ),
  }));
  return { topics: await Promise.all(results) };
}

async function endOfEpoch(name: PartitionName, epoch: number, call: KafkaCall): Promise<EpochEnd> {
  const { router, offsets } = call.services;
  const request = { ...name, at: { type: 'latest' } } as const;
  try {
    const refusal = call.guard.refusal({ name: 'ListOffsets', request });
    if (refusal !== null) throw refusal;
    await router.findPartition(name);
    if (epoch < 0) return {};
    const past = endOfPastEpoch(router.metadata, name, epoch);
    if (past !== null) return past;
    // After this, the node knows every epoch that the client can have seen.
    const { logEndOffset, highWatermark } = await offsets.end(name);
    const endOffset = logEndOffset ?? highWatermark;
    const isCurrent = leaderEpochAt(router.metadata, name, endOffset) === epoch;
    return (
      endOfPastEpoch(router.metadata, name, epoch) ??
      (isCurrent ? { leaderEpoch: epoch, endOffset } : {})
    );
  } catch (error) {
    return { errorCode: failureOf(call, error).errorCode };
  }
}

/** An epoch ends where the next one begins. @returns null if no later epoch is known. */
function endOfPastEpoch(metadata: Metadata, name: PartitionName, epoch: number): EpochEnd | null {
  const { segments = [], logStartOffset = 0 } =
    partitionRecord(metadata, name.topic, name.partition) ?? {};
  const position = segments.findLastIndex((id) => leaderEpochOf(id) <= epoch);
  const [id, nextId] = [segments[position], segments[position + 1]];
  const next = nextId === undefined ? undefined : metadata.segments.get(nextId);
  if (next === undefined) return null;
  return {
    leaderEpoch: id === undefined ? epoch : leaderEpochOf(id),
    endOffset: Math.max(next.baseOffset, logStartOffset),
  };
}
