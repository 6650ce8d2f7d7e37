/** What topic configs do to records, in simulated clusters with default node settings. */
import * as zlib from 'node:zlib';
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { decodeUtf8, encodeUtf8 } from '../../../base/binary/bytes.ts';
import { SILENT } from '../../../base/system/log.ts';
import { SeededRandom, between } from '../../../base/system/random.ts';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { installEncoders, recompress } from '../../../protocol/compression/recompress.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import {
  BATCH_HEADER_BYTES,
  compressionOf,
  maxTimestampOf,
  setMaxTimestamp,
  validateBatch,
  withRecords,
} from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';
import { nativeEncoders } from '../../io/threads/encoders.ts';
import { clientAddressOf } from '../../sim/simClients.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

installZlib(zlib);
installEncoders(nativeEncoders(SILENT));

const world = new ConfiguredCluster(3);
beforeAll(async () => {
  await world.start();
});
afterEach(() => expect(world.cluster.bugs).toEqual([]));

function wallMs(): number {
  return Math.floor(world.cluster.machines[0]!.clock!.wallMs());
}

/** One record for each timestamp. */
function batchOf(value: string, timestamps = [5]): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 8_000_000 });
  for (const timestampMs of timestamps) builder.appendValue(encodeUtf8(value), timestampMs);
  return builder.finish();
}

function recordsOf(batch: Uint8Array) {
  expect(validateBatch(batch, 0, batch.length)).toBeNull();
  const found = [];
  for (const records = new RecordIterator(batch); records.next();) {
    found.push({
      value: decodeUtf8(records.value()!),
      timestampMs: records.timestampMs,
      codec: compressionOf(batch),
    });
  }
  return found;
}

test.each(['gzip', 'snappy', 'lz4', 'zstd', 'uncompressed'])(
  'compression.type=%s holds for Produce and PUT',
  async (type) => {
    const { name } = await world.create({ 'compression.type': type });
    const value = 'abcdefg'.repeat(10_000);
    await world.produce(name, recompress(batchOf(value), 'gzip'));
    await world.wait(world.text().ask(`PUT ${name} ${value}`));
    await world.run(500);
    const record = { value, codec: type === 'uncompressed' ? 'none' : type };
    expect((await world.fetch(name)).flatMap(recordsOf)).toMatchObject([record, record]);
  },
);

