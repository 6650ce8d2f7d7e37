/** What becomes of a Produce request that crosses the close of its connection. */
import { expect, jest, test } from '@jest/globals';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { BATCH_FIELD } from '../../../protocol/recordBatch.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { LATE_READ_MS_MAX } from './lateRequests.ts';

const KAFKAJS = { acks: -1, version: 7, epoch: 0 };

function createBatch(producerEpoch: number): Uint8Array {
  const batch = Buffer.from(keyedBatch([{ key: 'k', value: 'v' }]));
  batch.writeInt16BE(producerEpoch, BATCH_FIELD.PRODUCER_EPOCH);
  batch.writeUInt32BE(crc32c(batch.subarray(BATCH_FIELD.ATTRIBUTES)), BATCH_FIELD.CRC);
  return batch;
}

/** A producer that has stored one record through the first node. */
async function start(first: typeof KAFKAJS) {
  const world = new ConfiguredCluster(3);
  await world.start();
  const { name } = await world.create({});
  const client = world.connect(0);
  const send = ({ acks, version, epoch }: typeof KAFKAJS): void => {
    const topicData = [{ name, partitionData: [{ records: createBatch(epoch) }] }];
    const request = { acks, timeoutMs: 5000, topicData };
    if (acks === 0) client.send(KAFKA_APIS.Produce, version, request);
    else client.call(KAFKA_APIS.Produce, version, request).catch(() => undefined);
  };
  send(first);
  await world.run(2000);
  const server = world.clients.servers.get(world.cluster.machines[0]!)!;
  const countStored = async () => (await world.fetch(name, { node: 1 })).length;
  return { world, name, client, send, server, countStored };
}

test.each([
  ['kafkajs, whose retry can leave it out,', 2, KAFKAJS],
  ['acks=0', 2, { acks: 0, version: 9, epoch: -1 }],
  ['librdkafka or sarama, which retry it,', 1, { ...KAFKAJS, epoch: -1 }],
  ['@platformatic/kafka, which does too,', 1, { ...KAFKAJS, version: 11 }],
])('a late request of %s leaves %d records', async (_, count, producer) => {
  const { world, client, send, server, countStored } = await start(producer);
  const drained = server.drain(10_000);
  send(producer);
  await world.wait(drained);
  expect(await countStored()).toBe(count);
  expect(client.isClosed).toBe(true);
});

test('a connection with acks=0 does not get its other late requests stored', async () => {
  const { world, send, server, countStored } = await start({ acks: 0, version: 9, epoch: -1 });
  const drained = server.drain(10_000);
  for (const acks of [1, 0]) send({ acks, version: 9, epoch: -1 });
  await world.wait(drained);
  expect(await countStored()).toBe(2);
});

test('a stop waits for a client that has not seen the close, but not for long', async () => {
  const { world, client, send, server, countStored } = await start(KAFKAJS);
  jest.spyOn(client.stream, 'end').mockReturnValue();
  const onDrained = jest.fn();
  void server.drain(10_000).then(onDrained);
  await world.run(LATE_READ_MS_MAX - 500);
  send(KAFKAJS);
  expect(onDrained).not.toHaveBeenCalled();
  await world.run(1000);
  expect(onDrained).toHaveBeenCalled();
  expect(await countStored()).toBe(2);
});

test('the close keeps its distance from the last acknowledgement', async () => {
  const { world, name, client, server } = await start({ ...KAFKAJS, epoch: -1 });
  const topicData = [{ name, partitionData: [{ records: createBatch(-1) }] }];
  await world.wait(client.call(KAFKA_APIS.Produce, 9, { acks: 1, timeoutMs: 5000, topicData }));
  const drained = server.drain(10_000);
  await world.run(100);
  expect(client.isClosed).toBe(false);
  await world.wait(drained);
  await world.run(100);
  expect(client.isClosed).toBe(true);
});
