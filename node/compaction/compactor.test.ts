import * as zlib from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { concatBytes, encodeUtf8 } from '../../base/binary/bytes.ts';
import { SILENT } from '../../base/system/log.ts';
import { effort } from '../../base/testing/effort.ts';
import { MIB, offset } from '../../base/units.ts';
import { installZlib } from '../../protocol/compression/decompress.ts';
import { installEncoders, recompress } from '../../protocol/compression/recompress.ts';
import { SPAN_MAX } from '../../protocol/logBatch.ts';
import {
  attributesOf,
  baseOffsetOf,
  compressionOf,
  maxTimestampOf,
  nextOffsetOf,
  producerIdOf,
  recordsCountOf,
  setBaseOffset,
  setLogAppendTime,
  setMaxTimestamp,
  setPartitionLeaderEpoch,
  splitBatches,
  validateBatch,
} from '../../protocol/recordBatch.ts';
import { nativeEncoders } from '../io/threads/encoders.ts';
import { Compactor } from './compactor.ts';
import { KeyMap, hashKey } from './keyMap.ts';
import { keyedBatch, recordsIn } from './testing/keyedBatches.ts';
import type { StoredRecord } from './testing/keyedBatches.ts';

installZlib(zlib);
installEncoders(nativeEncoders(SILENT));

const aRecord = fc.record({
  key: fc.constantFrom(null, '', 'a', 'b', 'c', 'ab', 'k'.repeat(300), `${'k'.repeat(299)}l`),
  value: fc.oneof(
    { weight: 5, arbitrary: fc.constant(null) },
    { weight: 20, arbitrary: fc.string({ maxLength: 80 }) },
    { weight: 1, arbitrary: fc.constantFrom(20_000, 140_000).map((n) => 'v'.repeat(n)) },
  ),
  timestampMs: fc.oneof(fc.nat(1000), fc.constantFrom(1.7e12, 2 ** 51 - 1)),
  header: fc.constantFrom('', '', 'trace'),
});
const aBatch = fc.record({
  records: fc.array(aRecord, { minLength: 1, maxLength: 6 }),
  codec: fc.constantFrom('none', 'none', 'gzip', 'snappy', 'lz4', 'zstd'),
  isLogTime: fc.constantFrom(false, false, false, true),
  isNewEpoch: fc.boolean(),
});
type BatchPlan = typeof aBatch extends fc.Arbitrary<infer T> ? T : never;

function logOf(plans: readonly BatchPlan[]): Uint8Array {
  let next = 0;
  let epoch = 1;
  const batches = plans.map(({ records, codec, isLogTime, isNewEpoch }) => {
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: next };
    const batch = recompress(keyedBatch(records, producer), codec);
    if (isLogTime) setLogAppendTime(batch, 100 + next);
    setBaseOffset(batch, 0, offset(next));
    epoch += Number(isNewEpoch);
    setPartitionLeaderEpoch(batch, 0, epoch);
    next += records.length;
    return batch;
  });
  return concatBytes(batches);
}

function fillMaps(compactor: Compactor, log: Uint8Array, from: number): number | null {
  let end = compactor.index(log, offset(from));
  while (end !== null && compactor.wantsNextMap() && compactor.note(log) && compactor.nextMap())
    end = compactor.index(log, end);
  return end;
}

function pass(
  log: Uint8Array,
  { from = 0, purgeBelow = 0, sizeBytes = MIB, keepFrom = 0, mapCountMax = 1, hash = hashKey } = {},
) {
  const compactor = new Compactor(hash);
  const batches = splitBatches(log);
  const endOffset = nextOffsetOf(batches.at(-1)!);
  compactor.begin({
    keepFrom,
    purgeBelow,
    map: { sizeBytes, keyCountMax: 1e4, mapCountMax, seed: 1 },
  });
  const end = fillMaps(compactor, log, from) ?? endOffset;
  const hasGarbage = compactor.hasGarbage(log);
  compactor.open(baseOffsetOf(log));
  const pieces = batches.map((batch) => compactor.filter(batch));
  const output = concatBytes([...pieces, compactor.close(endOffset)]);
  return { output, end, endOffset, hasGarbage, firstTombstone: compactor.end() };
}

/** Batches adjoin, have no producer, and end with a record unless they have none. */
function expectWellFormed(output: Uint8Array, endOffset: number): void {
  let next = 0;
  for (const batch of splitBatches(output)) {
    const records = recordsIn(batch);
    expect([validateBatch(batch, 0, batch.length), baseOffsetOf(batch)]).toEqual([null, next]);
    next = nextOffsetOf(batch);
    expect([producerIdOf(batch), records.at(-1)?.offset ?? next - 1]).toEqual([-1, next - 1]);
    expect(maxTimestampOf(batch)).toBe(Math.max(-1, ...records.map((each) => each.timestampMs)));
  }
  expect(next).toBe(endOffset);
}

/** Each record with the attributes of its batch: the codec and the timestamp type. */
function described(log: Uint8Array): (StoredRecord & { attributes: number })[] {
  return splitBatches(log).flatMap((batch) =>
    recordsIn(batch).map((record) => ({ ...record, attributes: attributesOf(batch) })),
  );
}

