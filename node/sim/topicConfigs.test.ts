/** Topic settings and new partitions in whole clusters, through the client library. */
import { expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { KIB, MIB } from '../../base/units.ts';
import { Client } from '../../client/client.ts';
import { SimClients, clientAddressOf } from './simClients.ts';
import { SimCluster } from './simCluster.ts';
import { SimClock, SimProcess } from './simProcess.ts';

const CONFIG = {
  metadataVoters: 3,
  maxSegmentEntries: 1_000_000,
  maxSegmentBytes: 16 * MIB,
  maxSegmentAgeMs: 3_600_000,
};

/** Real time, for a busy machine: what is tested passes in virtual time. */

class World {
  readonly cluster = new SimCluster({ seed: 1, nodeCount: 3, config: CONFIG });
  readonly clients = new SimClients(this.cluster);
  readonly client: Client;

  constructor() {
    const clock = new SimClock(this.cluster.scheduler, new SimProcess(), { offsetMs: 1.7e12 });
    const network = this.clients.streams.network(null);
    this.client = new Client(
      { clock, random: new SeededRandom(1), network },
      { addresses: this.cluster.machines.map(clientAddressOf) },
    );
  }

  get level(): number {
    return this.cluster.machines[0]?.parts?.metadata.state.featureLevel ?? 0;
  }

  async wait<T>(promise: Promise<T>): Promise<T> {
    return await this.cluster.settled(promise);
  }

  /** Stores one record after the other. */
  async store(topic: string, ...values: readonly (string | Uint8Array)[]): Promise<void> {
    const producer = await this.wait(this.client.producer({ topic }));
    for (const value of values) await this.wait(producer.deliver({ value }));
    await this.wait(producer.close());
  }

  async segmentStates(topic: string): Promise<string[]> {
    const { partitions } = await this.wait(this.client.admin.describeTopic(topic));
    return partitions.flatMap(({ segments }) => segments.map(({ state }) => state));
  }
}

async function started(): Promise<World> {
  const world = new World();
  await world.cluster.startAll();
  await world.cluster.runUntil(() => world.level === FEATURE_LEVEL_MAX, 20_000);
  return world;
}

test('settings are reported with their source, and change while the topic runs', async () => {
  const world = await started();
  const { admin } = world.client;
  const settings = { retentionMs: 7_000_000, segmentMs: 60_000 };
  await world.wait(admin.createTopic({ name: 't', configs: settings }));
  await world.wait(admin.alterDefaultConfigs({ retentionMs: 1000, retentionBytes: 5 * MIB }));
  const described = async () => (await world.wait(admin.describeTopic('t'))).settings;
  expect(await described()).toEqual({
    retentionMs: { value: 7_000_000, source: 'topic' },
    retentionBytes: { value: 5 * MIB, source: 'default' },
    segmentBytes: { value: 16 * MIB, source: 'built-in' },
    segmentMs: { value: 60_000, source: 'topic' },
    maxRecordBytes: { value: expect.any(Number), source: 'built-in' },
    'segment.entries': { value: expect.stringMatching(/^[0-9]+$/), source: 'built-in' },
  });
  const changes = { retentionMs: 'unlimited', segmentMs: null } as const;
  await world.wait(admin.alterTopic('t', { configs: changes }));
  expect(await described()).toMatchObject({
    retentionMs: { value: 'unlimited', source: 'topic' },
    segmentMs: { value: 3_600_000, source: 'built-in' },
  });
  expect(await world.wait(admin.describeDefaultConfigs())).toMatchObject({
    retentionMs: { value: 1000, source: 'default' },
  });
  for (const change of [{ partitions: 1 }, { partitions: 1, configs: { segmentMs: 1000 } }]) {
    await world.wait(admin.alterTopic('t', change)); // it has one: no change
  }
  await world.wait(admin.alterTopic('t', { partitions: 2 }));
  await expect(world.wait(admin.alterTopic('t', { partitions: 1 }))).rejects.toMatchObject({
    code: 'INVALID_CONFIG',
    message: 'Cannot give topic t 1 partitions: it has 2, and partitions cannot be removed',
  });
  await expect(world.wait(admin.alterTopic('u', { partitions: 1 }))).rejects.toMatchObject({
    code: 'TOPIC_NOT_FOUND',
  });
});

test('new limits close a segment that is open, unless it is empty', async () => {
  const world = await started();
  const { admin } = world.client;
  for (const name of ['large', 'old', 'empty']) {
    await world.wait(admin.createTopic({ name }));
  }
  await world.store('large', new Uint8Array(100 * KIB));
  await world.store('old', 'x');
  expect(await world.segmentStates('large')).toEqual(['OPEN']);
  await world.wait(admin.alterTopic('large', { configs: { segmentBytes: 64 * KIB } }));
  await world.wait(admin.alterDefaultConfigs({ segmentMs: 10_000 }));
  await world.wait(admin.alterTopic('large', { configs: { segmentMs: 3_600_000 } }));
  await world.cluster.run(30_000);
  expect(await world.segmentStates('large')).toEqual(['SEALED', 'OPEN']);
  expect(await world.segmentStates('old')).toEqual(['SEALED', 'OPEN']);
  expect(await world.segmentStates('empty')).toEqual(['OPEN']);
});

test("only records over the topic's size limit are rejected, through every node", async () => {
  const world = await started();
  const settings = { maxRecordBytes: 1000 };
  await world.wait(world.client.admin.createTopic({ name: 't', configs: settings }));
  const message = 'a record of 1001 bytes to topic t: its maxRecordBytes is 1000';
  await world.store('t', 'x'.repeat(1000));
  await expect(world.store('t', 'x'.repeat(1001))).rejects.toMatchObject({
    code: 'TOO_LARGE',
    message: expect.stringContaining(message),
  });
  for (const machine of world.cluster.machines) {
    const text = world.clients.text(machine);
    const replies = [1000, 1001, 10].map((length) => text.ask(`PUT t ${'x'.repeat(length)}`));
    const [largest, larger, small] = await world.wait(Promise.all(replies));
    expect([largest, small]).toEqual(['OK', 'OK']);
    expect(larger).toContain(message);
  }
  await world.wait(world.client.admin.alterTopic('t', { configs: { maxRecordBytes: null } }));
  await world.cluster.run(100);
  await world.store('t', 'x'.repeat(1001));
});

test('running clients write and read new partitions, in both protocols', async () => {
  const world = await started();
  const { client, cluster } = world;
  await world.wait(client.admin.createTopic({ name: 't' }));
  const producer = await world.wait(client.producer({ topic: 't' }));
  const consumer = await world.wait(client.consumer({ topic: 't', group: 'g' }));
  const seen: string[] = [];
  const reading = (async () => {
    for await (const { partition, value } of consumer) seen.push(`${partition} ${String(value)}`);
  })();
  await world.wait(client.admin.alterTopic('t', { partitions: 4 }));
  const text = world.clients.text(cluster.machines[0]!);
  for (let i = 0; i < 40; i += 1) {
    await world.wait(producer.deliver({ key: String(i), value: `key ${i}` }));
    expect(await world.wait(text.ask(`PUT t text ${i}`))).toBe('OK');
    await cluster.run(100);
  }
  await cluster.runUntil(() => seen.length === 80, 20_000);
  const partitionsOf = (kind: string): Set<string> =>
    new Set(seen.filter((each) => each.includes(kind)).map(([partition = '']) => partition));
  expect([partitionsOf('key').size, partitionsOf('text').size]).toEqual([4, 4]);
  await world.wait(client.close());
  await world.wait(reading);
});
