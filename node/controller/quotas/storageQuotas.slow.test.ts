/** Storage quotas on a simulated cluster, as clients see them. */
import { beforeEach, expect, test } from '@jest/globals';
import { assertDefined } from '../../../base/assert.ts';
import { KIB, MIB } from '../../../base/units.ts';
import type { Client } from '../../../client/client.ts';
import type { Facts } from '../../../doctor/facts.ts';
import { storageQuotasFull } from '../../../doctor/findings/storageQuotas.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { keyedBatch, recordsIn } from '../../compaction/testing/keyedBatches.ts';
import { blockedQueuesOf } from '../../coordinators/shares/blockedQueues.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

const VALUE = 'x'.repeat(128 * KIB);
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];
const SMALL = keyedBatch([{ key: 'k', value: 'v' }]);

let world: ConfiguredCluster;
let client: Client;

beforeEach(async () => {
  const config = { metadataVoters: 3, maxSegmentBytes: 16 * MIB, maxSegmentEntries: 1000 };
  world = await new ConfiguredCluster(3, { config }).start();
  client = world.library({});
});

/** Creates a topic whose replicas take more than 2 MiB together. */
async function createFilled(name: string, configs = {}): Promise<void> {
  await world.create(configs, { name });
  for (const key of KEYS) expect(await produce(name, keyedBatch([{ key, value: VALUE }]))).toBe(0);
}

async function produce(name: string, batch = SMALL): Promise<number> {
  return (await world.produce(name, batch)).errorCode;
}

async function setQuota(prefix: string, limitBytes: number | null): Promise<void> {
  await world.wait(client.admin.setStorageQuota(prefix, limitBytes));
  await world.run(1500);
}

test('the error names the quota, in every protocol, and reads continue', async () => {
  await createFilled('shop.events');
  await setQuota('shop.', MIB);
  const message = 'the topics that begin with "shop." have reached their storage quota of 1MiB';
  expect(await world.produce('shop.events', SMALL)).toMatchObject({
    errorCode: K.POLICY_VIOLATION,
    errorMessage: expect.stringContaining(message),
  });
  const producer = await world.wait(client.producer({ topic: 'shop.events' }));
  await expect(world.wait(producer.deliver({ value: 'v' }))).rejects.toMatchObject({
    code: 'STORAGE_QUOTA_EXCEEDED',
    details: { prefix: 'shop.', limitBytes: MIB },
  });
  expect(await world.wait(world.text().ask('PUT shop.events v'))).toContain(message);
  expect(await world.fetch('shop.events')).toHaveLength(KEYS.length);

  await setQuota('shop.', null);
  expect(await world.wait(producer.deliver({ value: 'v' }))).toMatchObject({ offset: KEYS.length });
});

test('usage counts every replica, and doctor reports it from 80%', async () => {
  await createFilled('shop.events');
  await world.wait(client.admin.setStorageQuota('shop.', 100 * MIB));
  const [quota] = await world.wait(client.admin.listStorageQuotas());
  const { usedBytes } = assertDefined(quota, 'It is listed at once');
  expect(usedBytes / (3 * KEYS.length * VALUE.length)).toBeGreaterThan(1);
  expect(usedBytes / (3 * KEYS.length * VALUE.length)).toBeLessThan(1.5);
  const severitiesAt = async (limitBytes: number): Promise<string[]> => {
    await world.wait(client.admin.setStorageQuota('shop.', Math.round(limitBytes)));
    const storageQuotas = await world.wait(client.admin.listStorageQuotas());
    return storageQuotasFull({ storageQuotas } as Facts).map(({ severity }) => severity);
  };
  expect(await severitiesAt(usedBytes / 0.79)).toEqual([]);
  expect(await severitiesAt(usedBytes / 0.81)).toEqual(['notice']);
  expect(await severitiesAt(usedBytes)).toEqual(['warning']);
});

test('usage counts the blocks that large batches leave partly empty', async () => {
  const usedOnDisks = (): number =>
    world.cluster.machines.reduce((sum, { parts }) => sum + parts!.storage.usage().usedBytes, 0);
  const before = usedOnDisks();
  await world.create({ 'segment.bytes': String(2 * MIB) }, { name: 'shop.scans' });
  const batch = keyedBatch([{ key: 'k', value: 'x'.repeat(530_000) }]);
  for (let count = 0; count < 7; count += 1) expect(await produce('shop.scans', batch)).toBe(0);
  await setQuota('shop.', 1024 * MIB);
  const [quota] = await world.wait(client.admin.listStorageQuotas());
  expect(quota?.usedBytes).toBe(usedOnDisks() - before);
});

