import { beforeAll, expect, jest, test } from '@jest/globals';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { SecuredNode } from '../testing/securedNode.ts';
import { NO_TRAFFIC, sumOfTraffic } from '../metrics/trafficMeter.ts';

let node: SecuredNode;
beforeAll(async () => {
  node = await new SecuredNode('on', { nodeCount: 3, config: { metadataVoters: 3 } }).start();
});

/** Asks the first node. */
async function describeAs(certificateName: string) {
  await node.run(2000);
  const { shared } = node.clients.servers.get(node.cluster.machines[0]!)!;
  const peer = { remoteAddress: 'client:1', security: { certificateName } };
  const own = { listener: null, resumed: jest.fn(), slowed: jest.fn() };
  return await node.wait(shared.services.traffic.describe(shared.principalOf(peer, own)));
}

async function countsOf(name: string) {
  const { nodes } = await describeAs('root');
  return sumOfTraffic(nodes.flatMap(({ topics }) => topics.filter(({ topic }) => topic === name)));
}

async function withTopic(name: string) {
  const client = node.library({}, 'root');
  await node.wait(client.admin.createTopic({ name }));
  const producer = await node.wait(client.producer({ topic: name }));
  await node.wait(producer.deliver({ value: 'one' }));
  return client;
}

function produceWithKafka(user: string, name: string, valueBytes = 10) {
  const builder = new RecordBatchBuilder({ maxBytes: valueBytes + 1000 });
  builder.appendValue(new Uint8Array(valueBytes), 1);
  const topicData = [{ name, partitionData: [{ records: builder.finish() }] }];
  const request = { acks: -1, timeoutMs: 5000, topicData };
  return node.wait(node.kafka(user).call(KAFKA_APIS.Produce, 9, request));
}

function fetchWithKafka(user: string, topic: string, fetchOffset = 0) {
  const topics = [{ topic, partitions: [{ fetchOffset, partitionMaxBytes: 10_000 }] }];
  return node.wait(node.kafka(user).call(KAFKA_APIS.Fetch, 11, { topics }));
}

test('each record of every protocol is counted once, and open segments have a size', async () => {
  const client = await withTopic('mixed');
  await produceWithKafka('root', 'mixed');
  await node.wait(node.text('root').ask('PUT mixed three'));
  await node.run(1000);
  const { responses } = await fetchWithKafka('root', 'mixed');
  const sizeBytes = responses[0]!.partitions[0]!.records!.length;
  await node.wait(node.text('root').ask('GET mixed'));
  const consumer = await node.wait(client.consumer({ topic: 'mixed', from: 'earliest' }));
  await node.wait(consumer[Symbol.asyncIterator]().next());
  const stored = await node.wait(client.admin.topicSize('mixed'));
  client.abort();
  expect(await countsOf('mixed')).toEqual({
    ...NO_TRAFFIC,
    recordsIn: 3,
    bytesIn: sizeBytes,
    recordsOut: 7,
    bytesOut: 2 * sizeBytes + 'one'.length,
  });
  const { sizes, nodes } = await describeAs('root');
  expect(sizes.find(({ topic }) => topic === 'mixed')?.sizeBytes).toBe(stored.sizeBytes);
  expect(Math.max(...nodes[2]!.produceLatency)).toBeGreaterThan(0);
  expect(Math.max(...nodes[2]!.fetchLatency)).toBeGreaterThan(0);
});

test('denials and rejections count as errors', async () => {
  const client = await withTopic('strict');
  await node.wait(client.admin.alterTopic('strict', { configs: { maxRecordBytes: 1024 } }));
  await node.run(500);
  await produceWithKafka('bob', 'strict');
  await produceWithKafka('root', 'strict', 5000);
  await node.wait(node.text('root').ask(`PUT strict ${'x'.repeat(5000)}`));
  await fetchWithKafka('bob', 'strict');
  await fetchWithKafka('root', 'strict', 99);
  expect(await countsOf('strict')).toMatchObject({ produceErrors: 3, fetchErrors: 2 });
});

test('a principal learns nothing about topics that it may not describe', async () => {
  await withTopic('open');
  await withTopic('secret');
  node.allow('ann', [{ operation: 'Describe', resource: 'topic', name: 'open' }]);
  const { nodes, sizes } = await describeAs('ann');
  expect(sizes).toMatchObject([{ topic: 'open' }]);
  expect(nodes.flatMap(({ topics }) => topics)).toMatchObject([{ topic: 'open' }]);
  expect(sumOfTraffic(nodes.map(({ totals }) => totals)).recordsIn).toBe(1);
  expect(nodes.flatMap(({ produceLatency }) => produceLatency)).toEqual([]);
});

test('a dead node is left out, and returns with another boot', async () => {
  const before = await describeAs('root');
  const machine = node.cluster.machines[1]!;
  node.cluster.kill(machine);
  const during = await describeAs('root');
  expect(during.nodes.map(({ nodeId }) => nodeId)).toEqual([1, 3]);
  expect(during.sizes).toEqual(before.sizes);
  node.cluster.start(machine);
  await node.cluster.runUntil(() => machine.isServing, 20_000);
  const { nodes } = await describeAs('root');
  expect(nodes.map(({ boot }, at) => boot === before.nodes[at]?.boot)).toEqual([true, false, true]);
});
