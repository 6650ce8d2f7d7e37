import { describe, expect, test } from '@jest/globals';
import type { PlantedBug } from './bugs/types.ts';
import { FIND, Hunt, MEASURE } from './hunt.ts';
import { CRASH } from './properties.ts';
import type { Property } from './properties.ts';
import type { SeedRunner } from './seedWorker.ts';

/** By seed. All other seeds pass. */
type Failures = Readonly<Record<number, Property | typeof CRASH>>;

const BUG: PlantedBug = {
  name: 'Planted',
  rule: 'W1',
  what: 'a leader ignores its lease',
  changes: [],
  foundBy: ['LeaseHeld'],
  focus: 'zombie',
  seeds: 3,
  knownSeed: 2,
};
const FACTS = { step: 0, virtualMs: 0, digest: 0, acknowledged: 0, reads: 0, faults: {} };

function createFakeRunner(failures: Failures): SeedRunner {
  return {
    run({ seed }) {
      const property = failures[seed];
      const failure = property === undefined ? null : { property, message: 'broken', stack: '' };
      return Promise.resolve({ ...FACTS, seed, failure });
    },
    stop: () => undefined,
  };
}

async function hunt(planted: Failures, clean: Failures, { goal = FIND, bugs = [BUG] } = {}) {
  const lines: string[] = [];
  const hasPassed = await new Hunt(goal, {
    jobs: 2,
    createRunner: (bug) => createFakeRunner(bug === undefined ? clean : planted),
    print: (line) => lines.push(line),
  }).run(bugs);
  const output = lines.join('\n').replaceAll(/ +/g, ' ');
  return {
    hasPassed,
    missed: /^NOT FOUND: (.*)/m.exec(output)?.[1],
    row: /^Planted W1 (.*)/m.exec(output)?.[1],
    replays: output.match(/(?<=replay with: npm run sim -- ).*/g) ?? [],
  };
}

describe('the hunt for planted bugs', () => {
  test('tries the known seed first', async () => {
    const result = await hunt({ 1: 'LeaseHeld', 2: 'LeaseHeld' }, {});
    expect(result).toEqual({ hasPassed: true, row: 'LeaseHeld 2 3', replays: [] });
  });

  test('counts only the properties of the bug, and only the seeds up to its limit', async () => {
    const result = await hunt({ 2: 'Progress', 4: 'LeaseHeld' }, {});
    expect(result).toMatchObject({ hasPassed: false, replays: [] });
    expect(result.row).toContain('NOT FOUND');
    expect(result.missed).toBe('Planted; its runs fail with Progress');
  });

  test.each(['LeaseHeld', 'Progress', CRASH] as const)(
    'fails for a seed with %s without the bug, although another seed finds the bug',
    async (property) => {
      expect(await hunt({ 2: property, 3: 'LeaseHeld' }, { 2: property })).toEqual({
        hasPassed: false,
        row: 'LeaseHeld 3 3 (known seed 2 is stale)',
        replays: ['--seed 2 --focus zombie --trace'],
      });
    },
  );

  test('reports such a seed once for all bugs', async () => {
    const bugs = [BUG, { ...BUG, name: 'Other' }];
    const { replays } = await hunt({ 2: 'LeaseHeld' }, { 2: 'LeaseHeld' }, { bugs });
    expect(replays).toHaveLength(1);
  });

  test('fails if a bug crashes the program', async () => {
    expect(await hunt({ 2: CRASH, 3: 'LeaseHeld' }, {})).toMatchObject({
      hasPassed: false,
      replays: ['--seed 2 --bug Planted --focus zombie --trace'],
    });
  });

  test('measures only the seeds that pass without the bug, and reports the others', async () => {
    const planted = { 1: 'LeaseHeld', 5: 'LeaseHeld', 9: 'LeaseHeld' } as const;
    expect(await hunt(planted, { 5: 'LeaseHeld' }, { goal: MEASURE })).toEqual({
      hasPassed: false,
      row: 'LeaseHeld 200.0 3 1 9',
      replays: ['--seed 5 --focus zombie --trace'],
    });
  });
});
