import { expect, test } from '@jest/globals';
import type { WalrusError } from '../base/errors.ts';
import { type Letter, LetterRun, type LetterRules } from './letterRun.ts';

/** Returns the effects of one round over letters at the given offsets. */
async function effectsOf(
  offsets: readonly number[],
  keepsGaps: boolean,
  rules: Partial<LetterRules<Letter>> = {},
): Promise<unknown[]> {
  const effects: unknown[] = [];
  const letters = offsets.map((offset) => ({
    topic: 'jobs',
    partition: 0,
    offset,
    letterPartition: 0,
    letterOffset: offset,
    hasCopy: true,
  }));
  const run = new LetterRun<Letter>(
    { keepsGaps, marks: [] },
    {
      findPresent: (all) => Promise.resolve(new Set(all)),
      requeue: (some) => Promise.resolve(void effects.push(some.map(({ offset }) => offset))),
      store: ([change]) => Promise.resolve(void effects.push([change?.offset, change?.text])),
    },
    { action: 'redrive', topics: new Set(['jobs']), isChosen: () => true, ...rules },
  );
  const scanned = [{ partition: 0, from: 0, to: offsets.at(-1)! + 1 }];
  await run
    .round(letters, scanned)
    .catch((error: unknown) => effects.push((error as WalrusError).code));
  return effects;
}

test("a span covers other queues' letters up to the next own one that stays", async () => {
  const isChosen = ({ offset }: Letter) => offset === 5;
  expect(await effectsOf([2, 5, 9], true, { isChosen })).toEqual([[5], [2, 'handled:1.6']]);
});

test('below feature level 11, only a prefix is handled, and anything else has no effect', async () => {
  expect(await effectsOf([2, 5], false)).toEqual([
    [2, 5],
    [6, ''],
  ]);
  const isChosen = ({ offset }: Letter) => offset === 5;
  expect(await effectsOf([2, 5], false, { isChosen })).toEqual(['FEATURE_UNAVAILABLE']);
});

test('a selection that a mark cannot hold has no effect', async () => {
  const isChosen = ({ offset }: Letter) => offset % 2 === 1;
  expect(await effectsOf([...Array(4000).keys()], true, { isChosen })).toEqual(['LIMIT_REACHED']);
});
