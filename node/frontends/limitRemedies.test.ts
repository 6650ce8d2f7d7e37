/**
 * Reaches the limits that follow the nodes' memory, and applies the remedies that `doctor` names.
 */
import { expect, test } from '@jest/globals';
import { KIB, MIB } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { CAPACITY_INTERVAL_MS } from '../controller/capacityPoll.ts';
import { maxGroupsAt, maxPartitionsAt, maxTransactionalIdsAt } from '../state/limits.ts';
import { ConfiguredCluster } from '../testing/configuredCluster.ts';
import { KafkaTransactor } from '../testing/kafkaTransactor.ts';
import { SecuredNode } from '../testing/securedNode.ts';

const SMALL_HEAP_BYTES = 80 * KIB;

interface Limited {
  readonly freeCount: (node: SecuredNode) => number;
  readonly add: (node: SecuredNode, name: string) => Promise<unknown>;
  readonly remove: (node: SecuredNode, name: string) => Promise<unknown>;
}

const LIMITED: Record<string, Limited> = {
  partitions: {
    freeCount: ({ metadata }) => maxPartitionsAt(metadata) - metadata.topics.size,
    add: (node, name) =>
      node.binary().call(APIS.CreateTopic, { name, partitions: 1, ifNotExists: false }),
    remove: (node, name) => node.binary().call(APIS.DeleteTopic, { name }),
  },
  queues: {
    freeCount: ({ metadata }) => maxGroupsAt(metadata),
    add: (node, group) =>
      node.binary().call(APIS.Receive, {
        group,
        topic: 'orders',
        maxRecords: 1,
        maxWaitMs: 0,
        mayCreate: true,
      }),
    remove: (node, group) => node.binary().call(APIS.DeleteQueue, { group }),
  },
};

test.each(Object.entries(LIMITED))(
  'a deletion or more memory lifts the limit on %s',
  async (_, { freeCount, add, remove }) => {
    let heapBytes = SMALL_HEAP_BYTES;
    const node = await new SecuredNode('off', { heapBytesOf: () => heapBytes }).start();
    const expectFull = () =>
      expect(node.wait(add(node, 'more'))).rejects.toMatchObject({ code: 'LIMIT_REACHED' });
    await node.run(CAPACITY_INTERVAL_MS);
    for (let left = freeCount(node); left > 0; left -= 1) await node.wait(add(node, `n${left}`));
    await expectFull();
    await node.wait(remove(node, 'n1'));
    await node.wait(add(node, 'instead'));
    await expectFull();

    heapBytes *= 2;
    node.cluster.kill(node.cluster.machines[0]!);
    await node.cluster.startAll();
    await node.run(CAPACITY_INTERVAL_MS);
    await node.wait(add(node, 'more'));
  },
);

test('ending a transaction makes way for a new transactional id', async () => {
  const world = await new ConfiguredCluster(1, { heapBytesOf: () => SMALL_HEAP_BYTES }).start();
  const { name } = await world.create({});
  await world.run(CAPACITY_INTERVAL_MS);
  const length = maxTransactionalIdsAt(world.metadata);
  const open = Array.from({ length }, (_, at) => new KafkaTransactor(world, `open-${at}`, 2));
  for (const each of open)
    expect([await each.init(), await each.send(name, 'a=1')]).toEqual([0, 0]);
  expect(await new KafkaTransactor(world, 'new', 2).init()).not.toBe(0);
  await open[0]!.end('abort');
  await world.run(1000);
  expect(await new KafkaTransactor(world, 'new', 2).init()).toBe(0);
});

test.each([
  [MIB, 'closed'],
  [4 * MIB, 'answered'],
])('with maxNodeInFlightBytes %d, a Kafka request of 2 MiB is %s', async (limitBytes, outcome) => {
  const limits = { maxNodeInFlightBytes: limitBytes, maxConnectionInFlightBytes: MIB };
  const node = await new SecuredNode('off', { limits }).start();
  const partitionData = [{ index: 0, records: new Uint8Array(2 * MIB) }];
  const request = { acks: -1, timeoutMs: 1000, topicData: [{ name: 'orders', partitionData }] };
  const response = node.kafka().call(KAFKA_APIS.Produce, 9, request);
  expect(await node.wait(response.then(() => 'answered').catch(() => 'closed'))).toBe(outcome);
});
