import { describe, expect, test } from '@jest/globals';
import { logIndex, term } from '../../base/units.ts';
import { effort } from '../../base/testing/effort.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { leaderAppendOnly } from './testing/checkers/leaderAppendOnly.ts';
import { runFigure8 } from './testing/figure8.ts';
import { randomRun } from './testing/randomRun.ts';
import { memberOf } from './testing/simCluster.ts';
import type { StepView } from './testing/simCluster.ts';

const STEPS = 1500;
const RUNS = effort(30, 120);

describe('A cluster under random faults', () => {
  test('keeps every property, and makes progress once the faults end', () => {
    let committed = 0;
    for (const seed of testSeeds(RUNS)) {
      const { violation, commitIndex } = randomRun({ seed, steps: STEPS });
      expect({ seed, violation }).toEqual({ seed, violation: null });
      committed += commitIndex;
    }
    expect(committed).toBeGreaterThan(RUNS * 20);
  });

  test('is deterministic for a seed', () => {
    expect(randomRun({ seed: 7, steps: STEPS })).toEqual(randomRun({ seed: 7, steps: STEPS }));
  });
});

describe('The Figure 8 scenario', () => {
  const seeds = testSeeds(RUNS);

  test('overwrites an entry that a majority had, and keeps every property', () => {
    for (const seed of seeds) {
      const { oldTerm, finalTerms } = runFigure8(seed);
      for (const finalTerm of finalTerms) expect(finalTerm).toBeGreaterThan(oldTerm);
    }
  });
});

test('Leader Append-Only is checked: a leader that writes below its end is noticed', () => {
  // No bug can be planted for it: only followers have code that removes entries, and it
  // asserts that.
  const { id } = memberOf(1);
  const lead = (currentTerm: number, prevIndex: number): (() => void) => {
    const state = { role: 'Leader', currentTerm: term(3), lastIndex: logIndex(7) };
    const output = { writes: [{ writeId: 1, prevIndex: logIndex(prevIndex), entries: [] }] };
    const raft = { id, role: 'Leader', currentTerm: term(currentTerm) };
    // The check looks at nothing else of a step.
    const view = { raft, output, before: state } as unknown as StepView;
    return () => leaderAppendOnly().onStep?.(view);
  };
  expect(lead(3, 7)).not.toThrow();
  expect(lead(4, 6)).not.toThrow();
  expect(lead(3, 6)).toThrow('LeaderAppendOnly: leader 1/d overwrites from 7 on');
});
