/** Batches of keyed text records, and what they hold, for tests of compaction. */
import { decodeUtf8, encodeUtf8 } from '../../../base/binary/bytes.ts';
import { partitionLeaderEpochOf, splitBatches } from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';

export interface TextRecord {
  readonly key: string | null;
  /** null: a tombstone. */
  readonly value: string | null;
  readonly timestampMs?: number;
  readonly header?: string;
}

export interface StoredRecord extends Required<TextRecord> {
  readonly offset: number;
  readonly leaderEpoch: number;
}

type Producer = Parameters<RecordBatchBuilder['finish']>[0];

export function keyedBatch(records: readonly TextRecord[], producer?: Producer): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 2 ** 24 });
  const bytesOf = (text: string | null): Uint8Array | null =>
    text === null ? null : encodeUtf8(text);
  for (const { key, value, timestampMs = 5, header = '' } of records) {
    const headers = header === '' ? [] : [{ key: header, value: null }];
    builder.append({ timestampMs, key: bytesOf(key), value: bytesOf(value), headers });
  }
  return builder.finish(producer);
}

/** The records of a concatenation of batches. */
export function recordsIn(batches: Uint8Array): StoredRecord[] {
  const textOf = (bytes: Uint8Array | null): string | null =>
    bytes === null ? null : decodeUtf8(bytes);
  const found: StoredRecord[] = [];
  for (const batch of splitBatches(batches)) {
    for (const record = new RecordIterator(batch); record.next();) {
      found.push({
        offset: record.offset,
        key: textOf(record.key()),
        value: textOf(record.value()),
        timestampMs: record.timestampMs,
        header: record.headers()[0]?.key ?? '',
        leaderEpoch: partitionLeaderEpochOf(batch),
      });
    }
  }
  return found;
}
