/** Builds record batches, also invalid ones, and reads fetched batches. */
import zlib from 'node:zlib';
import { concatBytes } from '../../base/binary/bytes.ts';
import { installZlib } from '../../protocol/compression/decompress.ts';
import {
  BATCH_ATTRIBUTE,
  BATCH_FIELD,
  BATCH_HEADER_BYTES,
  BATCH_LOG_OVERHEAD_BYTES,
  compressionOf,
  computeBatchCrc,
  walkBatches,
} from '../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import type { ProducerInfo } from '../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../protocol/recordIterator.ts';

installZlib(zlib);

const BATCH_BYTES_MAX = 2 ** 24;
const GZIP = 1;

export interface TextRecord {
  readonly timestampMs: number;
  readonly key?: string | null;
  readonly value: string | null;
  readonly headers?: readonly (readonly [string, string | null])[];
}

export interface FetchedRecord extends TextRecord {
  readonly offset: number;
  readonly compression: string | undefined;
}

/** Changes a copy of a batch, and corrects its length and CRC. */
export function patched(batch: Uint8Array, change: (bytes: Buffer) => unknown): Uint8Array {
  const bytes = Buffer.from(batch);
  change(bytes);
  bytes.writeInt32BE(bytes.length - BATCH_LOG_OVERHEAD_BYTES, BATCH_FIELD.BATCH_LENGTH);
  bytes.writeUInt32BE(computeBatchCrc(bytes, 0, bytes.length), BATCH_FIELD.CRC);
  return bytes;
}

function withAttributes(batch: Uint8Array, attributes: number): Uint8Array {
  return patched(batch, (bytes) => bytes.writeInt16BE(attributes, BATCH_FIELD.ATTRIBUTES));
}

/** The forms in which a batch can be sent. */
export const BATCH_FORMS = {
  plain: (batch) => batch,
  gzip: (batch) => {
    const records = zlib.gzipSync(batch.subarray(BATCH_HEADER_BYTES));
    return withAttributes(concatBytes([batch.subarray(0, BATCH_HEADER_BYTES), records]), GZIP);
  },
  noMaxTimestamp: (batch) =>
    patched(batch, (bytes) => bytes.writeBigInt64BE(-1n, BATCH_FIELD.MAX_TIMESTAMP)),
  wrongCrc: (batch) => batch.map((byte, at) => (at === BATCH_FIELD.CRC ? byte ^ 1 : byte)),
  wrongCount: (batch) =>
    patched(batch, (bytes) => bytes.writeInt32BE(99, BATCH_FIELD.RECORDS_COUNT)),
  control: (batch) => withAttributes(batch, BATCH_ATTRIBUTE.CONTROL),
  truncated: (batch) => batch.subarray(0, -1),
  empty: () => new Uint8Array(0),
} satisfies Record<string, (batch: Uint8Array) => Uint8Array>;

export function batchOf(records: readonly TextRecord[], producer?: ProducerInfo): Uint8Array {
  const encode = (text: string | null): Buffer | null => (text === null ? null : Buffer.from(text));
  const builder = new RecordBatchBuilder({ maxBytes: BATCH_BYTES_MAX });
  for (const { timestampMs, key = null, value, headers = [] } of records) {
    const encoded = headers.map(([name, text]) => ({ key: name, value: encode(text) }));
    builder.append({ timestampMs, key: encode(key), value: encode(value), headers: encoded });
  }
  return builder.finish(producer);
}

export function transactionalBatchOf(
  records: readonly TextRecord[],
  producer: ProducerInfo,
): Uint8Array {
  return withAttributes(batchOf(records, producer), BATCH_ATTRIBUTE.TRANSACTIONAL);
}

/** Reads the records of a fetch response, whose last batch may be cut off. */
export function recordsIn(bytes: Uint8Array): FetchedRecord[] {
  const decode = (text: Uint8Array | null): string | null => text && Buffer.from(text).toString();
  const found: FetchedRecord[] = [];
  const problem = walkBatches(bytes, (at) => {
    const record = new RecordIterator(bytes, at);
    while (record.next()) {
      found.push({
        offset: record.offset,
        timestampMs: record.timestampMs,
        key: decode(record.key()),
        value: decode(record.value()),
        headers: record.headers().map(({ key, value }) => [key, decode(value)]),
        compression: compressionOf(bytes, at),
      });
    }
  });
  if (problem === null || problem.kind === 'INCOMPLETE') return found;
  throw new Error(`a fetched batch ${problem.message}`);
}
