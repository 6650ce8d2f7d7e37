/**
 * The guarantees of docs/concepts.md on real processes. docs/internals/testing.md lists their
 * tests.
 */
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { connect, connectText } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { type NodeProcess, WITH_IO_THREADS } from '../launcher/nodeProcess.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { readBack } from '../load/readBack.ts';

const TEST_MS_MAX = 180_000;
const SEGMENT_RECORDS = 50;
/** Long enough for the nodes to open their connections for bulk data, and to use them. */
const BULK_LANE_MS = 4000;
const VALUES = Array.from({ length: 2 * SEGMENT_RECORDS }, (_, i) => `record ${i}`);
const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-guarantees-'));
let cluster: Cluster;
let client: Client;

beforeAll(async () => {
  const settings = ['--max-segment-entries', String(SEGMENT_RECORDS), WITH_IO_THREADS];
  cluster = await Cluster.start({
    nodesCount: 3,
    directory,
    settings,
  });
  client = await connect({ addresses: cluster.addresses });
}, TEST_MS_MAX);

beforeEach(untilWhole, TEST_MS_MAX);

afterAll(async () => {
  await cluster.end();
  client.abort();
  expect(cluster.failures).toEqual([]);
  fs.rmSync(directory, { recursive: true });
}, TEST_MS_MAX);

async function untilWhole(): Promise<void> {
  await cluster.waitUntilReady();
  for (const { nodeId, clientAddress } of cluster.nodes) {
    const args = ['cluster', 'can-restart', String(nodeId)];
    await waitFor(
      'all have caught up',
      WHOLE_MS_MAX,
      async () =>
        (await cluster.votersCount()) === 3 && (await walrus(clientAddress, args)).code === 0,
    );
  }
}

async function read(node: NodeProcess, topic: string, endOffset: number): Promise<string[]> {
  const values: string[] = [];
  await readBack({
    address: node.clientAddress,
    topic,
    endOffset,
    onRecord: (_, value) => values.push(Buffer.from(value!).toString()),
  });
  return values;
}

async function fill(topic: string): Promise<void> {
  await cluster.createTopic(topic);
  const producer = await client.producer({ topic });
  for (const value of VALUES) await producer.deliver({ value });
  await producer.close();
}

test(
  'a leader dies before it acknowledges a stored record: the retry is stored once, in order',
  async () => {
    await cluster.createTopic('retried');
    const producer = await client.producer({ topic: 'retried', acks: 'all' });
    await producer.deliver({ value: 'first' });
    const leader = (await cluster.leaderOf('retried'))!;
    const controller = await cluster.metadataLeader();
    const follower = cluster.nodes.find((node) => node !== leader && node !== controller)!;
    follower.freeze(); // delays the acknowledgement, but not the commit
    const retried = producer.deliver({ value: 'retried' });
    expect(await read(leader, 'retried', 2)).toEqual(['first', 'retried']);
    await leader.kill();
    follower.thaw();
    const last = producer.deliver({ value: 'last' });
    await waitFor(
      'another node leads',
      WHOLE_MS_MAX,
      async () => ![null, leader].includes(await cluster.leaderOf('retried')),
    );
    cluster.startNode(leader);
    expect(await Promise.all([retried, last])).toMatchObject([{ offset: 1 }, { offset: 2 }]);
    await untilWhole();
    for (const node of cluster.nodes)
      expect(await read(node, 'retried', 3)).toEqual(['first', 'retried', 'last']);
  },
  TEST_MS_MAX,
);

test(
  'two nodes are down: writes fail, sealed data is readable, and one returning node is enough',
  async () => {
    await fill('alone');
    await untilWhole();
    const [one, two, three] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess];
    const options = { topic: 'alone', deliveryTimeoutMs: 8000 };
    const fresh = await client.producer(options);
    const active = await client.producer(options);
    await active.deliver({ value: 'has a producer id' });
    await Promise.all([one.kill(), two.kill()]);
    const why = /quorum|majority|metadata leader/;
    await Promise.all(
      [fresh, active].map((producer) =>
        expect(producer.deliver({ value: 'unacknowledged' })).rejects.toThrow(
          /^(Nothing was stored|The outcome is unknown).*quorum/,
        ),
      ),
    );
    expect((await walrus(three.clientAddress, ['put', 'alone', 'rejected'])).err).toMatch(why);
    expect(await read(three, 'alone', SEGMENT_RECORDS)).toEqual(
      expect.arrayContaining(VALUES.slice(0, SEGMENT_RECORDS)),
    );
    cluster.startNode(one);
    await cluster.append('alone', 'continued');
    expect((await read(one, 'alone', VALUES.length)).slice(0, VALUES.length)).toEqual(VALUES);
    cluster.startNode(two);
  },
  TEST_MS_MAX,
);

test(
  'an emptied node is refused until mark-disk-lost, and then gets its replicas back',
  async () => {
    await fill('emptied');
    const [one, two, three] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess];
    const { diskId } = (await client.admin.describeCluster()).nodes.find(
      ({ nodeId }) => nodeId === 3,
    )!;
    await three.kill();
    fs.rmSync(three.dataDir, { recursive: true });
    cluster.startNode(three, { mayEnd: true });
    await three.ended();
    expect(three.readLog()).toContain('DISK_REFUSED');
    const args = ['cluster', 'mark-disk-lost', diskId, '--yes'];
    await waitFor(
      'the disk is lost',
      WHOLE_MS_MAX,
      async () => (await walrus(one.clientAddress, args)).code === 0,
    );
    cluster.startNode(three);
    await waitFor(
      'the replicas are back',
      WHOLE_MS_MAX,
      async () => (await cluster.segments(['emptied']))?.lackingCount === 0,
    );
    await untilWhole();
    await Promise.all([one.kill(), two.kill()]);
    expect(await read(three, 'emptied', VALUES.length)).toEqual(VALUES);
    for (const node of [one, two]) cluster.startNode(node);
  },
  TEST_MS_MAX,
);

test(
  'writes of mixed sizes through every node are stored as they were sent',
  async () => {
    await cluster.createTopic('mixed');
    const values: string[] = [];
    // The large ones keep the nodes' messages in I/O threads, whose reports a verdict overtakes.
    const endMs = performance.now() + BULK_LANE_MS;
    const clients = cluster.addresses.map((each) => connectText(each));
    while (performance.now() < endMs || values.length < 300) {
      const index = values.length;
      values.push(`${index} `.padEnd(index % 4 === 0 ? 40_000 : 2000, String(index % 10)));
      const request = { type: 'PUT', topic: 'mixed', payload: values[index]! } as const;
      expect(await clients[index % clients.length]!.send(request)).toMatchObject({ type: 'OK' });
    }
    for (const each of clients) each.close();
    const stored = await read(cluster.nodes[0]!, 'mixed', values.length);
    expect([stored.join() === values.join(), cluster.failures]).toEqual([true, []]);
  },
  TEST_MS_MAX,
);