test('passes with any maps and hash leave exactly the latest record of each key, unchanged', async () => {
  const property = fc.property(
    fc.array(aBatch, { minLength: 1, maxLength: 8 }),
    fc.constantFrom(0, 100, 700, MIB),
    fc.record({ mapCountMax: fc.constantFrom(1, 2, 32), hash: fc.constantFrom(hashKey, () => 0) }),
    (plans, sizeBytes, maps) => {
      let log = logOf(plans);
      const all = described(log);
      const isLatest = ({ key, offset: at }: StoredRecord): boolean =>
        key === null || !all.some((other) => other.key === key && other.offset > at);
      for (let from = 0; from < all.length;) {
        const { output, end, hasGarbage } = pass(log, { from, sizeBytes, ...maps });
        expectWellFormed(output, all.length);
        expect(end).toBeGreaterThan(from);
        expect(hasGarbage).toBe(recordsIn(output).length < recordsIn(log).length);
        log = output;
        from = end;
      }
      const latest = all.filter(isLatest);
      expect(described(log)).toEqual(latest);

      const purgeBelow = Math.floor(all.length / 2);
      const isTombstone = ({ key, value }: StoredRecord): boolean => key !== null && value === null;
      const kept = latest.filter((each) => !isTombstone(each) || each.offset >= purgeBelow);
      const purged = pass(log, { from: all.length, purgeBelow });
      expectWellFormed(purged.output, all.length);
      expect(described(purged.output)).toEqual(kept);
      expect(purged.firstTombstone).toBe(kept.find(isTombstone)?.offset ?? null);
    },
  );
  await fc.assert(property, { numRuns: effort(80, 1000) });
});

describe('a pass with more keys than its map holds', () => {
  const sizeBytes = 4096;
  const keys = Array.from({ length: 150 }, (_, at) => `${at}`.padStart(36, 'k'));
  const logOfKeys = (all: string[]) => keyedBatch(all.map((key) => ({ key, value: 'v' })));
  const offsetsIn = (log: Uint8Array) => recordsIn(log).map((each) => each.offset);

  test.each([
    ['the usual hash', hashKey],
    ['a hash that always collides', () => 0],
  ])('removes exactly the superseded records with %s', (_, hash) => {
    const log = logOfKeys([...keys, ...keys.filter((_key, at) => at % 5 > 0)]);
    const options = { from: keys.length, sizeBytes, hash };
    expect(pass(log, options).end).toBeLessThan(keys.length + 70);
    const { output, end, endOffset } = pass(log, { ...options, mapCountMax: 32 });
    expect(end).toBe(endOffset);
    expect(offsetsIn(output)).toEqual(offsetsIn(log).filter((at) => at >= 150 || at % 5 === 0));
  });

  test('ends with the map whose offsets do not fit, and still removes those', () => {
    const old = Array.from({ length: 3000 }, (_, at) => (at % 2 === 0 ? keys[0]! : `other ${at}`));
    const log = logOfKeys([...old, ...keys]);
    const { output, end, endOffset } = pass(log, { from: 3000, sizeBytes, mapCountMax: 32 });
    expect(end).toBeLessThan(endOffset);
    expect(offsetsIn(output)).toEqual(offsetsIn(log).filter((at) => at >= 3000 || at % 2 === 1));
  });
});

const KEYS = ['a', 'b', 'a'].map((key) => ({ key, value: 'v' }));

test('a pass removes the records below the log start', () => {
  const { output } = pass(keyedBatch(KEYS), { keepFrom: 2, from: 2 });
  expect(recordsIn(output).map((each) => each.offset)).toEqual([2]);
});

test('a gap of more than 31 bits is covered by empty batches, and ends the key map', () => {
  const late = keyedBatch(KEYS);
  setBaseOffset(late, 0, offset(2 ** 32 + 5));
  const { output, end } = pass(concatBytes([keyedBatch(KEYS), late]));
  expectWellFormed(output, 2 ** 32 + 8);
  expect(end).toBe(2 ** 32 + 5);
  expect(splitBatches(output).map((batch) => recordsCountOf(batch))).toEqual([2, 0, 0, 0, 3]);
  expect(nextOffsetOf(splitBatches(output)[1]!)).toBe(3 + SPAN_MAX);
});

test('a batch that cannot be decoded stays, and supersedes nothing', () => {
  const broken = recompress(keyedBatch(KEYS), 'gzip');
  broken.fill(0, 70);
  setMaxTimestamp(broken, 0, 5);
  setBaseOffset(broken, 0, offset(3));
  const [first, second] = splitBatches(pass(concatBytes([keyedBatch(KEYS), broken])).output);
  expect(recordsIn(first!).map((each) => each.offset)).toEqual([1, 2]);
  expect([compressionOf(second!), second!.subarray(61)]).toEqual(['gzip', broken.subarray(61)]);
});

test('a batch with a wrong checksum does not get a right one', () => {
  const damaged = keyedBatch(KEYS);
  damaged[damaged.length - 2] = 0x77;
  expect(() => pass(damaged)).toThrow('CRC-32C');
});

test('KeyMap keeps all keys apart until it is full, and then still updates them', () => {
  const keyOf = (n: number) => {
    const bytes = encodeUtf8(`-key${n}`);
    return { bytes, keyStart: 1, keyLength: bytes.length - 1 };
  };
  const map = new KeyMap({ sizeBytes: 4 * MIB, keyCountMax: 1e9, seed: 3 });
  let count = 0;
  while (map.put(keyOf(count), 1000 + count)) count += 1;
  expect(count).toBeGreaterThan(160_000);
  const wrong = Array.from({ length: count }, (_, n) => n).filter(
    (n) => map.get(keyOf(n)) !== 1000 + n,
  );
  expect([wrong, map.get(keyOf(count))]).toEqual([[], -1]);
  expect([map.put(keyOf(0), 999_999), map.get(keyOf(0))]).toEqual([true, 999_999]);
});
