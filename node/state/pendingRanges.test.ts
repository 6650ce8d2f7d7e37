/** Paged ranges behave like one sorted list. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { fitBetween, rangeWith, toPages, withChanges } from './pendingRanges.ts';
import type { PendingRange } from './pendingRanges.ts';

const OFFSET = fc.nat(20).map((at) => 700 * at);
const RANGE = fc
  .record({ from: OFFSET, count: fc.constantFrom(0, 1, 1, 1, 700, 700, 701, 5000) })
  .map((each): PendingRange => ({
    ...each,
    state: 'Waiting',
    deliveryCount: 1,
    label: '',
    retryAtMs: 0,
  }));
const UPDATE = fc.record({
  removed: fc.array(OFFSET, { maxLength: 4 }),
  added: fc.array(RANGE, { maxLength: 3 }),
  nextOffset: fc.constantFrom(9000, 20_000, 20_000),
});

test('an update gives the same ranges, and is ignored in the same cases', async () => {
  await fc.assert(
    fc.property(fc.array(UPDATE, { minLength: 30, maxLength: 60 }), (updates) => {
      let ranges: PendingRange[] = [];
      for (const update of updates) {
        const next = ranges
          .filter(({ from }) => !update.removed.includes(from))
          .concat(update.added)
          .sort((a, b) => a.from - b.from);
        const isValid = fitBetween(next, 0, update.nextOffset);
        expect(withChanges(toPages(ranges), update)).toEqual(isValid ? toPages(next) : null);
        if (isValid) ranges = next;
        expect(rangeWith(toPages(ranges), 4200)).toBe(
          ranges.find(({ from, count }) => from <= 4200 && 4200 < from + count),
        );
      }
    }),
  );
});
