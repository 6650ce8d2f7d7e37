/** Each way in which a node drops a batch with `acks=0` is reported with its client. */
import { expect, test } from '@jest/globals';
import type { NodeStatus } from '../../../protocol/admin/types.ts';
import type { Cluster } from '../../../protocol/http/cluster.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { NODE_STATUS } from '../../../protocol/peer/admin.ts';
import { onCluster, onTopic } from '../../security/guard.ts';
import { HttpCluster } from '../../testing/httpCluster.ts';
import { fetchFrom, produceOf } from '../../testing/ordersRequests.ts';
import { SecuredNode } from '../../testing/securedNode.ts';

const { ApiVersions, Fetch, Metadata, Produce } = KAFKA_APIS;
const GOOD = { ...produceOf(100), acks: 0 };
const CORRUPT = { records: new Uint8Array(100) };

async function start(accessControl: 'on' | 'off' = 'off', user?: string) {
  const node = await new SecuredNode(accessControl).start();
  const client = node.kafka(user);
  client.clientId = 'syslog';
  const listDropped = async () => {
    await node.run(2000);
    return node.cluster.machines[0]?.parts?.droppedBatches.recent;
  };
  return { node, client, listDropped };
}

function reportOf(cause: string, fields: object = {}): object {
  const report = { topic: 'orders', clientId: 'syslog', batchCount: 1 };
  return expect.objectContaining({ ...report, cause: expect.stringContaining(cause), ...fields });
}

test('a stored batch, and one whose producer gets the error, are not reported', async () => {
  const { node, client, listDropped } = await start();
  client.send(Produce, 9, GOOD);
  const topicData = [{ name: 'orders', partitionData: [CORRUPT] }];
  const { responses } = await node.wait(client.call(Produce, 9, { acks: 1, topicData }));
  expect(responses[0]?.partitionResponses[0]?.errorCode).not.toBe(0);
  expect(await listDropped()).toEqual([]);
});

test('only the rejected batches of a request are reported', async () => {
  const { client, listDropped } = await start();
  const missing = { ...GOOD.topicData[0]!, name: 'typo' };
  client.send(Produce, 9, { ...GOOD, topicData: [...GOOD.topicData, missing] });
  expect(await listDropped()).toEqual([reportOf('typo', { topic: 'typo' })]);
});

test('a batch for an unknown topic id is reported by that id', async () => {
  const { client, listDropped } = await start();
  const topicId = 'ab'.repeat(16);
  const topicData = [{ topicId, partitionData: GOOD.topicData[0]!.partitionData }];
  client.send(Produce, 13, { acks: 0, topicData });
  expect(await listDropped()).toEqual([reportOf('unknown topic id', { topic: topicId })]);
  expect(client.isClosed).toBe(true);
});

test('a batch that an ACL denies is reported with its user', async () => {
  const { client, listDropped } = await start('on', 'ann');
  client.send(Produce, 9, GOOD);
  expect(await listDropped()).toEqual([reportOf('Write', { user: 'ann' })]);
});

test('batches that wait behind a request which closes the connection are reported', async () => {
  const { node, client, listDropped } = await start();
  const { topics } = await node.wait(client.call(Metadata, 12, { topics: [{ name: 'orders' }] }));
  const { topicId } = topics[0]!;
  const longPoll = client.call(Fetch, 11, fetchFrom(0));
  const unsupported = client.call(Fetch, 0, fetchFrom(0));
  for (const acks of [0, 1]) client.send(Produce, 9, { ...GOOD, acks });
  client.send(Produce, 13, { acks: 0, topicData: [{ ...GOOD.topicData[0]!, topicId }] });
  await node.wait(Promise.allSettled([longPoll, unsupported]));
  expect(await listDropped()).toEqual([reportOf('version 0', { batchCount: 2 })]);
});

test("a connection's first batch that crosses its close is reported", async () => {
  const { node, client, listDropped } = await start();
  await node.wait(client.call(ApiVersions, 3, {})); // the close waits for a handshake
  const drained = [...node.clients.servers.values()][0]!.drain(5000);
  client.send(Produce, 9, GOOD);
  await node.wait(drained);
  expect(await listDropped()).toEqual([reportOf('closing the connection')]);
});

test('long names are shortened', async () => {
  const { client, listDropped } = await start();
  client.clientId = 'c'.repeat(30_000);
  const topicData = [{ name: 't'.repeat(30_000), partitionData: [CORRUPT] }];
  client.send(Produce, 9, { acks: 0, topicData });
  const dropped = await listDropped();
  expect(dropped).toHaveLength(1);
  expect(JSON.stringify(dropped).length).toBeLessThan(2000);
});

test('the console names only the topics that its user may describe', async () => {
  const http = await new HttpCluster('on').start();
  const drop = { clientId: 'app', user: 'bob', address: '10.0.0.1:5000', cause: '', batchCount: 1 };
  const droppedBatches = ['logs', 'secret'].map((topic) => ({ topic, ...drop }));
  const status: Partial<NodeStatus> = { droppedBatches };
  http.cluster.machines[0]!.parts!.rpc.handle(NODE_STATUS, () => status as NodeStatus);
  http.allow('anonymous', [onCluster('Describe'), onTopic('Describe', 'logs')]);
  const { findings } = await http.ok<Cluster>('GET /cluster');
  expect(JSON.stringify(findings).match(/batch for topic \w+/g)).toEqual(['batch for topic logs']);
});
