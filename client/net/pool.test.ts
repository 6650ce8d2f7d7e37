/** Connections to a scripted cluster: handshake, versions, back-off, other nodes. */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { THROTTLED_MS_MAX } from './connection.ts';
import { FakeCluster } from '../testing/fakeCluster.ts';
import { bytesOf } from '../testing/records.ts';
import type { ClientWorld } from '../world.ts';

describe('the reported error', () => {
  test("is a node's error, not that another node is down", async () => {
    const cluster = new FakeCluster(3);
    cluster.addTopic('t');
    for (const index of [1, 2]) cluster.crash(index);
    cluster.onRequest = ({ call }) =>
      call.name === 'ListOffsets' ? new WalrusError('NOT_LEADER', 'Scripted') : undefined;
    const asking = cluster.client().admin.offsetAt('t', 0, { type: 'latest' });
    await expect(cluster.until(asking)).rejects.toMatchObject({ message: 'Scripted' });
  });

  test("is a node's error, not the timeout of a later request", async () => {
    const cluster = new FakeCluster(1);
    cluster.addTopic('t');
    let isFirst = true;
    cluster.onRequest = ({ call }) => {
      if (call.name !== 'ListOffsets') return undefined;
      const fate = isFirst ? new WalrusError('NOT_LEADER', 'Scripted') : 'Silence';
      isFirst = false;
      return fate;
    };
    const asking = cluster.client().admin.offsetAt('t', 0, { type: 'latest' });
    await expect(cluster.until(asking)).rejects.toMatchObject({ message: 'Scripted' });
  });

  test('names all nodes when none answers', async () => {
    const cluster = new FakeCluster(2);
    for (const index of [0, 1]) cluster.crash(index);
    await expect(cluster.until(cluster.client().admin.listTopics())).rejects.toMatchObject({
      code: 'CONNECTION_FAILED',
      message: expect.stringContaining('None of the nodes responds (node1:9091, node2:9091)'),
    });
  });
});

test('a throttling node gets more time to respond, up to a limit', async () => {
  const cluster = new FakeCluster(1);
  cluster.onRequest = ({ call }) => (call.name === 'Metadata' ? 'Slowed' : undefined);
  const listing = cluster.client().admin.listTopics();
  const outcome = cluster.until(listing, 2 * THROTTLED_MS_MAX);
  await expect(outcome).rejects.toMatchObject({ code: 'TIMED_OUT' });
  expect(Math.round(cluster.scheduler.nowMs / 1000)).toBe(THROTTLED_MS_MAX / 1000);
  expect(cluster.count('Metadata')).toBe(1);
});

describe('the handshake', () => {
  test('comes first, and queued requests follow in order', async () => {
    const cluster = new FakeCluster(1);
    const client = cluster.client({ clientName: 'tests' });
    await cluster.until(
      Promise.all([client.admin.listTopics(), client.admin.createTopic({ name: 't' })]),
    );
    expect(cluster.seen.map(({ call }) => call.name)).toEqual([
      'Handshake',
      'Metadata',
      'CreateTopic',
    ]);
    expect(cluster.seen[0]?.call.request).toMatchObject({ clientName: 'tests' });
    expect(cluster.node(0).connectionsCount).toBe(1);
  });

  test('a request that the node does not support fails at once', async () => {
    const cluster = new FakeCluster(1);
    const node = cluster.node(0);
    node.apis = node.apis.map((api) =>
      api.apiKey === APIS.Metadata.apiKey ? { ...api, minVersion: 7, maxVersion: 8 } : api,
    );
    const listing = cluster.client().admin.listTopics();
    await expect(cluster.until(listing, 100)).rejects.toMatchObject({
      code: 'UNSUPPORTED_VERSION',
      message: `Cannot send Metadata in version 0 to ${node.address}: the node speaks 7 to 8`,
    });
  });

  test('a node before 0.10.0 gets no request, and the error names its version', async () => {
    const cluster = new FakeCluster(1);
    const node = cluster.node(0);
    node.softwareVersion = '0.9.0';
    await expect(cluster.until(cluster.client().admin.listTopics(), 100)).rejects.toMatchObject({
      code: 'UNSUPPORTED_VERSION',
      message: expect.stringContaining('runs Walrus 0.9.0, and this client needs 0.10.0 or later'),
    });
    expect(cluster.count('Metadata')).toBe(0);
    node.softwareVersion = '0.10.0';
    expect(await cluster.until(cluster.client().admin.listTopics(), 100)).toEqual([]);
  });

  test('a server that is not Walrus is distinguished from a node that is down', async () => {
    const cluster = new FakeCluster(1);
    Object.assign(cluster.node(0), { id: 0 }); // no node has it: the answer cannot be read
    await expect(cluster.until(cluster.client().admin.listTopics(), 100)).rejects.toMatchObject({
      code: 'MALFORMED',
    });
  });

  test('a rejected handshake fails the queued requests', async () => {
    const cluster = new FakeCluster(1);
    cluster.onRequest = () => new WalrusError('UNSUPPORTED_VERSION', 'Too old');
    await expect(cluster.until(cluster.client().admin.listTopics(), 100)).rejects.toMatchObject({
      code: 'UNSUPPORTED_VERSION',
    });
  });
});

