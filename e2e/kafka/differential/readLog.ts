/** Reads a log with gaps, markers and aborted records, as Kafka's consumer does. */
import {
  BATCH_ATTRIBUTE,
  BATCH_FIELD,
  BATCH_LOG_OVERHEAD_BYTES,
  walkBatches,
} from '../../../protocol/recordBatch.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { recordsIn } from '../batches.ts';
import type { FetchedRecord } from '../batches.ts';
import { TIMEOUT_MS } from './session.ts';
import type { Session } from './session.ts';

interface Log {
  readonly records: FetchedRecord[];
  highWatermark: number;
  lastStableOffset: number;
}

function batchesIn(bytes: Uint8Array | null): Buffer[] {
  const all = Buffer.from(bytes ?? []);
  const batches: Buffer[] = [];
  walkBatches(all, (at) => {
    const length = BATCH_LOG_OVERHEAD_BYTES + all.readInt32BE(at + BATCH_FIELD.BATCH_LENGTH);
    batches.push(all.subarray(at, at + length));
  });
  return batches;
}

/** Reads partition 0. Kafka lists the aborted transactions, and Walrus leaves their batches out. */
export async function readLog(session: Session, topic: string, isolationLevel = 0): Promise<Log> {
  const log: Log = { records: [], highWatermark: -1, lastStableOffset: -1 };
  let fetchOffset = 0;
  await waitFor(`${topic} is read`, TIMEOUT_MS, async () => {
    const topics = [{ topic, partitions: [{ fetchOffset, partitionMaxBytes: 2 ** 20 }] }];
    const { responses } = await session.send('Fetch', { isolationLevel, topics }, { version: 11 });
    const part = responses[0]?.partitions[0];
    if (part?.errorCode !== 0) throw new Error(`cannot fetch ${topic}: error ${part?.errorCode}`);
    let aborted = part.abortedTransactions ?? [];
    for (const batch of batchesIn(part.records)) {
      const baseOffset = Number(batch.readBigInt64BE(BATCH_FIELD.BASE_OFFSET));
      const id = Number(batch.readBigInt64BE(BATCH_FIELD.PRODUCER_ID));
      const own = aborted.filter(
        (each) => each.producerId === id && each.firstOffset <= baseOffset,
      );
      if ((batch.readInt16BE(BATCH_FIELD.ATTRIBUTES) & BATCH_ATTRIBUTE.CONTROL) !== 0) {
        aborted = aborted.filter((each) => !own.includes(each));
      } else if (own.length === 0) {
        log.records.push(...recordsIn(batch).filter(({ offset }) => offset >= fetchOffset));
      }
      fetchOffset = baseOffset + batch.readInt32BE(BATCH_FIELD.LAST_OFFSET_DELTA) + 1;
    }
    log.highWatermark = part.highWatermark;
    log.lastStableOffset = part.lastStableOffset;
    return fetchOffset >= (isolationLevel === 0 ? log.highWatermark : log.lastStableOffset);
  });
  return log;
}
