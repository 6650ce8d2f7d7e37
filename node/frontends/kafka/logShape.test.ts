/** What Kafka's consumers get where the log has no records. */
import { beforeAll, expect, test } from '@jest/globals';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import {
  isControl,
  nextOffsetOf,
  recordsCountOf,
  splitBatches,
  walkBatches,
} from '../../../protocol/recordBatch.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { KafkaTransactor } from '../../testing/kafkaTransactor.ts';

const world = new ConfiguredCluster(3);
beforeAll(async () => {
  await world.start();
});

/** @returns the kind and the end of each batch. */
async function fetch(topic: string, fetchOffset: number, version: number): Promise<string[]> {
  const topics = [{ topic, partitions: [{ fetchOffset, partitionMaxBytes: 1 }] }];
  const request = { maxWaitMs: 2000, minBytes: 1, isolationLevel: 1, topics };
  const { responses } = await world.connect(0).call(KAFKA_APIS.Fetch, version, request);
  const records = responses[0]!.partitions[0]!.records!;
  expect(walkBatches(records, () => undefined)).toBeNull();
  return splitBatches(records).map((batch) => {
    const kind = isControl(batch) ? 'marker' : 'records';
    return `${recordsCountOf(batch) === 0 ? 'empty' : kind} ${nextOffsetOf(batch)}`;
  });
}

test('a gap at the end of the log takes each client to the end, or lets it wait', async () => {
  const { name } = await world.create({ 'cleanup.policy': 'compact', 'segment.entries': '2' });
  const producer = new KafkaTransactor(world, 'quiet', 2);
  await producer.init();
  await producer.send(name, 'a=1');
  await producer.end('commit');
  await world.run(10_000);
  const all = Promise.all([4, 10, 11].map((version) => fetch(name, 1, version)));
  expect(await world.wait(all)).toEqual([['empty 2'], [], ['marker 2']]);
  const waiting = fetch(name, 1, 10);
  await world.run(1000);
  await world.produce(name, keyedBatch([{ key: 'b', value: '1' }]));
  expect(await world.wait(waiting)).toEqual(['records 3']);
});

test('a fetch that ends within a long aborted transaction returns a record that advances the consumer', async () => {
  const { name } = await world.create({});
  const producer = new KafkaTransactor(world, 'import', 2);
  await producer.init();
  for (let i = 0; i < 70; i += 1) await producer.send(name, 'a=1');
  await producer.end('abort');
  await world.run(500);
  for (const version of [10, 11])
    expect(await world.wait(fetch(name, 0, version))).toEqual(['marker 65']);
});