describe('a node of another cluster', () => {
  const OTHER_ID = 'd'.repeat(32);

  /** The client is given the first node, and learns that the second one leads. */
  async function setUp() {
    const cluster = new FakeCluster(2);
    const serve = cluster.serve.bind(cluster);
    cluster.serve = (node, call) =>
      call.name === 'Authenticate'
        ? { message: bytesOf('3600000'), isDone: true }
        : serve(node, call);
    cluster.addTopic('t');
    cluster.setLeader('t', 0, 1);
    const addresses = [cluster.node(0).address];
    const client = cluster.client({ addresses, token: 'secret', allowPlaintextCredentials: true });
    const producer = await cluster.until(client.producer({ topic: 't' }));
    expect(cluster.count('Authenticate')).toBe(1);
    return { cluster, deliver: () => cluster.until(producer.deliver({ value: bytesOf('0') })) };
  }

  test('counts as unreachable at an address from the metadata, and gets no token', async () => {
    const { cluster, deliver } = await setUp();
    cluster.node(1).clusterId = OTHER_ID;
    cluster.scheduler.schedule(3000, () => cluster.setLeader('t', 0, 0));
    await deliver();
    expect(cluster.log('t').values()).toEqual(['0']);
    const there = cluster.seen.filter(({ node }) => node === cluster.node(1));
    expect(new Set(there.map(({ call }) => call.name))).toEqual(new Set(['Handshake']));
  });

  test('fails requests once the given address leads there too', async () => {
    const { cluster, deliver } = await setUp();
    await deliver();
    for (const index of [0, 1]) {
      cluster.crash(index);
      Object.assign(cluster.node(index), { clusterId: OTHER_ID, isUp: true });
    }
    await expect(deliver()).rejects.toMatchObject({ code: 'WRONG_CLUSTER' });
    expect(cluster.log('t').values()).toEqual(['0']);
  });
});

describe('a cluster that never answered', () => {
  test('is retried for firstContactMs, and after first contact for the request timeout', async () => {
    const cluster = new FakeCluster(1);
    cluster.crash(0);
    const client = cluster.client({ firstContactMs: 500 });
    await expect(cluster.until(client.admin.listTopics(), 600)).rejects.toMatchObject({
      code: 'CONNECTION_FAILED',
    });
    cluster.node(0).isUp = true;
    await cluster.until(client.admin.listTopics(), 1000);
    cluster.crash(0);
    const listing = client.admin.listTopics();
    await cluster.run(2000);
    cluster.node(0).isUp = true;
    await cluster.until(listing, 5000);
  });
});