test('a batch in the right codec does not overtake one that is recompressed', async () => {
  const { name } = await world.create({ 'compression.type': 'lz4' });
  await world.produce(name, batchOf('a'));
  const client = new SimKafkaClient(
    world.clients.streams,
    clientAddressOf(world.cluster.machines[0]!),
  );
  const send = (value: string, codec: 'none' | 'lz4') => {
    const topicData = [{ name, partitionData: [{ records: recompress(batchOf(value), codec) }] }];
    return client.call(KAFKA_APIS.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
  };
  await world.wait(
    Promise.all([send('b', 'none'), send('c', 'lz4'), send('d', 'none'), send('e', 'lz4')]),
  );
  await world.run(500);
  const records = (await world.fetch(name)).flatMap(recordsOf);
  expect(records.map(({ value }) => value).join('')).toBe('abcde');
});

/** Text that stays large when it is compressed, so that another thread reads its batch. */
function noiseOf(sizeBytes: number): string {
  const random = new SeededRandom(sizeBytes);
  return Array.from({ length: sizeBytes }, () => between(random, 0, 35).toString(36)).join('');
}

test('no batch overtakes a compressed one whose records another thread reads', async () => {
  const { name } = await world.create({});
  await world.produce(name, batchOf('a'));
  const client = world.connect(0);
  const values = [noiseOf(60_000), 'b', noiseOf(6000), 'c'];
  const sent = values.map((value) => {
    const topicData = [{ name, partitionData: [{ records: recompress(batchOf(value), 'zstd') }] }];
    return client.call(KAFKA_APIS.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
  });
  await world.wait(Promise.all(sent));
  await world.run(500);
  const records = (await world.fetch(name)).flatMap(recordsOf);
  expect(records.map(({ value }) => value)).toEqual(['a', ...values]);
});

test('a batch that another thread reads is checked like any other', async () => {
  const batch = recompress(batchOf(noiseOf(6000), [5, 9]), 'lz4');
  const changed = (change: (copy: Uint8Array) => void): Uint8Array => {
    const copy = batch.slice();
    change(copy);
    return copy;
  };
  const codeOf = async (records: Uint8Array, configs = {}) =>
    (await world.produce((await world.create(configs)).name, records)).errorCode;
  const cutOff = withRecords(batch, 'lz4', [batch.subarray(BATCH_HEADER_BYTES, -100)]);
  expect([
    await codeOf(changed((copy) => copy.fill(48, 1000, 1004))),
    await codeOf(cutOff),
    await codeOf(batch, { 'cleanup.policy': 'compact' }),
    await codeOf(batch, { 'max.decompressed.message.bytes': '5000' }),
  ]).toEqual([K.CORRUPT_MESSAGE, K.INVALID_RECORD, K.INVALID_RECORD, K.INVALID_RECORD]);

  const { name } = await world.create({});
  await world.produce(
    name,
    changed((copy) => setMaxTimestamp(copy, 0, -1)),
  );
  expect((await world.fetch(name)).map((stored) => maxTimestampOf(stored))).toEqual([9]);
});

test('LogAppendTime replaces timestamps through every node, and ignores the bounds', async () => {
  const { name } = await world.create({
    'message.timestamp.type': 'LogAppendTime',
    'message.timestamp.before.max.ms': '1',
  });
  for (const node of [0, 1, 2]) {
    const startMs = wallMs();
    const { logAppendTimeMs: timestampMs, baseOffset } = await world.produce(
      name,
      batchOf('a', [9e12, 5]),
      { node },
    );
    expect(timestampMs).toBeGreaterThanOrEqual(startMs);
    expect(timestampMs).toBeLessThanOrEqual(wallMs());
    const batches = await world.fetch(name, { fetchOffset: baseOffset });
    expect(batches.flatMap(recordsOf)).toMatchObject([{ timestampMs }, { timestampMs }]);
  }
});

test.each([
  ['before', -1],
  ['after', 1],
])('message.timestamp.%s.max.ms holds for every record', async (side, sign) => {
  const { name } = await world.create({ [`message.timestamp.${side}.max.ms`]: '10000' });
  const codes = [];
  for (const deltaMs of [-20_000, 9000, 11_000]) {
    codes.push(
      (await world.produce(name, batchOf('a', [wallMs(), wallMs() + sign * deltaMs]))).errorCode,
    );
  }
  expect(codes).toEqual([0, 0, K.INVALID_TIMESTAMP]);
});

test.each([
  [{}, 'none', 400, K.MESSAGE_TOO_LARGE],
  [{}, 'gzip', 4000, K.NONE],
  [{ 'compression.type': 'uncompressed' }, 'gzip', 400, K.MESSAGE_TOO_LARGE],
  [{ 'max.decompressed.message.bytes': '300' }, 'gzip', 400, K.INVALID_RECORD],
] as const)(
  'max.message.bytes limits the stored batch: %j, %s',
  async (configs, codec, size, code) => {
    const { name } = await world.create({ 'max.message.bytes': '1000', ...configs });
    const batch = recompress(batchOf('a'.repeat(size), [1, 2, 3]), codec);
    expect((await world.produce(name, batch)).errorCode).toBe(code);
  },
);

test.each([
  ['delete', 1],
  ['', 0],
])('retention.ms=0 with cleanup.policy=%j', async (policy, start) => {
  const { name } = await world.create({ 'retention.ms': '0', 'cleanup.policy': policy });
  await world.produce(name, batchOf('a'));
  await world.run(6000);
  expect(world.metadata.topics.get(name)?.partitions[0]?.logStartOffset).toBe(start);
});

test('min.insync.replicas=3 never acknowledges acks=all on two replicas', async () => {
  const own = await new ConfiguredCluster(3).start();
  const { name } = await own.create({ 'min.insync.replicas': '3' });
  const majority = await own.create({ 'min.insync.replicas': '2' });
  const codeOf = async (topic: string, acks = -1) =>
    (await own.produce(topic, batchOf('a'), { acks })).errorCode;
  const open = () => [...own.metadata.segments.values()].findLast(({ topic }) => topic === name)!;
  expect(await codeOf(name)).toBe(0);
  const follower = own.cluster.machines.findLast(({ nodeId }) => nodeId !== open().leader.nodeId)!;
  own.cluster.kill(follower);
  expect(await codeOf(name)).not.toBe(0);
  await own.run(5000);
  const before = await own.produce(name, batchOf('a'), { acks: 1 });
  expect([await codeOf(name), await codeOf(majority.name)]).toEqual([K.NOT_ENOUGH_REPLICAS, 0]);
  expect((await own.produce(name, batchOf('a'), { acks: 1 })).baseOffset).toBe(
    before.baseOffset + 1,
  );
  const { segmentId } = open();
  const { admin } = own.library({ addresses: own.cluster.machines.map(clientAddressOf) });
  await own.wait(admin.alterTopic(name, { configs: { 'segment.entries': 1 } }));
  await own.cluster.runUntil(() => open().segmentId !== segmentId, 30_000);
  expect(await codeOf(name)).toBe(K.NOT_ENOUGH_REPLICAS);
  own.cluster.start(follower);
  await own.run(10_000);
  expect(await codeOf(name)).toBe(0);
});

test('min.insync.replicas=4 of five replicas tolerates one dead follower, but not two', async () => {
  const own = await new ConfiguredCluster(5).start();
  const settings = { 'min.insync.replicas': 4 };
  await own.wait(
    own
      .library({})
      .admin.createTopic({ name: 'five', replicationFactor: 5, ackQuorum: 3, configs: settings }),
  );
  const codes: number[] = [];
  for (const machine of own.cluster.machines.slice(3)) {
    own.cluster.kill(machine);
    await own.run(5000);
    codes.push((await own.produce('five', batchOf('a'), { acks: -1 })).errorCode);
  }
  expect(codes).toEqual([0, K.NOT_ENOUGH_REPLICAS]);
});

test('a 3 MB record is written, repaired and read through every node with every protocol', async () => {
  const own = await new ConfiguredCluster(4).start();
  const { machines } = own.cluster;
  const library = own.library({});
  await own.wait(library.admin.createTopic({ name: 'usual' }));
  const { name } = await own.create({ 'max.message.bytes': '5242880', 'segment.entries': '1' });
  const value = '0123456789'.repeat(300_000);
  expect((await own.produce('usual', batchOf(value))).errorCode).toBe(K.MESSAGE_TOO_LARGE);
  expect(await own.wait(own.text().ask(`PUT usual ${value}`))).toMatch(/^ERR/);
  for (const node of [2, 3])
    expect((await own.produce(name, batchOf(value), { node })).errorCode).toBe(0);
  expect(await own.wait(own.text().ask(`PUT ${name} ${value}`))).toBe('OK');
  await own.wait((await own.wait(library.producer({ topic: name }))).deliver({ value }));
  for (const [node, machine] of machines.entries()) {
    const [fetched] = (await own.fetch(name, { node })).flatMap(recordsOf);
    const reply = await own.wait(own.clients.text(machine).ask(`GET ${name}`));
    expect([fetched?.value === value, reply === `OK ${value}`]).toEqual([true, true]);
  }

  const sealed = () =>
    [...own.metadata.segments.values()].filter(
      ({ topic, state }) => topic === name && state === 'SEALED',
    );
  const lost = sealed()[0]!.ensemble.find(({ nodeId }) => nodeId !== 1)!;
  own.cluster.kill(machines[lost.nodeId - 1]!);
  await own.run(5000);
  await own.wait(library.admin.markDiskLost(lost.diskId, true));
  await own.cluster.runUntil(
    () =>
      sealed().every(
        ({ ensemble }) => ensemble.filter(({ diskId }) => diskId !== lost.diskId).length === 3,
      ),
    120_000,
  );
  const addresses = machines.filter(({ isRunning }) => isRunning).map(clientAddressOf);
  const consume = async () => {
    const sizes = [];
    const consumer = await own
      .library({ addresses })
      .consumer({ topic: name, from: 'earliest', until: 'latest' });
    for await (const record of consumer) sizes.push(record.value?.length);
    return sizes;
  };
  expect(await own.wait(consume())).toEqual([3e6, 3e6, 3e6, 3e6]);
  expect(own.cluster.bugs).toEqual([]);
});

test('a rejected batch names its invalid records, and the library stores the others', async () => {
  const { name: topic } = await world.create({
    'cleanup.policy': 'compact',
    'message.timestamp.before.max.ms': '60000',
  });
  const good = { key: encodeUtf8('k'), value: encodeUtf8('v'), timestampMs: wallMs() };
  const records = [good, { ...good, key: null }, good, { ...good, timestampMs: 1 }, good];
  const builder = new RecordBatchBuilder({ maxBytes: 10_000 });
  for (const record of records) builder.append(record);
  expect(await world.produce(topic, builder.finish())).toMatchObject({
    errorCode: K.INVALID_TIMESTAMP,
    recordErrors: [
      { batchIndex: 1 },
      { batchIndex: 3, batchIndexErrorMessage: expect.stringMatching(/timestamp/i) },
    ],
  });
  const client = world.library({});
  const producer = await world.wait(client.producer({ topic }));
  const outcomes = records.map((record) =>
    producer.deliver(record).then(({ offset }) => offset, String),
  );
  const [key, time] = ['without a key', 'timestamp'].map((text) => expect.stringContaining(text));
  expect(await world.wait(Promise.all(outcomes))).toEqual([0, key, 1, time, 2]);
  client.abort();
});
