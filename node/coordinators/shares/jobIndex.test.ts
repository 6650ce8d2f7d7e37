/** The index of scheduled jobs, beside a plain list. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { JobIndex, NO_SLOT } from './jobIndex.ts';
import { type KeyHash, hashKey, shortHashOf } from './keyHash.ts';

function hashOf(text: string): KeyHash {
  const bytes = encodeUtf8(text);
  return hashKey({ bytes, keyStart: 0, keyLength: bytes.length });
}

test('the stored hash of a key never changes', () => {
  expect(['', 'a', 'customer-42'].map((key) => shortHashOf(hashOf(key)))).toEqual([
    34605500127201, 1194071364569492, 2879276389554798,
  ]);
});

test('similar keys have different hashes', () => {
  const keys = Array.from({ length: 50_000 }, (_, at) => [`k${at}`, `k${at}\0`]).flat();
  expect(new Set(keys.map((key) => shortHashOf(hashOf(key)))).size).toBe(keys.length);
});

test('jobs are found by key, and listed by offset and by time, while the index grows and shrinks', async () => {
  const step = fc.record({ key: fc.nat(150), timeMs: fc.nat(30), isAdded: fc.boolean() });
  await fc.assert(
    fc.property(fc.integer(), fc.array(step, { maxLength: 600, size: 'max' }), (seed, steps) => {
      const index = new JobIndex(seed);
      const jobs = new Map<number, { offset: number; timeMs: number }>();
      const endings = Array.from({ length: 151 }, (_, key) => ({ key, timeMs: 0, isAdded: false }));
      for (const round of [0, 1]) {
        for (const [at, { key, timeMs, isAdded }] of [...steps, ...endings].entries()) {
          const offset = 1000 * round + at;
          const slot = index.find(hashOf(String(key)));
          if ((slot === NO_SLOT ? undefined : index.offsetOf(slot)) !== jobs.get(key)?.offset)
            throw new Error(`Key ${key} has the wrong job`);
          if (jobs.delete(key)) index.delete(slot);
          if (isAdded) index.schedule(index.add(offset, timeMs, hashOf(String(key))));
          if (isAdded) jobs.set(key, { offset, timeMs });
          if (at === steps.length - 1) expectSame(index, [...jobs.values()]);
        }
      }
    }),
  );
});

function expectSame(index: JobIndex, jobs: { offset: number; timeMs: number }[]): void {
  const listed = [];
  for (let slot = index.first; slot !== NO_SLOT; slot = index.after(slot)) listed.push(slot);
  const offsetsOf = (slots: number[]): number[] => slots.map((slot) => index.offsetOf(slot));
  expect(offsetsOf(listed)).toEqual(jobs.map(({ offset }) => offset));
  expect(offsetsOf(index.earliestOnes(Infinity))).toEqual(
    jobs.toSorted((a, b) => a.timeMs - b.timeMs).map(({ offset }) => offset),
  );
}
