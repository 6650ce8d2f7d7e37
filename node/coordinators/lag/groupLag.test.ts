/** How far groups are behind, on simulated clusters. */
import { expect, jest, test } from '@jest/globals';
import { isWalrusError } from '../../../base/errors.ts';
import { ownStallMs } from '../../../base/cluster/groupStalls.ts';
import { offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { OffsetLag } from '../../../protocol/client/describeGroup.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { metadataLeader } from '../../sim/stage.ts';
import { REPORT_INTERVAL_MS } from './lagReport.ts';
import { FIRST_COMMIT_MS_MAX } from './unmovedEstimate.ts';
import { UnreadRecords } from './unreadRecords.ts';

const CONFIG = {
  metadataVoters: 3,
  maxSegmentEntries: 10,
  maxSegmentBytes: 16 * 1024 * 1024,
  maxSegmentAgeMs: 3_600_000,
};
const HALF_MINUTE = 30_000;

class World {
  readonly cluster: SimCluster;
  readonly clients: SimClients;

  private constructor(nodeCount: number) {
    this.cluster = new SimCluster({ seed: 1, nodeCount, config: CONFIG });
    this.clients = new SimClients(this.cluster);
  }

  static async start({ groupsMax = 10, nodeCount = 3 } = {}): Promise<World> {
    const world = new World(nodeCount);
    world.cluster.onOpened((machine) => {
      world.clients.servers.get(machine)!.groupLag.start(groupsMax);
    });
    await world.cluster.startAll();
    return world;
  }

  async wait<T>(promise: Promise<T>): Promise<T> {
    return await this.cluster.settled(promise);
  }

  client(machine = this.cluster.machines[0]!): SimBinaryClient {
    return new SimBinaryClient(this.clients.streams, clientAddressOf(machine));
  }

  async create(name: string, replicas: { replicas?: number; ackQuorum?: number } = {}) {
    const request = { name, partitions: 1, ifNotExists: false, ...replicas };
    await this.wait(this.client().call(APIS.CreateTopic, request));
  }

  /** Writes records, one after the other, with the present time of the first machine. */
  async write(topic: string, count: number, timestampMs?: number): Promise<void> {
    for (let i = 0; i < count; i += 1) {
      const builder = new RecordBatchBuilder({ maxBytes: 1000 });
      const nowMs = this.cluster.machines[0]!.clock!.wallMs();
      builder.appendValue(Uint8Array.of(i), timestampMs ?? nowMs);
      await this.#produce(topic, builder.finish());
    }
  }

  /** Tries each node in turn: each segment has another leader. */
  async #produce(topic: string, batches: Uint8Array): Promise<void> {
    const request = { topic, partition: 0, acks: 'quorum', timeoutMs: 5000, batches } as const;
    for (let tries = 0; tries < 100; tries += 1) {
      const client = this.client(this.cluster.machines[tries % 3]);
      try {
        await this.wait(client.call(APIS.Produce, request));
        return;
      } catch (error) {
        if (!isWalrusError(error, 'NOT_LEADER')) throw error;
        await this.cluster.run(10);
      }
    }
    throw new Error('Nobody leads');
  }

  async commit(group: string, topic: string, at: number): Promise<void> {
    const offsets = [{ topic, partition: 0, offset: offset(at) }];
    const request = { group, unchangedSince: undefined, offsets };
    await this.wait(this.client().call(APIS.CommitPositions, request));
  }

  async describe(group: string, machine?: Machine): Promise<readonly OffsetLag[]> {
    const response = await this.wait(this.client(machine).call(APIS.DescribeGroup, { group }));
    return response.offsets;
  }

  report(machine: Machine) {
    return this.clients.servers.get(machine)!.groupLag.report;
  }
}

