/** Nodes that stop: nothing is left that would keep a real process from ending. */
import { expect, jest, test } from '@jest/globals';
import { testSeeds } from '../../base/testing/seeds.ts';
import { resolveConfig } from '../config/config.ts';
import { timingOf } from '../config/timing.ts';
import { unsealedSegment } from '../state/queries.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import { SimClients } from './simClients.ts';
import { SIM_TIMING, SimCluster } from './simCluster.ts';
import type { Machine } from './simCluster.ts';

const CONFIG = {
  metadataVoters: 3,
  maxSegmentEntries: 1000,
  maxSegmentBytes: 16 * 1024 * 1024,
  maxSegmentAgeMs: 3_600_000,
};
/** Longer than any timeout of a node. */
const ENDED_MS = 30_000;

interface World {
  readonly cluster: SimCluster;
  readonly clients: SimClients;
}

/** Three nodes that lead segments, forward appends and hand records out when they stop. */
async function busyCluster(seed: number): Promise<World> {
  const cluster = new SimCluster({ seed, nodeCount: 3, config: CONFIG });
  const clients = new SimClients(cluster);
  await cluster.startAll();
  const done: Promise<unknown>[] = [];
  for (const [at, machine] of cluster.machines.entries()) {
    const client = clients.text(machine);
    done.push(client.ask(`REGISTER topic-${at}`));
  }
  await cluster.settled(Promise.all(done));
  for (const machine of cluster.machines) {
    const client = clients.text(machine);
    for (let at = 0; at < 30; at += 1) {
      void client.ask(`PUT topic-${at % 3} value-${at}`);
      void client.ask(`GET topic-${at % 3}`);
    }
  }
  await cluster.run(3);
  return { cluster, clients };
}

function stop({ clients }: World, machine: Machine): void {
  clients.servers.get(machine)?.stop();
  void machine.node?.stop();
}

test.each(testSeeds(3))('all nodes that stop at once leave no timer (seed %d)', async (seed) => {
  const world = await busyCluster(seed);
  const { cluster } = world;
  for (const machine of cluster.machines) stop(world, machine);
  await cluster.run(ENDED_MS);
  expect(cluster.machines.map(({ process }) => process?.timerCount)).toEqual([0, 0, 0]);
});

test('a stopping node completes requests in flight through an election, however slow', async () => {
  const settings = resolveConfig({ argv: ['--raft-tick-interval', '1s'], env: {} }).settings;
  const timing = timingOf(settings);
  const cluster = new SimCluster({ seed: 7, nodeCount: 3, config: CONFIG, timing });
  const clients = new SimClients(cluster);
  await cluster.startAll();
  const parts = (): NodeParts[] => cluster.machines.flatMap((machine) => machine.parts ?? []);
  const votersCount = (): number => parts()[0]!.raft.status().configuration.voters.length;
  await cluster.runUntil(() => votersCount() === 3, 20_000);
  const leader = cluster.machines.find((machine) => machine.parts!.metadata.isLeader)!;
  const topics = ['a', 'b', 'c'];
  const maker = clients.text(leader);
  const made = topics.flatMap((topic) => [`REGISTER ${topic}`, `PUT ${topic} early`]);
  await cluster.settled(Promise.all(made.map((command) => maker.ask(command))));
  await cluster.run(1000);
  const metadata = leader.parts!.metadata.state;
  const segments = topics.map((topic) => unsealedSegment(metadata, topic, 0)!);
  const segment = segments.find(({ leader: { nodeId } }) => nodeId !== leader.nodeId)!;
  const machine = cluster.machines[segment.leader.nodeId - 1]!;
  const client = clients.text(machine);
  await cluster.settled(client.ask(`PUT ${segment.topic} early`));
  cluster.kill(leader);
  const { session, drain } = machine.parts!;
  await cluster.runUntil(() => !session.isFresh, 2000);
  const put = client.ask(`PUT ${segment.topic} late`);
  await cluster.run(10);
  const startMs = cluster.scheduler.nowMs;
  drain.beginStop();
  const server = clients.servers.get(machine)!;
  await cluster.settled(server.drain(60_000));
  expect(cluster.scheduler.nowMs - startMs).toBeGreaterThan(SIM_TIMING.leaderlessMs);
  server.stop();
  expect(await cluster.settled(put)).toBe('OK');
});

test.each(testSeeds(3))(
  'a node that stops without the others leaves no timer (seed %d)',
  async (seed) => {
    const world = await busyCluster(seed);
    const { cluster } = world;
    const [first, ...others] = cluster.machines as [Machine, ...Machine[]];
    await cluster.run(1000);
    const client = world.clients.text(first);
    for (let at = 0; at < 3; at += 1) void client.ask(`PUT topic-${at} late`);
    await cluster.runUntil(() => client.replies.length === 3, 10_000);
    for (let at = 0; at < 3; at += 1) void client.ask(`GET topic-${at}`);
    await cluster.runUntil(() => client.replies.length === 6, 10_000);
    // What was handed out just now cannot be committed any more.
    for (const machine of others) cluster.kill(machine);
    await cluster.run(200);
    stop(world, first);
    await cluster.run(ENDED_MS);
    expect(first.process?.timerCount).toBe(0);
  },
);

test('a node stops each service before those that it uses, and closes its storage last', async () => {
  const { cluster } = await busyCluster(1);
  const { node, parts } = cluster.machines[0]!;
  const order = ['scrub', 'markers', 'controller', 'segments', 'session', 'host', 'raft'] as const;
  const spies = order.map((name) => jest.spyOn(parts![name], 'stop'));
  spies.push(jest.spyOn(parts!.storage, 'close'));
  const stopped = node!.stop();
  // Nothing is awaited in between: a callback would find half of the node running.
  const calls = spies.map(({ mock }) => mock.invocationCallOrder[0]);
  expect(calls).not.toContain(undefined);
  expect(calls).toEqual(calls.toSorted((a, b) => a! - b!));
  await cluster.settled(stopped);
});

test('a simulated kill runs no stop', async () => {
  const { cluster } = await busyCluster(1);
  const machine = cluster.machines[0]!;
  const close = jest.spyOn(machine.parts!.storage, 'close');
  cluster.kill(machine);
  await cluster.run(1000);
  expect(close).not.toHaveBeenCalled();
});
