/** Batches that a node makes itself. They have no sequence. */
import type { Offset } from '../base/units.ts';
import { writeInt16, writeInt32, writeInt64 } from './bigEndian.ts';
import {
  BATCH_FIELD,
  BATCH_HEADER_BYTES,
  BATCH_LOG_OVERHEAD_BYTES,
  BATCH_MAGIC,
  computeBatchCrc,
} from './recordBatch.ts';

/** The most offsets that one batch can cover. */
export const SPAN_MAX = 2 ** 31 - 1;

export interface LogBatchHeader {
  readonly baseOffset: number;
  readonly span: number;
  readonly recordsCount: number;
  /** -1 for none, also for the times. */
  readonly leaderEpoch: number;
  readonly attributes: number;
  readonly baseTimestampMs: number;
  readonly maxTimestampMs: number;
  readonly producer?: { readonly producerId: number; readonly producerEpoch: number };
}

/** Fills in the header and the checksum of a batch whose records are in place. */
export function writeLogBatchHeader(batch: Uint8Array, header: LogBatchHeader): Uint8Array {
  writeInt64(batch, BATCH_FIELD.BASE_OFFSET, header.baseOffset);
  writeInt32(batch, BATCH_FIELD.BATCH_LENGTH, batch.length - BATCH_LOG_OVERHEAD_BYTES);
  writeInt32(batch, BATCH_FIELD.PARTITION_LEADER_EPOCH, header.leaderEpoch);
  batch[BATCH_FIELD.MAGIC] = BATCH_MAGIC;
  writeInt16(batch, BATCH_FIELD.ATTRIBUTES, header.attributes);
  writeInt32(batch, BATCH_FIELD.LAST_OFFSET_DELTA, header.span - 1);
  writeInt64(batch, BATCH_FIELD.BASE_TIMESTAMP, header.baseTimestampMs);
  writeInt64(batch, BATCH_FIELD.MAX_TIMESTAMP, header.maxTimestampMs);
  writeInt64(batch, BATCH_FIELD.PRODUCER_ID, header.producer?.producerId ?? -1);
  writeInt16(batch, BATCH_FIELD.PRODUCER_EPOCH, header.producer?.producerEpoch ?? -1);
  writeInt32(batch, BATCH_FIELD.BASE_SEQUENCE, -1);
  writeInt32(batch, BATCH_FIELD.RECORDS_COUNT, header.recordsCount);
  writeInt32(batch, BATCH_FIELD.CRC, computeBatchCrc(batch, 0, batch.length));
  return batch;
}

/** Makes a batch without records, after which a reader continues at `baseOffset + span`. */
export function emptyBatch(baseOffset: Offset, span: number, leaderEpoch = -1): Uint8Array {
  return writeLogBatchHeader(new Uint8Array(BATCH_HEADER_BYTES), {
    baseOffset,
    span,
    recordsCount: 0,
    leaderEpoch,
    attributes: 0,
    baseTimestampMs: -1,
    maxTimestampMs: -1,
  });
}
