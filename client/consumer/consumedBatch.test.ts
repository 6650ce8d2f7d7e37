import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import { writeInt32 } from '../../protocol/bigEndian.ts';
import { BATCH_FIELD, BATCH_HEADER_BYTES } from '../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import type { NewRecord } from '../../protocol/recordBatchBuilder.ts';
import { ConsumedBatch } from './consumedBatch.ts';

function build(records: readonly NewRecord[]): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 2 ** 20 });
  for (const record of records) builder.append(record);
  return builder.finish();
}

function batchOf(bytes: Uint8Array, first: number, count: number) {
  const unreadable: WalrusError[] = [];
  const place = { topic: 't', partition: 0, firstOffset: offset(first), nextOffset: offset(count) };
  const reader = { onUnreadable: (error: WalrusError) => void unreadable.push(error) };
  return { batch: new ConsumedBatch({ bytes, ...place }, reader), unreadable };
}

/** What `read` notes, and then the message of its error. */
function noted(read: (note: (...fields: unknown[]) => void) => void): string[] {
  const notes: string[] = [];
  try {
    read((...fields) => notes.push(JSON.stringify(fields)));
  } catch (error) {
    if (!isWalrusError(error, 'CORRUPT_BATCH')) throw error;
    notes.push(error.message);
  }
  return notes;
}

const part = fc.option(fc.uint8Array({ maxLength: 100, size: 'max' }));
const newRecord = fc.record({
  timestampMs: fc.integer({ min: 1000, max: 11_000 }),
  key: part,
  value: part,
  headers: fc.constantFrom([], [], [], [{ key: 'h', value: null }]),
});

test('forEach gives the records and the error that toRecords gives', async () => {
  const records = fc.array(newRecord, { maxLength: 20 });
  const damage = fc.option(fc.tuple(fc.nat(), fc.nat(255)), { freq: 2 });
  const property = fc.property(records, fc.nat(), damage, (rest, from, change) => {
    const all = [{ timestampMs: 1000, value: null }, ...rest];
    const bytes = build(all);
    if (change !== null) {
      bytes[BATCH_HEADER_BYTES + (change[0] % (bytes.length - BATCH_HEADER_BYTES))] = change[1];
    }
    const open = (): ConsumedBatch => batchOf(bytes, from % all.length, all.length).batch;
    const visited = noted((note) =>
      open().forEach((r) => note(r.offset, r.timestampMs, r.key(), r.value(), r.headers())),
    );
    const listed = noted((note) => {
      for (const r of open().toRecords()) note(r.offset, r.timestampMs, r.key, r.value, r.headers);
    });
    expect(visited).toEqual(listed);
  });
  await fc.assert(property, { numRuns: 500 });
});

test('an error thrown in forEach propagates unchanged, and the batch stays readable', () => {
  const records = Array.from({ length: 4 }, () => ({ timestampMs: 1, value: new Uint8Array(9) }));
  const { batch, unreadable } = batchOf(build(records), 0, 4);
  const own = new WalrusError('CORRUPT_BATCH', 'of another batch');
  const failAtThird = (): void =>
    batch.forEach((record) => {
      if (record.offset === 2) throw own;
    });
  expect(failAtThird).toThrow(own);
  expect(unreadable).toEqual([]);
  const offsets: number[] = [];
  batch.forEach((record) => offsets.push(record.offset));
  expect(offsets).toEqual([0, 1, 2, 3]);
});

test('a record that the callback reads with next() is not visited again', () => {
  const records = Array.from({ length: 6 }, () => ({ timestampMs: 1, value: new Uint8Array(9) }));
  const offsets: number[] = [];
  batchOf(build(records), 0, 6).batch.forEach((record) => {
    offsets.push(record.offset);
    if (record.offset === 2) record.next();
  });
  expect(offsets).toEqual([0, 1, 2, 4, 5]);
});

test('forEach ends at the number of records that the batch states', () => {
  const records = Array.from({ length: 4 }, () => ({ timestampMs: 1, value: new Uint8Array(9) }));
  const bytes = build(records);
  writeInt32(bytes, BATCH_FIELD.RECORDS_COUNT, 3);
  writeInt32(bytes, BATCH_FIELD.LAST_OFFSET_DELTA, 2);
  const offsets: number[] = [];
  batchOf(bytes, 0, 3).batch.forEach((record) => offsets.push(record.offset));
  expect(offsets).toEqual([0, 1, 2]);
});
