/** How large a record can be, by the largest frame that a node takes. */
import { BATCH_HEADER_BYTES } from '../recordBatch.ts';

/** The most that a Produce takes in addition to its batches. */
const PRODUCE_OVERHEAD_BYTES = 512;
/** What a batch's header and a record's lengths take beside a record. */
const RECORD_OVERHEAD_BYTES = BATCH_HEADER_BYTES + 64;
/** The most that a Produce adds to its only record. */
export const REQUEST_OVERHEAD_BYTES = PRODUCE_OVERHEAD_BYTES + RECORD_OVERHEAD_BYTES;

/** The largest batch that a node takes. */
export function largestBatchBytes(maxFrameBytes: number): number {
  return maxFrameBytes - PRODUCE_OVERHEAD_BYTES;
}

/** The largest record in a batch of so many bytes. */
export function largestRecordBytes(maxBatchBytes: number): number {
  return maxBatchBytes - RECORD_OVERHEAD_BYTES;
}
