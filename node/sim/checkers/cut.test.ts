import { describe, expect, test } from '@jest/globals';
import { offset } from '../../../base/units.ts';
import { checkCut } from './cut.ts';
import type { Restored } from './cut.ts';

const LOG = 'topic-0';
const ORIGINAL = [0, 1, 2, 3].map((at) => ({ log: LOG, offset: at, key: 'k', value: `v${at}` }));

function checkWithHole(incomplete: Restored['incomplete']): void {
  const entries = ORIGINAL.filter((entry) => entry.offset === 0 || entry.offset === 3);
  const logs = new Map([[LOG, { from: 0, end: 4, entries }]]);
  checkCut(ORIGINAL, { logs, incomplete, offsets: [], pointMs: 0 });
}

function reportHole(from: number, to: number): Restored['incomplete'] {
  return new Map([[LOG, [{ from: offset(from), to: offset(to) }]]]);
}

describe('checkCut() of a log without the offsets 1 and 2', () => {
  test('accepts the hole if the restore has reported it', () => {
    expect(() => checkWithHole(reportHole(1, 3))).not.toThrow();
  });

  test('rejects it if any of it is not reported', () => {
    for (const reported of [new Map(), reportHole(1, 2), reportHole(2, 3)])
      expect(() => checkWithHole(reported)).toThrow('a reader of the restored log misses');
  });
});
