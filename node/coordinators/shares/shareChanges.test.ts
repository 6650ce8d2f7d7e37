/** Large changes of a share partition. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PendingRange } from '../../state/pendingRanges.ts';
import { stepTowards } from './shareChanges.ts';

/** One letter for each offset: the label of its range, or `-` if it is settled. */
const LETTERS = fc.string({
  unit: fc.constantFrom('a', 'a', 'b', '-'),
  maxLength: 40,
  size: 'max',
});

function windowOf(letters: string) {
  const pending = [...letters.matchAll(/(\w)\1*/g)].map((run): PendingRange => ({
    from: run.index,
    count: run[0].length,
    label: run[1]!,
    state: 'Waiting',
    deliveryCount: 1,
    retryAtMs: 0,
  }));
  return { nextOffset: letters.length, pending };
}

test('after each step, every record has its old state or its new one', async () => {
  await fc.assert(
    fc.property(LETTERS, LETTERS, (before, letters) => {
      const after = letters.padEnd(before.length, '-');
      let stored = windowOf(before);
      for (let count = 0, isDone = false; !isDone; count += 1) {
        expect(count).toBeLessThan(50);
        const { nextOffset, removed, added, isLast } = stepTowards(windowOf(after), stored, 4);
        const pending = [...stored.pending.filter(({ from }) => !removed.includes(from)), ...added];
        stored = { nextOffset, pending: pending.sort((a, b) => a.from - b.from) };
        const now = pending
          .reduce((text, each) => text.padEnd(each.from, '-') + each.label.repeat(each.count), '')
          .padEnd(nextOffset, '-');
        const mixes = Array.from({ length: 41 }, (_, at) => after.slice(0, at) + before.slice(at));
        expect(mixes).toContain(now);
        isDone = isLast;
      }
      expect(stored).toEqual(windowOf(after));
    }),
  );
});
