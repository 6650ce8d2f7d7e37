/** Each rule of Raft is broken in a process of its own, and the expected checker must notice. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { checkChanges } from '../../base/testing/plant.ts';
import { CHANGES } from './testing/bugs.ts';
import { randomRun } from './testing/randomRun.ts';
import type { RunKind } from './testing/randomRun.ts';

const PROCESS_MS_MAX = 180_000;

type Bug = keyof typeof CHANGES;

/** The bug, the kind of run, the seeds within which a checker must notice, and which one does. */
const SEARCHES: [Bug, RunKind, number, string][] = [
  ['voteNotPersisted', 'Churn', 100, 'ElectionSafety'],
  ['learnerCounted', 'Isolation', 20, 'CommittedIsDurable'],
  ['concurrentMembershipChanges', 'Isolation', 40, 'LeaderCompleteness'],
  ['ackBeforePersisted', 'Steady', 10, 'CommittedIsDurable'],
  ['ackUnmatched', 'Churn', 20, 'CommittedIsDurable'],
  ['readWithoutQuorum', 'Isolation', 50, 'ReadsAreLinearizable'],
  ['voteForStaleLog', 'Churn', 20, 'LeaderCompleteness'],
  ['commitBeyondMatch', 'Churn', 20, 'StateMachineSafety'],
  ['prevTermNotCompared', 'Churn', 20, 'LogMatching'],
];

async function printedWith(bug: Bug, program: string): Promise<string> {
  const source = `
    import { plant } from './base/testing/plant.ts';
    const assertPlanted = plant(${JSON.stringify(CHANGES[bug])});
    const { randomRun } = await import('./node/raft/testing/randomRun.ts');
    const { runFigure8 } = await import('./node/raft/testing/figure8.ts');
    assertPlanted();
    ${program}`;
  return (await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', source]))
    .stdout;
}

test.each(Object.entries(CHANGES))('%s applies to the source', (_, changes) => {
  expect(() => checkChanges(changes)).not.toThrow();
});

test.each(SEARCHES.filter(([, , seedsMax]) => seedsMax <= effort(20, 100)))(
  '%s is found in %s runs within %i seeds, by %s',
  async (bug, kind, seedsMax, wanted) => {
    const options = { kind, steps: 1500, requireProgress: false };
    const search = `
      for (let seed = 1; seed <= ${seedsMax}; seed += 1) {
        const { property } = randomRun({ seed, ...${JSON.stringify(options)} });
        if (property === null) continue;
        console.log(property, seed);
        break;
      }`;
    const [found, seed] = (await printedWith(bug, search)).split(' ');
    expect(found).toBe(wanted);
    const withoutBug = randomRun({ seed: Number(seed), ...options });
    expect(withoutBug.violation).toBeNull();
  },
  PROCESS_MS_MAX,
);

test(
  'the Figure 8 scenario finds commitOlderTerm with every seed',
  async () => {
    const count = effort(30, 120);
    const runs = `
    for (let seed = 1; seed <= ${count}; seed += 1)
      try { runFigure8(seed); } catch (error) { console.log(error.message.split(':')[0]); }`;
    expect(await printedWith('commitOlderTerm', runs)).toBe('LeaderCompleteness\n'.repeat(count));
  },
  PROCESS_MS_MAX,
);
