import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { concatBytes } from '../base/binary/bytes.ts';
import {
  BATCH_FIELD,
  attributesOf,
  baseOffsetOf,
  baseTimestampOf,
  maxTimestampOf,
  nextOffsetOf,
  partitionLeaderEpochOf,
  producerIdOf,
  recordsCountOf,
  spanOf,
  walkBatches,
} from '../protocol/recordBatch.ts';
import { encodeSourceBatch, plainRecords } from '../client/testing/sourceBatches.ts';
import type { SourceBatch } from '../client/testing/sourceBatches.ts';
import { FILLED_GAP_MAX, committedBatches } from './batches.ts';
import type { BatchRun } from './batches.ts';
import type { Fetched } from './source.ts';

const LOG = fc
  .array(
    fc.record({
      kind: fc.constantFrom('plain', 'transactional', 'transactional', 'commit', 'abort'),
      producerId: fc.nat(1),
      gap: fc.constantFrom(0, 0, 0, 3, FILLED_GAP_MAX, 2 ** 40),
      election: fc.constantFrom(0, 0, 0, 2),
      kept: fc.array(fc.boolean(), { minLength: 1, maxLength: 5 }),
      deleteHorizonMs: fc.constantFrom(undefined, undefined, 9e12),
      logAppendTimeMs: fc.constantFrom(undefined, undefined, 50),
    }),
    { minLength: 1, maxLength: 20, size: 'max' },
  )
  .map((steps) => {
    let endOffset = 0;
    let epoch = 0;
    return steps.map(({ gap, election, kept, ...rest }): SourceBatch => {
      const baseOffset = endOffset + gap;
      const slots = isMarker(rest) ? [false] : kept;
      endOffset = baseOffset + slots.length;
      epoch += election;
      const records = plain(baseOffset, endOffset).records.filter((_, at) => slots[at]);
      return { ...rest, baseOffset, endOffset, epoch, records };
    });
  });

function isMarker({ kind }: Pick<SourceBatch, 'kind'>): boolean {
  return kind === 'commit' || kind === 'abort';
}

function plain(baseOffset: number, endOffset: number, value = 'v'): SourceBatch {
  const records = Array.from({ length: endOffset - baseOffset }, (_, at) => ({
    offset: baseOffset + at,
    key: `k${baseOffset + at}`,
    value: at === 1 ? null : value,
    timestampMs: 1000 - at,
  }));
  return { baseOffset, endOffset, epoch: 4, records, producerId: 7, kind: 'plain' };
}

function fetchedOf(log: readonly SourceBatch[]): Fetched {
  const end = log.at(-1)?.endOffset ?? 0;
  return {
    highWatermark: end,
    lastStableOffset: end,
    logStartOffset: 0,
    aborted: [],
    batches: concatBytes(log.map(encodeSourceBatch)),
  };
}

function abortOf(log: readonly SourceBatch[], batch: SourceBatch): SourceBatch | undefined {
  const marker = log
    .slice(log.indexOf(batch))
    .find((each) => isMarker(each) && each.producerId === batch.producerId);
  return batch.kind === 'transactional' && marker?.kind === 'abort' ? marker : undefined;
}

function expectStorable({ batches, baseOffset, endOffset, epoch }: BatchRun): void {
  let next = baseOffset;
  let wasEmpty = false;
  walkBatches(batches, (at) => {
    const batch = batches.subarray(at);
    const isEmpty = recordsCountOf(batch) === 0;
    expect([
      baseOffsetOf(batch),
      partitionLeaderEpochOf(batch),
      producerIdOf(batch),
      attributesOf(batch) >> 4,
      baseTimestampOf(batch) > maxTimestampOf(batch),
      spanOf(batch) > FILLED_GAP_MAX,
      isEmpty && wasEmpty,
    ]).toEqual([next, epoch, -1, 0, false, false, false]);
    next = nextOffsetOf(batch);
    wasEmpty = isEmpty;
  });
  expect(next).toBe(endOffset);
}

