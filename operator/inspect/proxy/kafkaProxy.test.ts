/** The proxy in front of real nodes with TLS and required authentication. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { once } from 'node:events';
import net from 'node:net';
import { localCertificate } from '../../../cli/dev/certificate.ts';
import { startCluster } from '../../../cli/dev/index.ts';
import type { TestCluster } from '../../../cli/dev/index.ts';
import { Wire } from '../../../e2e/kafka/wire.ts';
import { KafkaProxy } from './kafkaProxy.ts';

const DEAD_NODE = 9;
const wire = new Wire({ user: 'ann', password: 'secret' });
const problems: string[] = [];
const proxies: KafkaProxy[] = [];
let cluster: TestCluster;
let clusterId = 'one';
let bootstrap: string;

function portOf(address: string): number {
  return Number(address.split(':')[1]);
}

function startProxy(port = 0, ca = cluster.tls === false ? '' : cluster.tls.ca): Promise<string> {
  const proxy = new KafkaProxy({
    clusterId,
    nodeIds: [DEAD_NODE, 1],
    trust: { ca, servername: 'localhost' },
    tunnelTo: (nodeId) => Promise.resolve(portOf(cluster.node(nodeId).address)),
    onProblem: (problem) => problems.push(problem),
  });
  proxies.push(proxy);
  return proxy.start(port);
}

beforeAll(async () => {
  cluster = await startCluster({
    tls: true,
    settings: { clientTls: 'optional' },
    topics: ['orders'],
    users: [{ name: 'ann', password: 'secret' }],
  });
  bootstrap = await startProxy();
});

afterAll(async () => {
  wire.close();
  for (const proxy of proxies) proxy.close();
  await cluster.stop();
});

test("every version of every response advertises the node's loopback port", async () => {
  const { brokers } = await wire.send(bootstrap, 'DescribeCluster', 1, {});
  const local = { host: '127.0.0.1', port: brokers[0]!.port };
  expect(brokers).toMatchObject([local]);
  expect(local.port).not.toBe(portOf(cluster.node(1).address));
  const address = `${local.host}:${local.port}`;
  for (let version = 0; version <= 12; version++) {
    const topics = [{ name: 'orders' }];
    expect(await wire.send(address, 'Metadata', version, { topics })).toMatchObject({
      brokers: [local],
      topics,
    });
  }
  for (let version = 0; version <= 6; version++) {
    const found = await wire.send(address, 'FindCoordinator', version, {
      key: 'g',
      coordinatorKeys: ['g'],
    });
    expect(found.coordinators[0] ?? found).toMatchObject(local);
  }
});

test('one authenticated client admits no other', async () => {
  await wire.send(bootstrap, 'Metadata', 9, {});
  await expect(new Wire().send(bootstrap, 'Metadata', 9, {})).rejects.toThrow('closed');
  const wrong = new Wire({ user: 'ann', password: 'wrong' });
  await expect(wrong.send(bootstrap, 'Metadata', 9, {})).rejects.toThrow('cannot authenticate');
});

test.each([true, false])(
  'no client notices a tunnel to a replaced pod (TLS: %s)',
  async (hasTls) => {
    const stale = net.createServer((socket) => socket.destroy());
    await once(stale.listen(0, '127.0.0.1'), 'listening');
    const stalePort = (stale.address() as net.AddressInfo).port;
    const proxy = new KafkaProxy({
      clusterId,
      nodeIds: [1],
      trust: hasTls && cluster.tls !== false ? { ...cluster.tls, servername: 'localhost' } : null,
      tunnelTo: (_, broken) =>
        Promise.resolve(broken === stalePort ? portOf(cluster.node(1).address) : stalePort),
      onProblem: (problem) => problems.push(problem),
    });
    proxies.push(proxy);
    try {
      expect((await wire.send(await proxy.start(0), 'Metadata', 9, {})).brokers).toHaveLength(1);
    } finally {
      stale.close();
    }
  },
);

test('a client with TLS gets advice', async () => {
  await expect(new Wire(null, { tls: {} }).send(bootstrap, 'Metadata', 9, {})).rejects.toThrow();
  expect(problems).toEqual([expect.stringContaining('SASL_PLAINTEXT')]);
});

test('it does not start with another CA, or on a port that is taken', async () => {
  await expect(startProxy(0, localCertificate().certificate)).rejects.toThrow(
    /node 1.*certificate/,
  );
  await expect(startProxy(portOf(bootstrap))).rejects.toThrow(/EADDRINUSE.*--port/);
});

test("a restarted proxy keeps a node's port, unless that is taken or the cluster is another", async () => {
  for (const proxy of proxies.splice(0)) proxy.close(); // they might have the same node port
  const address = await startProxy();
  const nodePortThenStop = async (through = address): Promise<number> => {
    const client = new Wire({ user: 'ann', password: 'secret' });
    const { brokers } = await client.send(through, 'Metadata', 9, {});
    client.close();
    proxies.pop()!.close();
    return brokers[0]!.port;
  };
  const port = await nodePortThenStop();
  await startProxy(portOf(address));
  expect(await nodePortThenStop(`127.0.0.1:${port}`)).toBe(port);
  clusterId = 'other';
  await startProxy(portOf(address));
  expect(await nodePortThenStop()).not.toBe(port);
  clusterId = 'one';

  await using other = net.createServer();
  await once(other.listen(port, '127.0.0.1'), 'listening');
  await startProxy(portOf(address));
  expect(await nodePortThenStop()).not.toBe(port);
});