test('every node reports the same lag', async () => {
  const world = await World.start();
  await world.create('t');
  await world.write('t', 3);
  await world.cluster.run(HALF_MINUTE);
  await world.write('t', 22);
  await world.commit('g', 't', 2);
  for (const machine of world.cluster.machines) {
    const [committed, ...others] = await world.describe('g', machine);
    expect(others).toEqual([]);
    const { behindMs = 0, ...rest } = committed!;
    expect(rest).toEqual({
      topic: 't',
      partition: 0,
      offset: 2,
      logStartOffset: 0,
      isBelowStart: false,
      endOffset: 25,
      lag: 23,
    });
    expect(behindMs).toBeGreaterThan(HALF_MINUTE);
    expect(behindMs).toBeLessThan(HALF_MINUTE + 10_000);
  }
  await world.commit('g', 't', 25);
  await world.cluster.run(HALF_MINUTE);
  const [read] = await world.describe('g');
  expect(read).toMatchObject({ endOffset: 25, lag: 0, behindMs: 0 });
  expect(Math.round(read!.unmovedMs! / HALF_MINUTE)).toBe(1);
  await expect(world.describe('nobody')).rejects.toMatchObject({ code: 'GROUP_NOT_FOUND' });
});

test('an offset below the log start is flagged, and lag counts from the log start', async () => {
  const world = await World.start();
  await world.create('t');
  await world.write('t', 12);
  await world.commit('g', 't', 1);
  const request = { topic: 't', partition: 0, beforeOffset: offset(10) };
  await world.wait(world.client().call(APIS.DeleteRecords, request));
  expect(await world.describe('g')).toMatchObject([
    { offset: 1, logStartOffset: 10, isBelowStart: true, endOffset: 12, lag: 2 },
  ]);
});

test('the shared cursor of GET is a group, too', async () => {
  const world = await World.start();
  await world.create('t');
  await world.write('t', 3);
  await world.wait(world.client().call(APIS.GetNext, { topic: 't' }));
  await world.cluster.run(1000);
  expect(await world.describe('$text')).toMatchObject([{ topic: 't', offset: 1, lag: 2 }]);
  expect(await world.wait(world.client().call(APIS.ListGroups, {}))).toEqual({ groups: [] });
});

test('lag is unknown while the leader is dead, and the response is not delayed', async () => {
  const world = await World.start();
  const { raft } = world.cluster.machines[0]!.parts!;
  await world.cluster.runUntil(() => raft.status().configuration.voters.length === 3, 20_000);
  await world.create('t', { replicas: 1, ackQuorum: 1 });
  await world.write('t', 3);
  await world.commit('g', 't', 1);
  const metadata = world.cluster.machines[0]!.parts!.metadata.state;
  const { leader } = [...metadata.segments.values()].find(({ topic }) => topic === 't')!;
  const dead = world.cluster.machines[leader.nodeId - 1]!;
  world.cluster.crash(dead);
  await world.cluster.run(5000);
  const other = world.cluster.machines.find((machine) => machine !== dead)!;
  const beforeMs = world.cluster.scheduler.nowMs;
  const [committed] = await world.describe('g', other);
  expect(world.cluster.scheduler.nowMs - beforeMs).toBeLessThan(2500);
  expect(committed).toMatchObject({ topic: 't', offset: 1, logStartOffset: 0 });
  expect(committed).not.toHaveProperty('lag');
  expect(committed).not.toHaveProperty('endOffset');
});

test('the metadata leader reports the groups that are furthest behind', async () => {
  const world = await World.start({ groupsMax: 2 });
  for (const topic of ['a', 'b']) await world.create(topic);
  await world.write('a', 12);
  await world.write('b', 5, 1000); // from a clock that was never set
  await world.commit('far', 'a', 0);
  await world.commit('far', 'b', 5);
  await world.commit('near', 'b', 1);
  await world.commit('there', 'a', 12);
  await world.cluster.run(2 * REPORT_INTERVAL_MS + 5000);
  const leader = metadataLeader(world.cluster)!;
  for (const machine of world.cluster.machines) {
    if (machine !== leader) expect(world.report(machine)).toBeNull();
  }
  const shown = () =>
    world.report(leader)!.groups.map(({ group, topic, records }) => [group, topic, records]);
  expect(world.report(leader)).toMatchObject({ leftOut: 1 });
  expect(shown()).toEqual([
    ['far', 'a', 12],
    ['far', 'b', 0],
    ['near', 'b', 4],
  ]);
  await world.write('a', 3);
  await world.commit('near', 'b', 5);
  await world.cluster.run(REPORT_INTERVAL_MS + 5000);
  expect(shown()).toEqual([
    ['far', 'a', 15],
    ['far', 'b', 0],
    ['there', 'a', 3],
  ]);
});

