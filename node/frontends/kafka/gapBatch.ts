/**
 * Kafka's consumers move their position only by the batches that they receive. Before a hole (S4)
 * with no record behind it, they would never reach the high watermark. So they get a batch without
 * records, like those that log compaction leaves on Kafka.
 */
import { offset } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import {
  BATCH_FIELD,
  BATCH_HEADER_BYTES,
  BATCH_LOG_OVERHEAD_BYTES,
  BATCH_MAGIC,
  computeBatchCrc,
  setBaseOffset,
} from '../../../protocol/recordBatch.ts';

/** Makes an empty batch after which a consumer continues at `nextOffset`. */
export function gapBatch(nextOffset: Offset): Uint8Array {
  // -1 stands for no leader epoch, timestamp, producer and sequence.
  const batch = new Uint8Array(BATCH_HEADER_BYTES).fill(0xff);
  const view = new DataView(batch.buffer);
  setBaseOffset(batch, 0, offset(nextOffset - 1));
  view.setInt32(BATCH_FIELD.BATCH_LENGTH, BATCH_HEADER_BYTES - BATCH_LOG_OVERHEAD_BYTES);
  view.setInt8(BATCH_FIELD.MAGIC, BATCH_MAGIC);
  view.setInt16(BATCH_FIELD.ATTRIBUTES, 0);
  view.setInt32(BATCH_FIELD.LAST_OFFSET_DELTA, 0);
  view.setInt32(BATCH_FIELD.RECORDS_COUNT, 0);
  view.setUint32(BATCH_FIELD.CRC, computeBatchCrc(batch, 0, batch.length));
  return batch;
}