describe('several addresses', () => {
  test('nodes that are down are skipped', async () => {
    for (let seed = 0; seed < 10; seed += 1) {
      const cluster = new FakeCluster(3, seed);
      cluster.crash(0);
      cluster.crash(2);
      await cluster.until(cluster.client().admin.listTopics(), 1000);
      expect(cluster.seen.every(({ node }) => node.id === 2)).toBe(true);
    }
  });

  test('clients begin at different nodes', async () => {
    const first = new Set<string>();
    for (let seed = 0; seed < 20; seed += 1) {
      const cluster = new FakeCluster(3, seed);
      await cluster.until(cluster.client().admin.listTopics());
      first.add(cluster.seen[0]?.node.address ?? '');
    }
    expect(first.size).toBe(3);
  });

  test('with all of them down, retries back off and the request fails in time', async () => {
    const cluster = new FakeCluster(3);
    for (const index of [0, 1, 2]) cluster.crash(index);
    let connects = 0;
    const { connect } = cluster.world.network;
    const world = {
      ...cluster.world,
      network: {
        connect: (...args: Parameters<typeof connect>) => {
          connects += 1;
          return connect(...args);
        },
      },
    };
    Object.assign(cluster, { world });
    const listing = cluster.client({ requestTimeoutMs: 10_000 }).admin.listTopics();
    await expect(cluster.until(listing, 10_100)).rejects.toMatchObject({
      code: 'CONNECTION_FAILED',
    });
    expect(connects).toBeGreaterThan(8);
    expect(connects).toBeLessThan(30);
  });

  test('a hung node does not use up the whole timeout', async () => {
    const cluster = new FakeCluster(3);
    const client = cluster.client({ requestTimeoutMs: 10_000 });
    await cluster.until(client.admin.listTopics());
    const hanging = cluster.seen.at(-1)?.node;
    cluster.onRequest = ({ node }) => (node === hanging ? 'Silence' : undefined);
    await cluster.until(client.admin.listTopics(), 9000);
  });

  test('a hung connection to the only address does not use up the whole timeout', async () => {
    const cluster = new FakeCluster(1);
    const client = cluster.client({ requestTimeoutMs: 10_000 });
    await cluster.until(client.admin.listTopics());
    const answers = ['Silence' as const];
    cluster.onRequest = () => answers.shift();
    await cluster.until(client.admin.listTopics(), 9000);
  });

  test('another node is asked for metadata meanwhile, and first from then on', async () => {
    const cluster = new FakeCluster(3);
    const client = cluster.client();
    await cluster.until(client.admin.listTopics());
    const hanging = cluster.seen.at(-1)?.node;
    cluster.onRequest = ({ node }) => (node === hanging ? 'Silence' : undefined);
    await cluster.until(client.admin.listTopics(), 600);
    await cluster.until(client.admin.listTopics(), 100);
  });

  test('a Service that leads to the node that hangs does not count as another node', async () => {
    const cluster = new FakeCluster(3);
    cluster.addTopic('t');
    const leader = cluster.node(0);
    const { connect } = cluster.world.network;
    const lookedUp: string[] = [];
    const world: ClientWorld = {
      ...cluster.world,
      lookUp: (address) => void lookedUp.push(address),
      network: { connect: (to, on) => connect(to === 'sea:9091' ? leader.address : to, on) },
    };
    Object.assign(cluster, { world });
    const client = cluster.client({ addresses: ['sea:9091'] });
    const producer = await cluster.until(client.producer({ topic: 't' }));
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    expect(lookedUp).toEqual([]);
    await cluster.run(1000);
    await cluster.until(producer.deliver({ value: bytesOf('1') }));
    await cluster.run(10);
    expect(lookedUp).toEqual(['sea:9091', 'node1:9091', 'node2:9091', 'node3:9091']);
    cluster.onRequest = ({ node }) => (node === leader ? 'Silence' : undefined);
    cluster.setLeader('t', 0, 1);
    await cluster.until(producer.deliver({ value: bytesOf('2') }), 2500);
  });

  test('a node that comes back is used again', async () => {
    const cluster = new FakeCluster(1);
    const client = cluster.client();
    await cluster.until(client.admin.listTopics());
    cluster.crash(0);
    const listing = client.admin.listTopics();
    await cluster.run(1500);
    cluster.node(0).isUp = true;
    await cluster.until(listing, 2000);
  });
});

describe('a lost response', () => {
  test('creating a topic succeeds if the lost attempt created it', async () => {
    const cluster = new FakeCluster(1);
    let isFirst = true;
    cluster.onRequest = ({ call }) => {
      if (call.name !== 'CreateTopic' || !isFirst) return undefined;
      isFirst = false;
      return 'CloseAfter';
    };
    await cluster.until(cluster.client().admin.createTopic({ name: 't' }));
    expect(cluster.count('CreateTopic')).toBe(2);
  });

  test('creating a topic still fails if it existed before', async () => {
    const cluster = new FakeCluster(1);
    cluster.addTopic('t');
    const creating = cluster.client().admin.createTopic({ name: 't' });
    await expect(cluster.until(creating)).rejects.toMatchObject({ code: 'TOPIC_EXISTS' });
  });
});

test('a closed client fails pending requests, and rejects new ones', async () => {
  const cluster = new FakeCluster(1);
  cluster.addTopic('t');
  const client = cluster.client();
  const producer = await cluster.until(client.producer({ topic: 't' }));
  cluster.onRequest = () => 'Silence';
  const sending = producer.deliver({ value: bytesOf('0') });
  client.abort();
  await expect(cluster.until(sending, 10)).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  expect(() => producer.sendValue(bytesOf('1'))).toThrow(/closed/);
});