test('the report looks at an empty queue again only when it or its topic changes', async () => {
  const world = await World.start({ nodeCount: 1 });
  const [machine] = world.cluster.machines;
  const lookups = jest.spyOn(UnreadRecords.prototype, 'after');
  const report = async () => {
    lookups.mockClear();
    await world.cluster.run(REPORT_INTERVAL_MS);
    const places = lookups.mock.calls.flatMap(([each]) => each);
    const queues = world.report(machine!)?.queues ?? [];
    const backlogs = Object.fromEntries(queues.map(({ topic, backlog }) => [topic, backlog]));
    return [backlogs, [...new Set(places.map(({ topic }) => topic))]];
  };
  const reset = (topic: string, at: number) => {
    const starts = [{ partition: 0, offset: offset(at) }];
    return world.wait(world.client().call(APIS.ResetQueue, { group: topic, topic, starts }));
  };
  for (const topic of ['a', 'b']) {
    await world.create(topic);
    await reset(topic, 0);
  }
  await report();
  expect(await report()).toEqual([{ a: 0, b: 0 }, []]);
  await world.write('a', 10); // fills a segment, so the open one is empty
  await world.cluster.run(REPORT_INTERVAL_MS);
  expect(await report()).toEqual([{ a: 10, b: 0 }, ['a']]);
  await reset('a', 10);
  await world.write('b', 1);
  expect((await report())[0]).toEqual({ a: 0, b: 1 });
  await reset('a', 0);
  expect((await report())[0]).toEqual({ a: 10, b: 1 });
  lookups.mockRestore();
});

test('a group counts as stalled only once it has lag', async () => {
  const world = await World.start({ nodeCount: 1 });
  await world.create('t');
  await world.write('t', 3);
  await world.commit('g', 't', 3);
  await world.cluster.run(4 * HALF_MINUTE);
  await world.write('t', 1);
  /** The records, and for how many half minutes the group is behind and stands still. */
  const after = async (halfMinutes: number) => {
    await world.cluster.run(halfMinutes * HALF_MINUTE);
    const [lag] = world.report(metadataLeader(world.cluster)!)!.groups;
    const times = [lag!.behindMs!, lag!.stalledMs].map((ms) => Math.round(ms / HALF_MINUTE));
    return [lag!.records, ...times];
  };
  expect(await after(1)).toEqual([1, 1, 1]);
  await world.commit('g', 't', 3); // the same offset is not progress
  expect(await after(2)).toEqual([1, 3, 3]);
  await world.write('t', 1);
  await world.commit('g', 't', 4);
  expect(await after(1)).toEqual([1, 1, 1]);
  await world.commit('g', 't', 5);
  expect(await after(1)).toEqual([0, 0, 0]);
});

test('a restart silences no stuck group, and blames none that is working through a backlog', async () => {
  const stuckMs = 20 * 60_000;
  const world = await World.start({ nodeCount: 1 });
  const machine = world.cluster.machines[0]!;
  const isStuck = async (group: string): Promise<boolean> =>
    ownStallMs((await world.describe(group))[0]!) > 15 * 60_000;
  await world.create('t');
  await world.write('t', 5);
  for (const group of ['stopped', 'failing', 'busy']) await world.commit(group, 't', 1);
  await world.cluster.run(stuckMs);
  await world.commit('failing', 't', 1);
  await world.commit('busy', 't', 2);
  world.cluster.crash(machine);
  world.cluster.start(machine);
  await world.cluster.run(HALF_MINUTE);
  expect([await isStuck('stopped'), await isStuck('busy')]).toEqual([true, false]);
  await world.commit('failing', 't', 1);
  await world.commit('busy', 't', 3);
  await world.cluster.run(FIRST_COMMIT_MS_MAX + REPORT_INTERVAL_MS);
  expect([await isStuck('failing'), await isStuck('busy')]).toEqual([true, false]);
  const reported = world.report(machine)!.groups.filter(({ stalledMs }) => stalledMs > stuckMs);
  expect(reported.map(({ group }) => group).sort()).toEqual(['failing', 'stopped']);
});
