/** Compression, serializers, cancellation, disposal and tracing, against real nodes. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { getEventListeners } from 'node:events';
import { beforeAll, expect, test } from '@jest/globals';
import { compressionOf } from '../protocol/recordBatch.ts';
import { headersOf, json, utf8 } from './index.ts';
import type { Client, TraceEvents } from './index.ts';
import { SmallCluster, take } from './testing/smallCluster.ts';

const node = new SmallCluster(3);
beforeAll(() => node.start());

function scenario(name: string, run: (client: Client) => Promise<void>): void {
  test(name, node.program(run));
}

async function batchesOf(client: Client, topic: string) {
  // Programs name the type like this, and must get Buffers.
  const consumer: Awaited<ReturnType<Client['consumer']>> = await client.consumer({
    topic,
    until: 'latest',
  });
  const batches = [];
  for await (const batch of consumer.batches()) batches.push(batch);
  return batches;
}

async function recordsOf(client: Client, topic: string) {
  return (await batchesOf(client, topic)).flatMap((batch) => [...batch.toRecords()]);
}

async function valuesOf(client: Client, topic: string) {
  return (await recordsOf(client, topic)).map(({ value }) => value?.toString('utf8'));
}

for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
  scenario(`${compression} is used where it makes a batch smaller`, async (client) => {
    const topic = await node.topic(client, []);
    const producer = await client.producer({ topic, compression });
    const value = 'walrus '.repeat(20_000);
    await producer.deliver({ value });
    await producer.deliver({ value: 'x' });
    await client.transaction((tx) => tx.send(topic, { value }), { compression });
    const codecs = (await batchesOf(client, topic)).map(({ bytes }) => compressionOf(bytes));
    expect(codecs).toEqual([compression, 'none', compression]);
    expect(await valuesOf(client, topic)).toEqual([value, 'x', value]);
  });
}

for (const compression of ['none', 'zstd'] as const) {
  scenario(`an oversized record fails alone, with compression ${compression}`, async (client) => {
    const topic = await node.topic(client, []);
    const producer = await client.producer({ topic, compression, batchBytes: 4000 });
    await client.admin.alterTopic(topic, { configs: { maxRecordBytes: 1024 } });
    await node.sleep(500);
    const large = 'x'.repeat(3000);
    const outcomes = await Promise.allSettled(
      ['a', large, 'b', large, 'c'].map((value) => producer.deliver({ value })),
    );
    const failed = { reason: { code: 'TOO_LARGE' } };
    const stored = (offset: number) => ({ value: { offset } });
    expect(outcomes).toMatchObject([stored(0), failed, stored(1), failed, stored(2)]);
    await producer.sendValues(['d', large, 'e']);
    await expect(producer.flush()).rejects.toMatchObject(failed.reason);
    expect(await valuesOf(client, topic)).toEqual(['a', 'b', 'c', 'd', 'e']);
    expect(producer.counts).toMatchObject({ acknowledgedRecords: 5, failedRecords: 3 });
    expect(producer.bufferedBytes).toBe(0);
  });
}

scenario('replicas needs no ack quorum, and an even factor is rounded up', async ({ admin }) => {
  for (const replicas of [2, 3]) {
    await admin.createTopic({ name: `r${replicas}`, replicationFactor: replicas });
    expect(await admin.describeTopic(`r${replicas}`)).toMatchObject({ replicas: 3, ackQuorum: 2 });
  }
});

scenario('headers are written and read as an object', async (client) => {
  const topic = await node.topic(client, []);
  const headers = { a: ['1', '2'], b: Buffer.of(255), c: null, d: undefined, ['__proto__']: 'p' };
  await (await client.producer({ topic })).deliver({ value: '', headers });
  const [record] = await recordsOf(client, topic);
  expect(record!.headers.map(({ key }) => key)).toEqual(['a', 'a', 'b', 'c', '__proto__']);
  const values = [Buffer.from('2'), Buffer.of(255), null, Buffer.from('p')];
  expect(Object.values(headersOf(record!))).toEqual(values);
});

scenario('serializers give keys and values their types, and keep tombstones', async (client) => {
  const topic = await node.topic(client, []);
  const orders = json<{ id: number }>();
  const producer = await client.producer({ topic, valueSerializer: orders });
  await producer.send({ key: 'a', value: { id: 1 } });
  await producer.sendValue({ id: 2 });
  await producer.sendValues([{ id: 3 }]);
  await producer.deliver({ key: 'a', value: null });
  // @ts-expect-error A value has the serializer's type.
  await producer.deliver({ value: 'text' });
  const member = await client.subscribe({
    group: topic,
    topics: [topic],
    keyDeserializer: utf8(),
    valueDeserializer: orders,
  });
  const seen: string[] = [];
  for await (const { key, value } of member) {
    if (seen.push(`${key?.toUpperCase() ?? ''}${value?.id ?? '-'}`) === 4) break;
  }
  expect(seen).toEqual(['A1', '2', '3', 'A-']);
});

scenario('a transaction uses serializers, and aborts if one throws', async (client) => {
  const topic = await node.topic(client, []);
  const typed = { valueSerializer: json<{ id: number }>() };
  await client.transaction((tx) => tx.send(topic, { key: 'a', value: { id: 1 } }, typed));
  const failed = client.transaction(async (tx) => {
    await tx.send(topic, { value: { id: 2 } }, typed);
    // @ts-expect-error A value has the serializer's type.
    await tx.send(topic, { value: { id: 3n } }, typed).catch(String);
  });
  await expect(failed).rejects.toThrow('Cannot serialize');
  // @ts-expect-error An object needs a serializer.
  const untyped = client.transaction((tx) => tx.send(topic, { value: { id: 4 } }));
  await expect(untyped).rejects.toThrow('must be a string or bytes');
  expect(await valuesOf(client, topic)).toEqual(['{"id":1}']);
});

scenario('a malformed record holds the position until the program seeks', async (client) => {
  const topic = await node.topic(client, ['1', '{', '3']);
  const consumer = await client.consumer({ topic, valueDeserializer: json(), until: 'latest' });
  const error = { code: 'MALFORMED', details: { topic, partition: 0, offset: 1 } };
  await expect(take(consumer)).rejects.toMatchObject(error);
  const { value: batch } = await consumer.batches().next();
  expect(() => [...batch!.toRecords()]).toThrow('offset 1');
  expect(consumer.positions).toEqual([{ partition: 0, offset: 1 }]);
  await consumer.seek(2);
  expect(await take(consumer)).toEqual(['3']);
});

scenario('a signal ends whatever was given it', async (client) => {
  const topic = await node.topic(client, []);
  const controller = new AbortController();
  const { signal } = controller;
  const producer = await client.producer({ topic: 'orders' });
  const bound = await client.producer({ topic, signal });
  const table = await client.table(topic, { signal });
  const other = node.client({ signal });
  const waits: Promise<unknown>[] = [
    take(await client.consumer({ topic, signal })),
    take(await client.subscribe({ group: topic, topics: [topic], signal })),
    client.transaction((tx) => tx.send(topic, { value: 'a' }).then(() => node.sleep(5000)), {
      signal,
    }),
  ];
  await node.sleep(1000);
  const start = () => [
    producer.deliver({ value: 'a' }, { signal }),
    producer.flush({ signal }),
    client.admin.withSignal(signal).listTopics(),
    client.admin.withSignal(signal).resetGroupOffsets('g', { topic, to: 'earliest' }),
    client.consumer({ topic, signal }),
    client.producer({ topic, signal }),
    client.table(topic, { signal }),
  ];
  waits.push(...start());
  const reason = new Error('enough');
  controller.abort(reason);
  waits.push(...start());
  expect(await Promise.allSettled(waits)).toEqual(
    waits.map(() => ({ status: 'rejected', reason })),
  );
  expect(() => table.size).toThrow(reason);
  expect(() => bound.sendValue('a')).toThrow('closed');
  await expect(other.admin.listTopics()).rejects.toThrow('closed');
  await node.sleep(6000);
  expect(await valuesOf(client, topic)).toEqual([]);
});

scenario('a signal keeps no listener of what has ended', async () => {
  const { signal } = new AbortController();
  const client = node.client({ signal });
  const topic = await node.topic(client, []);
  await (await client.producer({ topic, signal })).deliver({ value: 'a' }, { signal });
  await client.consumer({ topic, signal });
  await client.subscribe({ group: topic, topics: [topic], signal });
  await client.table(topic, { signal });
  await client.close();
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

scenario('disposal flushes, and does not commit the record that was in hand', async (client) => {
  const topic = await node.topic(client, ['a', 'b']);
  const inner = node.client();
  await take(await inner.consumer({ topic, group: topic }), 2);
  await (await inner.producer({ topic })).sendValue('c');
  await inner[Symbol.asyncDispose]();
  expect(await take(await client.consumer({ topic, group: topic }), 2)).toEqual(['b', 'c']);
});

scenario('client.close() does not commit a batch whose handler has thrown', async (client) => {
  const topic = await node.topic(client, ['a', 'b']);
  const inner = node.client();
  const run = async () => {
    for await (const batch of (await inner.consumer({ topic, group: topic })).batches())
      throw new Error(`Cannot process ${batch.topic}`);
  };
  await expect(run().finally(() => inner.close())).rejects.toThrow('Cannot process');
  expect(await take(await client.consumer({ topic, group: topic }), 2)).toEqual(['a', 'b']);
});

scenario('a new record goes to its partition, and a consumed one by its key', async (client) => {
  const topic = 'partitioned';
  await client.admin.createTopic({ name: topic, partitions: 3 });
  const producer = await client.producer({ topic });
  for (const partition of [0, 1, 2]) {
    const record = { key: 'k', value: String(partition), partition };
    await producer.deliver(record);
    await client.transaction((tx) => tx.send(topic, record));
  }
  const records = await recordsOf(client, topic);
  expect(records.filter(({ partition, value }) => partition === Number(value))).toHaveLength(6);
  const copies = await Promise.all(records.map((each) => producer.deliver(each)));
  expect(new Set(copies.map(({ partition }) => partition)).size).toBe(1);
  expect(() => producer.send({ value: '', partition: 3 })).toThrow('no partition 3');
  expect(() => producer.send({ value: '', partition: 0.5 })).toThrow('whole number');
  const fixed = await client.producer({ topic, partition: 2 });
  expect(() => fixed.send({ value: '', partition: 1 })).toThrow('go to partition 2');
});

scenario('a table keeps binary keys apart', async (client) => {
  const topic = await node.topic(client, []);
  const producer = await client.producer({ topic });
  for (const key of [Buffer.of(254), Buffer.of(255), '\ufffd'])
    await producer.deliver({ key, value: 'v' });
  expect([...(await client.table(topic)).keys()].sort()).toEqual(['\udcfe', '\udcff', '\ufffd']);
});

scenario('the channels trace a record from its producer to its consumer', async (client) => {
  const topic = await node.topic(client, []);
  const seen: Record<string, unknown[]> = {};
  const names = [
    'walrus:send',
    'walrus:receive',
    'tracing:walrus:request:error',
    'tracing:walrus:produce:asyncEnd',
    'tracing:walrus:transaction:asyncEnd',
  ];
  const listener = (message: unknown, name: string | symbol): void => {
    (seen[String(name)] ??= []).push(message);
    if (name === 'walrus:send') (message as TraceEvents['send']).headers['traceparent'] = 'new';
  };
  for (const name of names) subscribe(name, listener);
  const record = { value: 'a', headers: { traceparent: 'old' } };
  await client.transaction((tx) => tx.send(topic, record), { transactionalId: 'id' });
  const [read] = await recordsOf(client, topic);
  await expect(client.admin.createTopic({ name: topic })).rejects.toThrow('exists');
  for (const name of names) unsubscribe(name, listener);
  expect(read?.headers).toEqual([{ key: 'traceparent', value: Buffer.from('new') }]);
  expect(names.map((name) => seen[name]?.at(-1))).toMatchObject([
    { topic },
    { batch: { topic, firstOffset: 0 } },
    { api: 'CreateTopic', error: { code: 'TOPIC_EXISTS' } },
    { topic, partition: 0, recordsCount: 1, baseOffset: 0 },
    { transactionalId: 'id' },
  ]);
});
