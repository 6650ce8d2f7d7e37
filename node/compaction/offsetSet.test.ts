import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { effort } from '../../base/testing/effort.ts';
import { KIB } from '../../base/units.ts';
import { OffsetSet } from './offsetSet.ts';

const aDistance = fc.oneof(
  { weight: 30, arbitrary: fc.nat(3) },
  { weight: 10, arbitrary: fc.constantFrom(62, 63, 64, 8190, 8191, 2 ** 31, 2 ** 32 + 1) },
  { weight: 1, arbitrary: fc.constantFrom(2 ** 48, 2 ** 48 + 1) },
);
const aRun = fc.tuple(aDistance, fc.constantFrom(1, 1, 1, 2, 127, 128));
const aList = fc.array(aRun, { maxLength: 100, size: 'max' }).map((runs) => {
  let next = 0;
  return runs.flatMap(([distance, length]) => {
    next += distance + length;
    return Array.from({ length }, (_, at) => next - length + at);
  });
});

test('has exactly the offsets of the lists that fitted, in any order of lookups', async () => {
  const property = fc.property(
    fc.array(aList, { maxLength: 4 }),
    fc.constantFrom(0, 64, 300, 64 * KIB),
    (lists, sizeBytes) => {
      const set = new OffsetSet(sizeBytes);
      const model = new Set<number>();
      for (const list of lists) {
        const fits = list.every((offset) => set.add(offset)) && set.commit();
        expect(fits || sizeBytes < KIB).toBe(true);
        if (!fits) break;
        for (const offset of list) model.add(offset);
      }
      const probes = lists.flat().flatMap((offset) => [offset, offset + 1, offset - 1]);
      for (const order of [probes, probes.toSorted((a, b) => a - b)])
        expect(order.filter((offset) => set.has(offset) !== model.has(offset))).toEqual([]);
    },
  );
  await fc.assert(property, { numRuns: effort(40, 1000) });
});

test.each([
  { distance: 1, countMin: 100_000 },
  { distance: 50, countMin: 3500 },
  { distance: 100_000, countMin: 1100 },
])('4 KiB hold $countMin offsets that are $distance apart', ({ distance, countMin }) => {
  const set = new OffsetSet(4 * KIB);
  const offsets = Array.from({ length: countMin }, (_, at) => at * distance);
  expect(offsets.every((offset) => set.add(offset)) && set.commit()).toBe(true);
});
