/** A voter that stays down hands its vote to a learner. */
import { expect, test } from '@jest/globals';
import { testSeeds } from '../../base/testing/seeds.ts';
import { nodeOfServer } from '../raft/types.ts';
import { SimCluster } from '../sim/simCluster.ts';
import type { Machine } from '../sim/simCluster.ts';
import { AUTO_VOTERS } from '../state/voterCount.ts';
import { VOTER_DOWN_MS_MAX } from './membership.ts';
import { setWantedVoters } from './wantedVoters.ts';

const SETTLE_MS = 5000;

/** @param places - A letter for each node: its zone or its host. */
async function start(kind: 'zone' | 'host', places: string, { seed = 1, metadataVoters = 3 } = {}) {
  const cluster = new SimCluster({ seed, nodeCount: places.length, config: { metadataVoters } });
  const placeOf = ({ nodeId }: Machine): string => places.charAt(nodeId - 1);
  for (const machine of cluster.machines) machine.location[kind] = placeOf(machine);
  await cluster.startAll();
  await cluster.run(SETTLE_MS);
  const leader = () => cluster.machines.find(({ parts }) => parts?.metadata.isLeader === true);
  const voters = (): Machine[] =>
    (leader()?.parts?.raft.status().configuration.voters ?? [])
      .map(({ id }) => cluster.machines[nodeOfServer(id) - 1]!)
      .sort((a, b) => a.nodeId - b.nodeId);
  return {
    cluster,
    leader,
    voters,
    spread: () => voters().map(placeOf).sort().join(''),
    at: (place: string) => cluster.machines.filter((machine) => placeOf(machine) === place),
  };
}

test.each(testSeeds(3))('a zone outage leaves a spare voter, seed %d', async (seed) => {
  const { cluster, leader, voters, spread, at } = await start('zone', 'aabbcc', { seed });
  expect(spread()).toBe('abc');
  const zone = at('abc'.charAt(seed - 1));
  for (const machine of zone) cluster.crash(machine);
  await cluster.run(VOTER_DOWN_MS_MAX + SETTLE_MS);
  expect(voters().map(({ isRunning }) => isRunning)).toEqual([true, true, true]);
  const next = leader()!;
  cluster.crash(next);
  await cluster.run(SETTLE_MS);
  await cluster.settled(leader()!.parts!.metadata.barrier());
  for (const machine of [...zone, next]) cluster.start(machine);
  await cluster.run(2 * SETTLE_MS);
  expect(spread()).toBe('abc');
  expect(cluster.machines.filter(({ isServing }) => !isServing)).toEqual([]);
});

test('two of five voters are replaced, and there are never fewer than five', async () => {
  const { cluster, leader, voters } = await start('host', 'abcdefg', { metadataVoters: 5 });
  for (const machine of voters().slice(-2)) cluster.crash(machine);
  await cluster.run(VOTER_DOWN_MS_MAX - SETTLE_MS);
  const counts = new Set<number>();
  await cluster.runUntil(() => {
    counts.add(voters().length);
    return voters().filter(({ isRunning }) => isRunning).length === 5;
  }, 2 * SETTLE_MS);
  expect([...counts].sort()).toEqual([5, 6]);
  expect(leader()).toBeDefined();
});

test('the loss of a disk just before the exchange does not end the cluster', async () => {
  const { cluster, leader, voters } = await start('host', 'abcd');
  const [down, lost] = voters().filter((machine) => machine !== leader());
  cluster.crash(down!);
  await cluster.run(VOTER_DOWN_MS_MAX - SETTLE_MS);
  const { sessions } = leader()!.parts!.controller;
  await cluster.runUntil(
    () => sessions.downForMs(down!.nodeId) > VOTER_DOWN_MS_MAX - 150,
    2 * SETTLE_MS,
  );
  cluster.crash(lost!);
  await cluster.run(SETTLE_MS);
  cluster.start(down!);
  await cluster.run(SETTLE_MS);
  expect(down!.isServing).toBe(true);
  await cluster.settled(leader()!.parts!.metadata.barrier());
});

test('five voters spread 3, 1 and 1 survive any zone once three are wanted', async () => {
  const { cluster, leader, spread } = await start('zone', 'aaabc', { metadataVoters: 5 });
  await cluster.settled(setWantedVoters(leader()!.parts!.metadata, 3));
  await cluster.run(SETTLE_MS);
  expect(spread()).toBe('abc');
});

test('a rolling restart changes no voter', async () => {
  const { cluster, voters } = await start('host', 'abcd');
  const before = voters().map(({ nodeId }) => nodeId);
  for (const machine of cluster.machines) {
    cluster.kill(machine);
    await cluster.run(VOTER_DOWN_MS_MAX - SETTLE_MS);
    cluster.start(machine);
    await cluster.run(SETTLE_MS);
    expect(voters().map(({ nodeId }) => nodeId)).toEqual(before);
  }
});

test.each([
  ['there is no learner', 'abc'],
  ['the only learner shares the host of a voter', 'aabc'],
])('a voter that is down keeps its vote if %s', async (_, hosts) => {
  const { cluster, spread, at } = await start('host', hosts);
  cluster.crash(at('c')[0]!);
  await cluster.run(VOTER_DOWN_MS_MAX + SETTLE_MS);
  expect(spread()).toBe('abc');
});

test.each([
  ['aaabc', 'abc'],
  ['aabbc', 'aabbc'],
  ['aaabb', 'aaabb'],
])('by default, zones %s get the voters %s', async (zones, expected) => {
  const { spread } = await start('zone', zones, { metadataVoters: AUTO_VOTERS });
  expect(spread()).toBe(expected);
});
