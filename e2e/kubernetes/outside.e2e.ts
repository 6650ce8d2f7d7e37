import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { once } from 'node:events';
import net from 'node:net';
import { systemWorld } from '../../client/io/system.ts';
import type { ClientWorld } from '../../client/world.ts';
import { pause } from '../../scripts/tools/wait.ts';
import { LoadClients } from '../load/clients.ts';
import { longestPauseMs, sampleOf, wallMs } from '../load/latency.ts';
import type { Sample } from '../load/latency.ts';
import { verifyTopic } from '../load/verifyTopic.ts';
import { TestedCluster } from './testedCluster.ts';

const OFF_MS = 25_000;
const LISTENER_PAUSE_MS_MAX = 3000;
/** Kubernetes sends new connections to a dead pod until it gives up its host, here after 8 s. */
const ONE_ADDRESS_PAUSE_MS_MAX = 20_000;
/** Kubernetes chooses the pod behind a port: of so many writers, some get the one that dies. */
const WRITERS_COUNT = 6;

let sea: TestedCluster;
/** Where the names within Kubernetes lead clients outside of it. */
const nowhere = net.createServer((socket) => socket.destroy());

beforeAll(async () => {
  await once(nowhere.listen(0, '127.0.0.1'), 'listening');
  sea = await TestedCluster.open('outside-e2e', 'sea');
  await sea.kube.setPodPriority(true);
  await sea.helmInstall();
  const external = [{ name: 'external', type: 'NodePort' }];
  await sea.apply({ listeners: { client: { serviceType: 'NodePort' }, external } });
  await sea.whole();
  await sea.becomes('ListenersReady', 'Told');
});

afterAll(async () => {
  nowhere.close();
  await sea.kube.setPodPriority(false);
  await sea.remove();
});

function outsideWorld(): ClientWorld {
  const system = systemWorld();
  const { port } = nowhere.address() as net.AddressInfo;
  const connect: ClientWorld['network']['connect'] = (address, handlers) =>
    system.network.connect(address.includes('.svc') ? `127.0.0.1:${port}` : address, handlers);
  return { ...system, lookUp: () => undefined, network: { connect } };
}

/** Clients that know one address: the port of a Service on a host. */
async function clientsOf(service: string, host: string): Promise<[LoadClients, Sample[]]> {
  const ip = 'jsonpath={.status.addresses[?(@.type=="InternalIP")].address}';
  const port = 'jsonpath={.spec.ports[0].nodePort}';
  const address = [
    await sea.kubectl(['get', 'node', host, '-o', ip]),
    await sea.kubectl(['get', 'service', service, '-o', port]),
  ].join(':');
  // With a topic for each, every node leads some.
  const topics = Array.from({ length: WRITERS_COUNT }, (_, index) => `${service}-${index}`);
  const writers = topics.map((topic, writer) => ({ writer, topic, kind: 'binary' }) as const);
  const samples: Sample[] = [];
  const plan = { addresses: [address], topics, writers };
  const clients = new LoadClients(outsideWorld(), plan, (writer, acknowledgement) =>
    samples.push(sampleOf(writer, acknowledgement)),
  );
  await clients.createTopics();
  clients.start();
  await clients.served();
  return [clients, samples];
}

/** Every acknowledged record is in its topic, and the consumers have come to the end. */
async function checkWhole(clients: LoadClients): Promise<void> {
  await clients.stopWriting();
  const { failures, readers } = await clients.stopReading();
  expect(failures).toEqual([]);
  const nodes = [{ name: 'sea-1', address: `${(await sea.pod(1)).status.podIP}:9091` }];
  for (const { topic, ...prefix } of readers) {
    const found = await verifyTopic({ topic, nodes, ledgers: clients.ledgers, prefixes: [prefix] });
    expect(found).toMatchObject({ problems: [], recordsCount: prefix.count });
  }
}

test('external clients fail over when their bootstrap node loses power', async () => {
  const { cut, other } = await sea.nodesOf('sea-1');
  const all = [await clientsOf('sea-external-1', cut), await clientsOf('sea', other)];
  try {
    const fromMs = wallMs();
    await sea.kube.powerOff(cut);
    await pause(OFF_MS);
    const during = { fromMs, toMs: wallMs() };
    await sea.kube.powerOn(cut);
    await sea.nodeBecomes(cut, 'True');
    await sea.whole();
    const [byListener, byOne] = all.map(([, samples]) => longestPauseMs(samples, during));
    process.stderr.write(`longest pause: ${byListener} ms by listener, ${byOne} by one address\n`);
    for (const [clients] of all) await checkWhole(clients);
    expect(byListener).toBeLessThan(LISTENER_PAUSE_MS_MAX);
    expect(byOne).toBeLessThan(ONE_ADDRESS_PAUSE_MS_MAX);
  } finally {
    for (const [clients] of all) clients.abort();
  }
});
