/** Real nodes with TLS: on all ports, while certificates are exchanged, and node by node. */
import { afterEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import tls from 'node:tls';
import { testInFull } from '../../base/testing/testInFull.ts';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import type { CertificateFiles } from '../../base/testing/certificates.ts';
import { connect, connectText, isWalrusError } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { Cluster } from '../launcher/cluster.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { WITH_IO_THREADS, createNodes } from '../launcher/nodeProcess.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';

const TEST_MS_MAX = 240_000;
const WAIT_MS_MAX = 60_000;
const QUICKLY_MS = 3_000;
const TOPIC = 'orders';
const NODES_COUNT = 3;

const cleanups: (() => Promise<void> | void)[] = [];
const crashes: string[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  expect(crashes.splice(0)).toEqual([]);
}, TEST_MS_MAX);

const authority = makeCertificate({ name: 'authority' });

function newDirectory(): string {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-tls-'));
  cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** One certificate for all nodes, as the pods of a StatefulSet have it. */
function writeNodeCertificate(directory: string): CertificateFiles {
  const node = makeCertificate({ name: 'node', issuer: authority, hosts: ['127.0.0.1'] });
  return writeCertificate(path.join(directory, 'tls'), node, authority);
}

function settingsOf(files: CertificateFiles): string[] {
  return [
    ['--tls-cert-file', files.certFile, '--tls-key-file', files.keyFile],
    ['--tls-ca-file', files.caFile, WITH_IO_THREADS],
  ].flat();
}

async function startNodes(
  directory: string,
  settings: readonly string[],
  peerHost = '127.0.0.1',
): Promise<NodeProcess[]> {
  const nodes = await createNodes(directory, NODES_COUNT, {
    onUnexpectedEnd: (message) => crashes.push(message),
  });
  for (const [index, node] of nodes.entries()) {
    cleanups.push(() => node.kill());
    const join = nodes
      .filter((other) => other !== node)
      .map((other) => `${peerHost}:${other.ports.peer}`);
    node.start([...settings, ...(index === 0 ? [] : ['--join', join.join(',')])]);
  }
  return nodes;
}

/** Sends numbers until it is told to stop. @returns how many; all of them are acknowledged. */
async function send(client: Client, signal: AbortSignal): Promise<number> {
  const producer = await client.producer({ topic: TOPIC });
  let count = 0;
  while (!signal.aborted) {
    await Promise.all(Array.from({ length: 20 }, () => producer.deliver({ value: `${count++}` })));
  }
  await producer.close();
  return count;
}

async function countValues(client: Client): Promise<number> {
  const values = new Set<string>();
  const consumer = await client.consumer({ topic: TOPIC, until: 'latest' });
  for await (const { value } of consumer) values.add(String(value));
  return values.size;
}

/** The serial number of the certificate on a port. */
async function serialAt(port: number): Promise<string> {
  return await new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, ca: authority.certificate };
    const socket = tls.connect(options, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

test(
  'with TLS on all ports, clients write and read while certificates are exchanged',
  async () => {
    const directory = newDirectory();
    const files = writeNodeCertificate(directory);
    const ports = ['--client-tls', '--peer-tls', '--http-tls'].flatMap((each) => [
      each,
      'required',
    ]);
    const nodes = await startNodes(directory, [...settingsOf(files), ...ports]);
    const addresses = nodes.map((node) => node.clientAddress);
    const { caFile } = files;
    const client = await connect({ addresses, tls: { caFile } });
    cleanups.push(() => client.abort());
    await waitFor('all nodes are up', WAIT_MS_MAX, async () => {
      const found = await client.admin.describeCluster().catch((error: unknown) => {
        if (isWalrusError(error)) return null;
        throw error;
      });
      return found?.nodes.filter(({ isAlive }) => isAlive).length === NODES_COUNT;
    });
    await client.admin.createTopic({ name: TOPIC, replicationFactor: 3, ackQuorum: 2 });

    const [{ ports: own }] = nodes as [NodeProcess];
    const before = await serialAt(own.client);
    const load = new AbortController();
    const sending = send(client, load.signal);
    writeNodeCertificate(directory);
    for (const port of [own.client, own.peer, own.http]) {
      await waitFor(
        'the new one is used',
        WAIT_MS_MAX,
        async () => (await serialAt(port)) !== before,
      );
    }
    load.abort();
    const count = await sending;
    const late = await connect({ addresses, tls: { caFile } });
    cleanups.push(() => late.abort());
    expect(await countValues(late)).toBe(count);

    const text = connectText(addresses[0] ?? '', { tls: { caFile } });
    expect(await text.send({ type: 'PUT', topic: TOPIC, payload: 'x' })).toEqual({ type: 'OK' });
    text.close();
    await refusesPlainClients(addresses);
    await showsStatus(addresses, caFile);
  },
  TEST_MS_MAX,
);

async function refusesPlainClients(addresses: readonly string[]): Promise<void> {
  const why = 'This port requires TLS: turn TLS on in the client';
  const startMs = performance.now();
  const client = await connect({ addresses });
  const wanted = { code: 'TLS_FAILED', message: expect.stringContaining(why) };
  await expect(client.admin.metadata()).rejects.toMatchObject(wanted);
  client.abort();
  const text = connectText(addresses[0] ?? '');
  const reply = await text.send({ type: 'METRICS' });
  text.close();
  expect(reply).toEqual({ type: 'ERR', message: expect.stringContaining(why) });
  expect(performance.now() - startMs).toBeLessThan(QUICKLY_MS);
}

async function showsStatus(addresses: readonly string[], caFile: string): Promise<void> {
  const status = ['cluster', 'status', '--json'];
  const { code, out } = await walrus(addresses.join(','), [...status, '--tls-ca-file', caFile]);
  const { nodes } = JSON.parse(out) as { nodes: { space?: unknown }[] };
  // Their disks are known from the http port.
  expect([code, nodes.map(({ space }) => typeof space)]).toEqual([0, nodes.map(() => 'object')]);
}

// Six restarts take long, and the test above has TLS between nodes, too.
testInFull(
  'a running cluster gets TLS between its nodes by two rolling restarts under load',
  async () => {
    const directory = newDirectory();
    const files = settingsOf(writeNodeCertificate(directory));
    const settings = ['--shutdown-timeout', '5s'];
    const cluster = await Cluster.start({ nodesCount: 3, directory, settings });
    cleanups.push(() => cluster.end());
    await cluster.createTopic(TOPIC);
    const client = await connect({ addresses: cluster.addresses });
    cleanups.push(() => client.abort());
    const load = new AbortController();
    const sending = send(client, load.signal);
    for (const mode of ['optional', 'required']) {
      for (const node of cluster.nodes) {
        await node.stop();
        cluster.startNode(node, { extra: ['--peer-tls', mode, ...files] });
        await cluster.waitUntilReady();
        await waitFor('its copies are whole', WAIT_MS_MAX, async () => {
          return (await cluster.segments([TOPIC]))?.lackingCount === 0;
        });
      }
    }
    load.abort();
    const count = await sending;
    expect(await countValues(client)).toBe(count);
    expect(cluster.failures).toEqual([]);
  },
  TEST_MS_MAX,
);

test(
  'nodes whose certificates have the host only as the common name form a cluster',
  async () => {
    const directory = newDirectory();
    const own = makeCertificate({
      name: 'localhost',
      issuer: authority,
      hosts: ['spiffe://example.org/walrus'],
    });
    const files = writeCertificate(path.join(directory, 'tls'), own, authority);
    const settings = [
      ...settingsOf(files),
      '--peer-tls=required',
      '--peer-advertise-host=localhost',
    ];
    const nodes = await startNodes(directory, settings, 'localhost');
    for (const node of nodes) await waitFor('the node is ready', WAIT_MS_MAX, () => node.isReady());
    const client = await connect({ addresses: nodes.map((node) => node.clientAddress) });
    cleanups.push(() => client.abort());
    expect((await client.admin.describeCluster()).nodes).toHaveLength(NODES_COUNT);
  },
  TEST_MS_MAX,
);
