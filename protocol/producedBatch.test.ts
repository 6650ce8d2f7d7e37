import * as zlib from 'node:zlib';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../base/binary/bytes.ts';
import { isWalrusError } from '../base/errors.ts';
import { writeInt16, writeInt32, writeInt64 } from './bigEndian.ts';
import { installZlib } from './compression/decompress.ts';
import { checkProducedBatch } from './producedBatch.ts';
import {
  BATCH_FIELD,
  BATCH_HEADER_BYTES,
  computeBatchCrc,
  maxTimestampOf,
  validateBatch,
} from './recordBatch.ts';
import { RecordBatchBuilder } from './recordBatchBuilder.ts';
import type { NewRecord } from './recordBatchBuilder.ts';
import { RecordIterator } from './recordIterator.ts';
import {
  FOREIGN_BATCHES,
  FOREIGN_RECORDS,
  compressBatch,
  withRecords,
} from './testing/foreignBatches.ts';
import { fuzz } from './testing/fuzz.ts';

beforeAll(() => installZlib(zlib));

function batchOf(timestamps: readonly number[], headerKey = 'k'): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 10_000 });
  const headers = [{ key: headerKey, value: null }];
  for (const timestampMs of timestamps) {
    builder.append({ timestampMs, value: encodeUtf8('value'), headers });
  }
  return builder.finish();
}

function patched(bytes: Uint8Array, change: (bytes: Uint8Array) => void): Uint8Array {
  change(bytes);
  writeInt32(bytes, BATCH_FIELD.CRC, computeBatchCrc(bytes, 0, bytes.length));
  return bytes;
}

function recordsOf(bytes: Uint8Array) {
  const records = new RecordIterator(bytes);
  const all: Required<NewRecord>[] = [];
  while (records.next()) {
    const { timestampMs } = records;
    const key = records.key();
    const value = records.value();
    all.push({ timestampMs, key, value, headers: records.headers() });
  }
  return all;
}

/** Records in a line each. */
function shown(records: readonly Required<NewRecord>[]): string[] {
  const text = (bytes: Uint8Array | null | undefined) =>
    bytes ? Buffer.from(bytes).toString() : 'null';
  return records.map(({ timestampMs, key, value, headers }) => {
    const pairs = headers.map((header) => `${header.key}=${text(header.value)}`);
    return [timestampMs, text(key), text(value), ...pairs].join(' ');
  });
}

function refusalOf(bytes: Uint8Array): string {
  try {
    checkProducedBatch(bytes, 0);
    return 'taken';
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return `${error.code}: ${error.message}`;
  }
}

