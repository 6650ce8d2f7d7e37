/** Size limits of records. A topic's own limit may be above the node's `maxFrameBytes`. */
import { WalrusError } from '../../../base/errors.ts';
import { FRAME_LIMIT_BYTES_MAX, recordSizeAdvice } from '../../../base/net/frameLimit.ts';
import { REQUEST_OVERHEAD_BYTES } from '../../../protocol/client/sizeLimits.ts';
import { topicConfigsOf } from '../../state/queries.ts';
import type { ServerContext, ServerLimits } from '../../server/serverContext.ts';

/** The largest text or binary request to a topic. It must fit into its connection's memory. */
export function frameLimitFor(limits: ServerLimits, maxRecordBytes = 0): number {
  const {
    maxFrameBytes,
    maxConnectionInFlightBytes,
    maxBatchBytes = FRAME_LIMIT_BYTES_MAX,
  } = limits;
  const wantedBytes = Math.min(maxRecordBytes + REQUEST_OVERHEAD_BYTES, maxBatchBytes);
  return Math.max(maxFrameBytes, Math.min(wantedBytes, maxConnectionInFlightBytes));
}

/** The highest limit of all topics: a frame's length is read before its topic is known. */
export function raisedFrameLimit(context: ServerContext<'metadata'>): number {
  const metadata = context.metadata.state;
  let largestBytes = 0;
  for (const topic of metadata.topics.keys()) {
    largestBytes = Math.max(largestBytes, topicConfigsOf(metadata, topic).maxRecordBytes ?? 0);
  }
  return frameLimitFor(context.limits, largestBytes);
}

export function recordTooLarge(
  topic: string,
  recordBytes: number,
  maxRecordBytes: number,
): WalrusError {
  const message =
    `Cannot append a record of ${recordBytes} bytes to topic ${topic}: its maxRecordBytes is ` +
    `${maxRecordBytes}; ${recordSizeAdvice('split the record', recordBytes, topic)}`;
  return new WalrusError('TOO_LARGE', message, { details: { topic, recordBytes, maxRecordBytes } });
}
