import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { below, rangesOf, sizeOf, subtract, unite } from './offsetRanges.ts';

test('ranges behave as sets of offsets', async () => {
  const offsets = fc.uniqueArray(fc.nat(30), { maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(offsets, offsets, fc.nat(30), (a, b, end) => {
      const set = rangesOf(a);
      expect(
        set.flatMap(({ from, count }) => Array.from({ length: count }, (_, at) => from + at)),
      ).toEqual(a.toSorted((x, y) => x - y));
      expect(sizeOf(set)).toBe(a.length);
      expect(unite([...set, ...rangesOf(b)])).toEqual(rangesOf([...a, ...b]));
      expect(subtract(set, rangesOf(b))).toEqual(rangesOf(a.filter((each) => !b.includes(each))));
      expect(below(set, end)).toEqual(rangesOf(a.filter((each) => each < end)));
    }),
  );
});