describe('checkProducedBatch()', () => {
  test.each(FOREIGN_BATCHES)(
    'accepts what %s has written, as it is, and it reads back',
    (_, batch) => {
      const bytes = batch.slice();
      expect(validateBatch(bytes, 0, bytes.length)).toBe(null);
      checkProducedBatch(bytes, 0);
      expect(bytes).toEqual(batch);
      expect(shown(recordsOf(bytes))).toEqual(shown(FOREIGN_RECORDS));
    },
  );

  test.each([0, 1, 2, 3])('checks record %d of those without headers', (index) => {
    const builder = new RecordBatchBuilder({ maxBytes: 1000 });
    for (let i = 0; i < 4; i += 1) {
      builder.appendValue(new Uint8Array(i === index ? 30 : 10), i === index ? 9 : 5);
    }
    const bytes = patched(builder.finish(), (b) => writeInt64(b, BATCH_FIELD.MAX_TIMESTAMP, 0));
    expect([checkProducedBatch(bytes, 0).largestBytes, maxTimestampOf(bytes)]).toEqual([30, 9]);
    bytes[BATCH_HEADER_BYTES + 17 * index + 3] = 2 * 7; // its offsetDelta
    expect(refusalOf(bytes)).toContain(`has the offsetDelta 7 in record ${index}`);
  });

  test('returns Buffers when given a Buffer', () => {
    for (const [, batch] of FOREIGN_BATCHES) {
      const records = new RecordIterator(Buffer.from(batch));
      records.next();
      expect([String(records.key()), String(records.value())]).toEqual(['key', 'first']);
    }
  });

  test.each([
    ['left out', [5000, 9000, 7000], -1, 9000],
    ['too low', [5000, 9000, 7000], 5000, 9000],
    ['too high', [5000, 9000, 7000], 2 ** 50, 9000],
  ])('corrects a maxTimestamp that is %s', (_name, timestamps, stated, expected) => {
    for (const codec of ['none', 'zstd'] as const) {
      const plain = batchOf(timestamps);
      const bytes = patched(codec === 'none' ? plain : compressBatch(plain, codec), (b) =>
        writeInt64(b, BATCH_FIELD.MAX_TIMESTAMP, stated),
      );
      checkProducedBatch(bytes, 0);
      expect([maxTimestampOf(bytes), validateBatch(bytes, 0, bytes.length)]).toEqual([
        expected,
        null,
      ]);
    }
  });

  test('accepts records without timestamps, and leaves LogAppendTime unchanged', () => {
    const untimed = patched(batchOf([0]), (b) => {
      writeInt64(b, BATCH_FIELD.BASE_TIMESTAMP, -1);
      writeInt64(b, BATCH_FIELD.MAX_TIMESTAMP, -1);
    });
    const ofLog = patched(batchOf([5000]), (b) => {
      writeInt64(b, BATCH_FIELD.MAX_TIMESTAMP, 4000);
      writeInt16(b, BATCH_FIELD.ATTRIBUTES, 8);
    });
    expect([refusalOf(untimed), refusalOf(ofLog)]).toEqual(['taken', 'taken']);
    expect([maxTimestampOf(untimed), maxTimestampOf(ofLog)]).toEqual([-1, 4000]);
  });

  test('accepts a header key that is not UTF-8, as Kafka does; readers see U+FFFD in it', () => {
    const bytes = batchOf([1], 'abc');
    const at = Buffer.from(bytes).indexOf('abc');
    const latin = patched(bytes, (b) => void (b[at] = 0xe4));
    expect(refusalOf(latin)).toBe('taken');
    expect(recordsOf(latin)[0]?.headers).toEqual([{ key: '\ufffdbc', value: null }]);
  });

  const plain = batchOf([1, 2]);
  const records = plain.slice(BATCH_HEADER_BYTES);
  const misCounted = records.slice();
  misCounted[records.length / 2 + 3] = 8;
  const far = compressBatch(batchOf([0, 2 ** 51]), 'gzip');
  test.each([
    [withRecords(plain, 2, encodeUtf8('no snappy')), /^CORRUPT_BATCH: .* \(snappy\): /],
    [withRecords(plain, 3, encodeUtf8('no lz4 at all')), /^CORRUPT_BATCH: .* an LZ4 frame/],
    [withRecords(plain, 1, zlib.gzipSync(records).subarray(0, 20)), /^CORRUPT_BATCH: .* \(gzip\)/],
    [withRecords(plain, 4, zlib.zstdCompressSync(records.subarray(9))), /^CORRUPT_BATCH: /],
    [withRecords(plain, 4, zlib.zstdCompressSync(misCounted)), /offsetDelta 4 in record 1$/],
    [withRecords(plain, 0, Buffer.concat([records, records])), /\d+ bytes behind its 2 records$/],
    [patched(far, (b) => writeInt64(b, BATCH_FIELD.BASE_TIMESTAMP, 2 ** 51)), /beyond 2\^52 ms$/],
    [withRecords(plain, 0x10, records), /^TRANSACTIONAL_ID_NOT_FOUND: .* transactional batch/],
    [withRecords(plain, 0x20, records), /^MALFORMED: .* control batch/],
  ])('rejects what readers could not read, and names the fault: %#', (bytes, refusal) => {
    expect(validateBatch(bytes, 0, bytes.length)).toBe(null);
    expect(refusalOf(bytes)).toMatch(refusal);
  });

  test('survives damaged batches whose CRC is right', () => {
    const inputs = [plain, ...FOREIGN_BATCHES.map(([, batch]) => batch)];
    const result = fuzz(1, inputs, (bytes) => {
      if (bytes.length < BATCH_HEADER_BYTES) return;
      checkProducedBatch(
        patched(bytes, () => undefined),
        0,
      );
      recordsOf(bytes);
    });
    expect(result.refused).toBeGreaterThan(result.accepted);
  });
});

test.each([
  ['no record', BATCH_FIELD.RECORDS_COUNT, 0],
  ['a gap', BATCH_FIELD.LAST_OFFSET_DELTA, 5],
])('a batch with %s is valid in a log, but not from a producer', (_, at, value) => {
  const batch = patched(batchOf([1, 2]), (bytes) => writeInt32(bytes, at, value));
  expect(validateBatch(batch, 0, batch.length)).toBe(null);
  expect(refusalOf(batch)).toMatch(/^CORRUPT_BATCH: .* it must fill its offsets$/);
});
