/** Clients of a further listener, in every protocol that tells them where the nodes are. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { SILENT } from '../../base/system/log.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { EMPTY } from '../../protocol/client/codec.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { SimBinaryClient } from '../sim/simBinaryClient.ts';
import { SimClients, clientAddressOf } from '../sim/simClients.ts';
import { SimCluster } from '../sim/simCluster.ts';
import type { Machine } from '../sim/simCluster.ts';
import { SimKafkaClient } from '../sim/simKafkaClient.ts';
import { announceListeners } from '../start/ownListeners.ts';

const CONFIG = {
  metadataVoters: 3,
  maxSegmentEntries: 1000,
  maxSegmentBytes: 16 * 1024 * 1024,
  maxSegmentAgeMs: 3_600_000,
};
const { Metadata, DescribeCluster, FindCoordinator } = KAFKA_APIS;
const INSIDE = ['node-1:9091', 'node-2:9091', 'node-3:9091'];
/** Node 3 has no address outside. */
const OUTSIDE = ['outside-1:9094', 'outside-2:9094', 'node-3:9091'];

let cluster: SimCluster;
let clients: SimClients;

beforeAll(async () => {
  cluster = new SimCluster({ seed: 1, nodeCount: 3, config: CONFIG });
  clients = new SimClients(cluster);
  await cluster.startAll();
  const knowsAll = ({ parts }: Machine): boolean =>
    parts?.session.aliveNodeIds.size === 3 &&
    parts.metadata.state.featureLevel === FEATURE_LEVEL_MAX;
  await cluster.runUntil(() => cluster.machines.every(knowsAll), 10_000);
  for (const machine of cluster.machines) {
    clients.streams.listen(outsideOf(machine), machine.process!, (stream) =>
      clients.servers.get(machine)!.accept(stream, 'outside'),
    );
  }
  for (const machine of cluster.machines.slice(0, 2)) await announce(machine, 'outside');
  const { lastApplied } = cluster.machines[0]!.parts!.metadata.state;
  for (const { parts } of cluster.machines) await wait(parts!.metadata.applied(lastApplied, 5000));
});
afterEach(() => expect(cluster.bugs).toEqual([]));

function outsideOf({ nodeId }: Machine): string {
  return `outside-${nodeId}:9094`;
}

/** As a node does that has started with this listener; '' for none. */
async function announce(machine: Machine, listener: string): Promise<void> {
  const { nodeId, parts, clock } = machine;
  const names = listener === '' ? [] : [listener];
  const addresses = names.map((name) => ({ listener: name, address: outsideOf(machine) }));
  const world = { clock: clock!, logger: SILENT, metadata: parts!.metadata };
  await wait(announceListeners({ nodeId, names, addresses }, world));
}

async function wait<T>(promise: Promise<T>): Promise<T> {
  let isSettled = false;
  const settle = (): void => void (isSettled = true);
  promise.then(settle, settle);
  await cluster.runUntil(() => isSettled, 60_000);
  return await promise;
}

const LISTENERS = [
  ['the default listener', clientAddressOf, INSIDE],
  ['a further listener', outsideOf, OUTSIDE],
] as const;

test.each(LISTENERS)('binary clients of %s get its addresses', async (_name, addressOf, told) => {
  for (const machine of cluster.machines) {
    const client = new SimBinaryClient(clients.streams, addressOf(machine));
    const answers = [
      await wait(client.call(APIS.Metadata, {})),
      await wait(client.call(APIS.DescribeCluster, EMPTY)),
      await wait(client.call(APIS.DescribeNodes, EMPTY)),
    ];
    for (const { nodes } of answers)
      expect(nodes.map(({ clientAddress }) => clientAddress)).toEqual(told);
  }
});

test.each(LISTENERS)('Kafka clients of %s get its addresses', async (_name, addressOf, told) => {
  for (const machine of cluster.machines) {
    const client = new SimKafkaClient(clients.streams, addressOf(machine));
    const shown = ({ host, port }: { host: string; port: number }): string => `${host}:${port}`;
    const { brokers } = await wait(client.call(Metadata, 1, { topics: [] }));
    expect(brokers.map(shown)).toEqual(told);
    const described = await wait(client.call(DescribeCluster, 0, {}));
    expect(described.brokers.map(shown)).toEqual(told);
    const found = await wait(client.call(FindCoordinator, 1, { key: 'readers', keyType: 0 }));
    expect(shown(found)).toBe(told[found.nodeId - 1]);
  }
});

test('a restarted node keeps its assigned addresses, and drops removed listeners', async () => {
  const machine = cluster.machines[2]!;
  const { metadata } = machine.parts!;
  const stored = () => metadata.state.listenerAddresses.get(machine.nodeId);
  const { nodeId } = machine;
  const told = { listener: 'told', address: 'told:1' };
  const addresses = [told, { listener: 'former', address: 'former:1' }];
  await wait(metadata.propose({ type: 'SetListenerAddresses', nodeId, addresses }));
  const world = { clock: machine.clock!, logger: SILENT, metadata };
  const own = { listener: 'own', address: 'own:1' };
  const names = ['own', 'told', 'untold'];
  await wait(announceListeners({ nodeId, names, addresses: [own] }, world));
  expect(stored()).toEqual([own, told]);
  await announce(machine, '');
  expect(stored()).toBeUndefined();
});
