/** What an idle cluster sends, and that its nodes keep their leases with so little. */
import { expect, jest, test } from '@jest/globals';
import { SIM_TIMING } from '../sim/simCluster.ts';
import { Scenario } from './testing/scenario.ts';

/** Idle heartbeats drift by 10 ms each, so they have found Raft's after this time. */
const IN_STEP_MS = 16_000;

test.each([3, 7])('%i idle nodes need one round of Raft for each heartbeat', async (nodeCount) => {
  const scenario = await Scenario.start({ nodeCount });
  const { cluster } = scenario;
  await cluster.run(IN_STEP_MS);
  const { raft } = cluster.machines.find((one) => one !== scenario.metadataLeader())!.parts!;
  const receive = jest.spyOn(raft, 'receive');
  const { sessions } = scenario.metadataLeader().parts!.controller;
  const heard = jest.spyOn(sessions, 'heard');
  let leastLeftMs = Infinity;
  for (let step = 0; step < 1000; step += 1) {
    await cluster.run(10);
    leastLeftMs = Math.min(leastLeftMs, sessions.leastLeftMs());
    expect(cluster.machines.filter(({ parts }) => !parts!.session.isFresh)).toEqual([]);
  }
  const { sessionTimeoutMs, heartbeatIntervalMs } = SIM_TIMING;
  expect(receive).toHaveBeenCalledTimes(10_000 / heartbeatIntervalMs);
  expect(leastLeftMs).toBeGreaterThan(sessionTimeoutMs - 1.1 * heartbeatIntervalMs);
  expect(heard).toHaveBeenCalledTimes((nodeCount * 10_000) / heartbeatIntervalMs);
});

// It takes several seeds to get a follower with the shortest election timeout.
test.each([1, 2, 3])(
  'an idle leader that pauses for 0.29 s keeps its followers, seed %i',
  async (seed) => {
    const scenario = await Scenario.start({ nodeCount: 7, seed });
    const { cluster } = scenario;
    const leader = scenario.metadataLeader();
    await cluster.run(IN_STEP_MS);
    for (let pause = 0; pause < 20; pause += 1) {
      await cluster.run(2030);
      leader.process!.pause();
      await cluster.run(290);
      const lost = cluster.machines.filter(({ parts }) => parts!.metadata.leaderAddress === null);
      expect(lost.map(({ nodeId }) => nodeId)).toEqual([]);
      leader.process!.resume();
    }
  },
);

test.each([0, 100, 200, 300])(
  'the leader hears of a drain within an interval, phase %i ms',
  async (ms) => {
    const scenario = await Scenario.start({ nodeCount: 4 });
    const { cluster } = scenario;
    const leader = scenario.metadataLeader();
    const { sessions } = leader.parts!.controller;
    const idle = scenario.followers().find((one) => one !== leader)!;
    await cluster.run(IN_STEP_MS + ms);
    idle.parts!.drain.begin();
    await cluster.run(1.1 * SIM_TIMING.heartbeatIntervalMs);
    expect(sessions.drainingNodeIds()).toEqual([idle.nodeId]);
    await cluster.run(IN_STEP_MS + ms);
    idle.parts!.drain.end();
    await cluster.run(1.1 * SIM_TIMING.heartbeatIntervalMs);
    expect(sessions.drainingNodeIds()).toEqual([]);
  },
);

test('a new metadata leader hears from the nodes at once', async () => {
  const scenario = await Scenario.start({});
  const { cluster } = scenario;
  for (let round = 0; round < 3; round += 1) {
    await cluster.run(IN_STEP_MS);
    const former = scenario.metadataLeader();
    cluster.kill(former);
    await cluster.runUntil(
      () => scenario.running().some(({ parts }) => parts!.metadata.isLeader),
      5000,
    );
    await cluster.run(20);
    const { sessions } = scenario.metadataLeader().parts!.controller;
    const unheard = scenario.running().filter(({ nodeId }) => sessions.beatOf(nodeId) === null);
    expect(unheard.map(({ nodeId }) => nodeId)).toEqual([]);
    cluster.start(former);
  }
});