test('each of two overlapping quotas applies', async () => {
  await createFilled('shop.logs.web');
  await world.create({}, { name: 'shop.orders' });
  await setQuota('shop.', 100 * MIB);
  await setQuota('shop.logs.', MIB);
  expect([await produce('shop.logs.web'), await produce('shop.orders')]).toEqual([44, 0]);
  await setQuota('shop.', MIB);
  await setQuota('shop.logs.', 100 * MIB);
  expect([await produce('shop.logs.web'), await produce('shop.orders')]).toEqual([44, 44]);
  expect(await produce('orders')).toBe(0);
});

test('a producer with acks=0 keeps its connection, and so its writes to other prefixes', async () => {
  await createFilled('shop.events');
  await setQuota('shop.', MIB);
  const connection = world.connect(0);
  const topicData = [{ name: 'shop.events', partitionData: [{ index: 0, records: SMALL }] }];
  connection.call(KAFKA_APIS.Produce, 9, { acks: 0, timeoutMs: 1000, topicData }).catch(() => null);
  await world.run(1000);
  expect(connection.isClosed).toBe(false);
  expect(world.cluster.machines[0]?.parts?.droppedBatches.recent).toMatchObject([
    { topic: 'shop.events', batchCount: 1, cause: expect.stringContaining('quota') },
  ]);
});

test.each([
  [
    'a shorter retention time',
    () => client.admin.alterTopic('shop.events', { configs: { retentionMs: 5000 } }),
  ],
  ['deleting the topic', () => client.admin.deleteTopic('shop.events')],
])('writes continue after %s', async (_, free) => {
  await createFilled('shop.events');
  await world.create({}, { name: 'shop.orders' });
  await setQuota('shop.', MIB);
  expect(await produce('shop.orders')).toBe(K.POLICY_VIOLATION);
  await world.wait<unknown>(free());
  await world.run(20_000);
  expect(await produce('shop.orders')).toBe(0);
});

test('tombstones free a compacted topic, and do not pass for other records', async () => {
  await createFilled('shop.state', { 'cleanup.policy': 'compact' });
  // One large record would keep a block of 1 MiB on each disk.
  expect(await produce('shop.state', keyedBatch([{ key: 'small', value: 'kept' }]))).toBe(0);
  await world.create({}, { name: 'shop.events' });
  await setQuota('shop.', MIB);
  // The first pass leaves nothing dirty, so a few tombstones are far below the usual dirty ratio.
  await world.run(60_000);
  const tombstones = KEYS.map((key) => ({ key, value: null }));
  const mixed = keyedBatch([...tombstones, { key: 'k', value: 'v' }]);
  expect(await produce('shop.state', mixed)).toBe(K.POLICY_VIOLATION);
  expect(await produce('shop.events', keyedBatch(tombstones))).toBe(K.POLICY_VIOLATION);
  expect(await produce('shop.state', keyedBatch(tombstones))).toBe(0);
  await world.run(60_000);
  expect(await produce('shop.state')).toBe(0);
  const kept = (await world.fetch('shop.state')).flatMap(recordsIn);
  expect(kept.filter(({ value }) => value !== null).map(({ key }) => key)).toEqual(['small']);
});

test('a transaction that began below the quota can commit', async () => {
  await createFilled('shop.events');
  const { promise: isFull, resolve } = Promise.withResolvers<null>();
  const committed = client.transaction(async (transaction) => {
    await transaction.send('shop.events', { value: 'v' });
    await isFull;
  });
  await world.run(2000);
  await setQuota('shop.', MIB);
  resolve(null);
  await world.wait(committed);
  await world.run(2000);
  expect(await produce('shop.events')).toBe(K.POLICY_VIOLATION);
  expect(world.metadata.transactions.unfinished.size).toBe(0);
});

test('dead letters wait for space, while their queue continues and doctor names it', async () => {
  await createFilled('shop.dead');
  await setQuota('shop.', MIB);
  await world.wait(client.admin.alterQueue('workers', { deadLetterTopic: 'shop.dead' }));
  const queue = await world.wait(client.queue({ topic: 'orders', group: 'workers' }));
  let jobCount = 0;
  const running = queue.run((job) => {
    jobCount += 1;
    job.reject('Hopeless.');
  });
  for (let job = 0; job < 2; job += 1) {
    await world.run(3000);
    await produce('orders');
  }
  await world.run(3000);
  expect(jobCount).toBe(2);
  expect(blockedQueuesOf(world.metadata)).toMatchObject([{ cause: 'DeadLetters' }]);
  await setQuota('shop.', null);
  await world.run(10_000);
  const letters = await world.fetch('shop.dead', { fetchOffset: KEYS.length });
  expect(letters.flatMap(recordsIn)).toHaveLength(2);
  await world.wait(Promise.all([queue.close(), running]));
});

test('a prefix with a wildcard is rejected', async () => {
  await expect(world.wait(client.admin.setStorageQuota('shop.*', MIB))).rejects.toThrow('wildcard');
});
