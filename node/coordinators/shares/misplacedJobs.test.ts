/** A tombstone in the wrong partition costs no ordinary record of its batch without an error. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { partitionOf } from '../../../protocol/partitioner.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { jobsIn } from '../../sim/workloads/jobQueue.ts';
import { JobCluster } from '../../testing/jobCluster.ts';

const world = new JobCluster(11);
beforeAll(() => world.start());
afterAll(() => world.abortClients());

/** It belongs in partition 1, and the tests write to partition 0. */
const key = ['a', 'b', 'c', 'd'].find((each) => partitionOf(encodeUtf8(each), 2) === 1)!;
const MIXED = ['before', null, 'after'].map((value) => ({ key, value }));

async function scheduledTopic(topic: string) {
  const client = world.newClient();
  await world.wait(client.admin.createTopic({ name: topic, partitions: 2 }));
  await world.wait(client.queue({ topic, group: topic, mode: 'scheduled' }));
  await world.pass(200);
  const values = async () => (await world.fetch(topic)).flatMap(jobsIn).map(({ value }) => value);
  return { client, values };
}

test('with acks=0, the other records are stored, and the connection stays open', async () => {
  const name = 'unacknowledged';
  const { values } = await scheduledTopic(name);
  const kafka = world.connect(0);
  for (const batch of [MIXED, [{ key, value: null }], [{ key, value: 'later' }]]) {
    const topicData = [{ name, partitionData: [{ index: 0, records: keyedBatch(batch) }] }];
    kafka.send(KAFKA_APIS.Produce, 9, { acks: 0, timeoutMs: 5000, topicData });
    await world.pass(200);
  }
  expect(await values()).toEqual(['before', 'after', 'later']);
});

test("Kafka's protocol has one result for a batch, which names the tombstone", async () => {
  const { values } = await scheduledTopic('acknowledged');
  expect(await world.produce('acknowledged', keyedBatch(MIXED))).toMatchObject({
    errorCode: KAFKA_ERROR.INVALID_RECORD,
    recordErrors: [{ batchIndex: 1 }],
  });
  expect(await values()).toEqual([]);
});

test('the library sends the batch again without it', async () => {
  const { client, values } = await scheduledTopic('library');
  const producer = await world.wait(client.producer({ topic: 'library' }));
  const sent = MIXED.map((each) => producer.deliver({ ...each, partition: 0 }));
  const results = await world.wait(Promise.allSettled(sent));
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  expect(await values()).toEqual(['before', 'after']);
});