test('any fetch, cut anywhere, gives the committed records of its whole batches', async () => {
  const property = fc.property(
    LOG,
    fc.tuple(fc.nat(), fc.nat(4), fc.nat(2500)),
    (log, [first, back, cut]) => {
      const from = Math.max(0, (log[first % log.length] as SourceBatch).endOffset - 1 - back);
      const sent = log.filter((each) => each.endOffset > from);
      const aborted = sent.flatMap((marker) => {
        const begin = log.find((each) => abortOf(log, each) === marker);
        return begin ? [{ producerId: begin.producerId, firstOffset: begin.baseOffset }] : [];
      });
      let sizeBytes = 0;
      const whole = sent.filter((each) => (sizeBytes += encodeSourceBatch(each).length) <= cut);
      const expected = whole
        .filter((each) => abortOf(log, each) === undefined)
        .flatMap(({ records, logAppendTimeMs }) =>
          records.map((each) => ({ ...each, timestampMs: logAppendTimeMs ?? each.timestampMs })),
        )
        .filter((each) => each.offset >= from);
      const fetched = fetchedOf(sent);
      const { runs, nextOffset, recordsCount } = committedBatches(
        { ...fetched, aborted, batches: fetched.batches.subarray(0, cut) },
        from,
      );
      expect(runs.flatMap((each) => plainRecords(each.batches))).toEqual(expected);
      expect([nextOffset, recordsCount]).toEqual([
        whole.at(-1)?.endOffset ?? from,
        expected.length,
      ]);
      const ends = (all: readonly (BatchRun | SourceBatch)[]): unknown =>
        new Map(all.map((each) => [each.epoch, each.endOffset]));
      expect(ends(runs)).toEqual(ends(whole));
      runs.forEach(expectStorable);
    },
  );
  await fc.assert(property, { numRuns: 300 });
});

test('ordinary batches are converted without a copy, up to the stable offset', () => {
  const fetched = { ...fetchedOf([plain(0, 2), plain(2, 5), plain(5, 6)]), lastStableOffset: 5 };
  const converted = committedBatches(fetched, 0);
  expect(converted).toMatchObject({ nextOffset: 5, hasGaps: false });
  expect(converted.runs[0]?.batches.buffer).toBe(fetched.batches.buffer);
});

test('damage to any checksummed byte is rejected, once the batches before it are taken', () => {
  const sizeBytes = encodeSourceBatch(plain(2, 4)).length;
  for (let at = BATCH_FIELD.MAGIC; at < sizeBytes; at += 1) {
    const fetched = fetchedOf([plain(0, 2), plain(2, 4)]);
    const batches = fetched.batches.subarray(-sizeBytes);
    batches[at] = (batches[at] as number) ^ 0x10;
    expect(committedBatches(fetched, 0).nextOffset).toBe(2);
    expect(() => committedBatches({ ...fetched, batches }, 2)).toThrow('batch at offset 2');
  }
});

test('an old message format is told apart from zeroed bytes', () => {
  const fetched = fetchedOf([plain(0, 1)]);
  fetched.batches[BATCH_FIELD.MAGIC] = 1;
  expect(() => committedBatches(fetched, 0)).toThrow('format v1, from before Kafka 0.11');
  fetched.batches.fill(0);
  expect(() => committedBatches(fetched, 0)).toThrow('damaged header');
});

test('a marker without an epoch continues the epoch of the tail', () => {
  const fetched = fetchedOf([{ ...plain(8, 9), kind: 'commit', epoch: -1 }]);
  expect(committedBatches(fetched, 3, { epoch: 6 }).runs).toMatchObject([
    { baseOffset: 3, endOffset: 9, epoch: 6 },
  ]);
});

test('a batch beyond the frame limit is split', () => {
  const large = plain(0, 4, 'x'.repeat(100_000));
  const { batches } = committedBatches(fetchedOf([large]), 0, { batchBytesMax: 200_000 })
    .runs[0] as BatchRun;
  walkBatches(batches, (_, sizeBytes) => expect(sizeBytes).toBeLessThan(200_000));
  expect(plainRecords(batches)).toEqual(large.records);
});
