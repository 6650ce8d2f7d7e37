/**
 * Whole operators, in memory and on virtual time; and that the promises they are held to can be
 * broken.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { checkChanges } from '../../base/testing/plant.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { THROUGHPUT_FLAGS } from '../../base/testing/throughput.ts';
import { OPERATOR_BUGS } from './bugs.ts';
import {
  changedMinds,
  drained,
  hung,
  joinedMeanwhile,
  killedAfterWrite,
  orphaned,
  takenBack,
  sideBySide,
  troubled,
  undisturbed,
} from './scenarios.ts';

const SCENARIOS_MS_MAX = 300_000;
const HUNTS_MS_MAX = 900_000;
/** An operator is killed after the first write, and after each so many-th from there. */
const KILLS_EVERY = effort(40, 1);
const TROUBLED_SEEDS = effort(2, 40);
const CHANGED_MINDS_SEEDS = effort(1, 5);
const DRAINED_SEEDS = effort(1, 5);
const SIDE_BY_SIDE_SEEDS = effort(1, 10);
/** The short form hunts the first bug of every so many-th scenario. */
const HUNTED_EVERY = 10;

describe('operators', () => {
  test('bootstrap, roll and scale out a cluster, and then write only the lease', async () => {
    const { writes, told } = await undisturbed();
    expect(writes).toBeGreaterThan(40);
    expect(told).toEqual([
      'Bootstrapping',
      'NodeJoined',
      'NodeJoined',
      'UserChanged', // the first user's password
      'UserChanged', // and its ACLs
      'RollStarted',
      'RestartingPod',
      'RestartingPod',
      'RestartingPod',
      'RollFinished',
      'ScalingOut',
      'NodeJoined',
      'ScalingOut',
      'NodeJoined',
      'ChangingVoters',
    ]);
  });

  test(
    'take over when the leader is killed after any of its writes',
    async () => {
      const { writes } = await undisturbed();
      for (let index = 1; index <= writes; index += KILLS_EVERY) await killedAfterWrite(index);
    },
    SCENARIOS_MS_MAX,
  );

  test(
    'keep the cluster safe and converge through hangs, partitions, lost watches and crashes',
    async () => {
      for (const seed of testSeeds(TROUBLED_SEEDS)) await troubled(seed);
    },
    SCENARIOS_MS_MAX,
  );

  test('do nothing more after hanging while another became the leader', hung, SCENARIOS_MS_MAX);

  test('restart no node that has joined meanwhile', joinedMeanwhile, SCENARIOS_MS_MAX);

  test(
    'never overlap a restart with a host drain',
    async () => {
      for (const seed of testSeeds(DRAINED_SEEDS)) await drained(seed);
    },
    SCENARIOS_MS_MAX,
  );

  test(
    'of two installations manage a cluster one at a time, with an explicit handover',
    async () => {
      for (const seed of testSeeds(SIDE_BY_SIDE_SEEDS)) await sideBySide(seed);
    },
    SCENARIOS_MS_MAX,
  );

  test.each([
    ['scale away an unschedulable node', false],
    ['scale away no node that was scheduled meanwhile', true],
  ])('%s', (_, isLate) => takenBack(isLate), SCENARIOS_MS_MAX);

  test(
    'recreate a StatefulSet whose pods were orphaned, without losing one',
    orphaned,
    SCENARIOS_MS_MAX,
  );

  test(
    'restart no node whose restart has become unsafe meanwhile',
    async () => {
      for (const seed of testSeeds(CHANGED_MINDS_SEEDS)) await changedMinds(seed);
    },
    SCENARIOS_MS_MAX,
  );
});

/**
 * What the scenarios say about a planted bug: in a process of its own, since it is planted while
 * modules are loaded.
 */
function hunt(name: string, cache: string): Promise<string> {
  return new Promise((resolve) => {
    const args = [...THROUGHPUT_FLAGS, 'operator/testing/main.ts', '--bug', name];
    const env = { ...process.env, NODE_COMPILE_CACHE: cache };
    execFile(process.execPath, args, { env }, (_error, stdout, stderr) => resolve(stdout + stderr));
  });
}

describe('planted bugs of the operator', () => {
  const scenarios = OPERATOR_BUGS.map(({ scenario }) => scenario);
  const firstOfScenario = OPERATOR_BUGS.filter(
    ({ scenario }, index) => scenarios.indexOf(scenario) === index,
  );
  const some = firstOfScenario.filter((_, index) => index % HUNTED_EVERY === 0);
  const hunted = effort(some, OPERATOR_BUGS);
  const hunts = hunted.values();
  /** Compiled modules: all but what a bug is planted in is the same for all processes. */
  let cache = '';

  beforeAll(() => {
    cache = mkdtempSync(path.join(tmpdir(), 'walrus-hunts-'));
  });

  afterAll(() => rmSync(cache, { recursive: true }));

  test(
    'are all found, by the properties that they break',
    async () => {
      const found: Record<string, string> = {};
      const work = async (): Promise<void> => {
        for (const { name } of hunts) found[name] = await hunt(name, cache);
      };
      await Promise.all([work(), work()]);
      const missed = hunted.filter(
        ({ name, foundBy }) => !foundBy.some((each) => found[name]?.startsWith(`FOUND ${each}: `)),
      );
      expect(missed.map(({ name }) => [name, found[name]])).toEqual([]);
    },
    HUNTS_MS_MAX,
  );

  test('match the source, and have unique names', () => {
    for (const { changes } of OPERATOR_BUGS) expect(() => checkChanges(changes)).not.toThrow();
    expect(new Set(OPERATOR_BUGS.map(({ name }) => name)).size).toBe(OPERATOR_BUGS.length);
  });
});
