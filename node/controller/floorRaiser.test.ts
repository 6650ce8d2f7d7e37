import { expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from '../../base/cluster/features.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Command } from '../state/commands.ts';
import { TestCluster } from '../state/testing/fixture.ts';
import { FloorRaiser } from './floorRaiser.ts';
import type { FloorRaiserOptions } from './floorRaiser.ts';
import { factsFor } from './testing/facts.ts';

const LEVELS = { current: FEATURE_LEVEL_MAX, previous: FEATURE_LEVEL_MIN, down: null };
type Voter = keyof typeof LEVELS;

/**
 * Runs two overlapping passes of a leader of this release, beside these other voters.
 * @param loggedLevel - The level at the end of its log.
 * @returns the level afterwards, and whom it has handed over to.
 */
async function lead(others: readonly Voter[], loggedLevel = 8): Promise<unknown[]> {
  const cluster = new TestCluster(others.length + 1);
  const voters = ['self', ...others].map((address, at) => ({ id: `${at + 1}`, address }));
  const progress = voters.map(({ id }) => ({ id, isActive: true, matchIndex: 1 }));
  const successors: string[] = [];
  // Doubles of what it uses.
  const raiser = new FloorRaiser({
    logger: { log: () => undefined },
    metadata: {
      state: cluster.state,
      barrier: () => {
        cluster.state.raiseFeatureLevel(loggedLevel);
        return Promise.resolve();
      },
      asLeader: () => (command: Command) => Promise.resolve(cluster.ok(command)),
    },
    raft: {
      heardAddressOf: () => null,
      status: () => ({ id: '1', configuration: { voters }, progress }),
      transferLeadership: (id: string) => Promise.resolve(successors.push(id)),
    },
    rpc: {
      call: (address: Voter) =>
        address === 'down'
          ? Promise.reject(new WalrusError('TIMED_OUT', 'No response'))
          : Promise.resolve(factsFor('disk', { featureLevelMax: LEVELS[address] })),
    },
  } as unknown as FloorRaiserOptions);
  await Promise.all([raiser.pass(), raiser.pass()]);
  return [cluster.state.featureLevel, ...successors];
}

test.each<[Voter[], string]>([
  [['previous', 'previous'], '2'],
  [['down', 'previous'], '3'],
  [['current', 'previous', 'down', 'down'], '3'],
])('beside %j, a leader hands over instead of finalizing their upgrade', async (others, to) => {
  expect(await lead(others)).toEqual([8, to]);
});

test.each<[Voter[]]>([[[]], [['current', 'down']], [['previous', 'current']]])(
  'beside %j, a leader has a majority, and raises the level',
  async (others) => {
    expect(await lead(others)).toEqual([FEATURE_LEVEL_MIN]);
  },
);

test('a leader decides nothing while the other voters are silent', async () => {
  expect(await lead(['down', 'down'])).toEqual([8]);
});

test('a leader that has only been replaying its log keeps the leadership', async () => {
  expect(await lead(['previous', 'previous'], FEATURE_LEVEL_MIN)).toEqual([FEATURE_LEVEL_MIN]);
});
