/** What a topic's configs mean for the batches that are appended to it, in every protocol. */
import { WalrusError } from '../../../base/errors.ts';
import type { Acks } from '../../../protocol/client/produce.ts';
import { checkProducedBatch } from '../../../protocol/producedBatch.ts';
import {
  BATCH_LOG_OVERHEAD_BYTES,
  batchError,
  walkBatches,
} from '../../../protocol/recordBatch.ts';
import type { ServerContext } from '../serverContext.ts';
import { largerThanTopicTakes, recordLimitOf } from './recordLimit.ts';

/** The largest batch that a Kafka client may send to a topic. */
export function batchLimitOf({ limits }: ServerContext, _topic: string): number {
  return limits.maxFrameBytes + BATCH_LOG_OVERHEAD_BYTES;
}

/**
 * Validates a client's batches on the node that received them.
 * @returns each batch as it is to be stored: a view of `batches`, or new bytes.
 * @throws {WalrusError} if the topic rejects any of them.
 */
export function admitBatches(
  context: ServerContext,
  topic: string,
  batches: Uint8Array,
): Uint8Array[] {
  const found: Uint8Array[] = [];
  const problem = walkBatches(batches, (at, size) => found.push(batches.subarray(at, at + size)));
  if (problem !== null) throw batchError(problem);
  if (found.length === 0) throw new WalrusError('MALFORMED', 'A Produce request has no batch');
  const maxRecordBytes = recordLimitOf(context.parts.metadata.metadata, topic);
  return found.map((batch) => {
    const recordBytes = checkProducedBatch(batch, 0);
    if (recordBytes > maxRecordBytes)
      throw largerThanTopicTakes(topic, recordBytes, maxRecordBytes);
    return conformBatch(context, topic, batch);
  });
}

/** A valid batch in the form in which the topic stores it. */
export function conformBatch(
  _context: ServerContext,
  _topic: string,
  batch: Uint8Array,
): Uint8Array {
  return batch;
}

/**
 * Runs on the leader just before the append, and may change the batch in place.
 * @returns the log append time, or -1 if the topic keeps the producer's timestamps.
 */
export function stampBatch(_context: ServerContext, _topic: string, _batch: Uint8Array): number {
  return -1;
}

/** How many replicas must store a batch for which a producer has requested `acks`. */
export function ackLevelOf(_context: ServerContext, _topic: string, acks: Acks): Acks {
  return acks;
}
