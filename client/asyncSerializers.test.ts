/** Serializers and deserializers that return promises, against real nodes. */
import { beforeAll, expect, test } from '@jest/globals';
import type { AsyncDeserializer, AsyncSerializer, Client } from './index.ts';
import { SmallCluster, take } from './testing/smallCluster.ts';

const node = new SmallCluster();
beforeAll(() => node.start());

function scenario(name: string, run: (client: Client) => Promise<void>): void {
  test(name, node.program(run));
}

const CAUSE = new Error('No such schema');

/** A number takes that many ms, "now" is synchronous, "bad" rejects, and "never" never ends. */
function convert(text: string): string | Promise<string> {
  if (text === 'now') return text;
  if (text === 'bad') return Promise.reject(CAUSE);
  if (text === 'never') return new Promise(() => undefined);
  return node.sleep(Number(text)).then(() => text);
}

const valueSerializer: AsyncSerializer<string> = { serialize: convert };
const valueDeserializer: AsyncDeserializer<string> = {
  deserialize: (bytes) => convert(bytes.toString()),
};
const NOT_SERIALIZED = { code: 'INVALID_CONFIG', cause: CAUSE };

async function valuesOf(client: Client, topic: string): Promise<string[]> {
  return await take(await client.consumer({ topic, until: 'latest' }));
}

async function setUp(client: Client, options: { deliveryTimeoutMs?: number } = {}) {
  const topic = await node.topic(client, []);
  return { topic, producer: await client.producer({ topic, valueSerializer, ...options }) };
}

scenario('every way to send keeps the order of the calls, and flush waits', async (client) => {
  const { topic, producer } = await setUp(client);
  const reused = Buffer.from('range');
  void producer.send({ value: '50' });
  void producer.sendValue('now');
  void producer.sendValues(['40', 'now', '1']);
  void producer.sendRange(reused, 0, 5);
  const delivered = producer.deliver({ value: '2' });
  void producer.send({ key: reused, value: null, headers: { a: reused } });
  void producer.sendValue('3');
  reused.fill(0);
  await producer.flush();
  expect(await valuesOf(client, topic)).toEqual('50 now 40 now 1 range 2 null 3'.split(' '));
  expect(await delivered).toEqual({ partition: 0, offset: 6 });
  const from = { type: 'offset', offset: 7 } as const;
  const { value } = await (await client.consumer({ topic, from }))[Symbol.asyncIterator]().next();
  expect([value?.key, value?.headers[0]?.value].map(String)).toEqual(['range', 'range']);
  expect(producer.sendValue('now')).toBeUndefined();
});

scenario('an asynchronous key picks the same partition as a plain one', async (client) => {
  await client.admin.createTopic({ name: 'keyed', partitions: 5 });
  const plain = await client.producer({ topic: 'keyed' });
  const typed = await client.producer({ topic: 'keyed', keySerializer: valueSerializer });
  for (const key of ['1', '2', '3', '4']) {
    const { partition } = await plain.deliver({ key, value: '' });
    expect(await typed.deliver({ key, value: '' })).toMatchObject({ partition });
  }
});

scenario('a rejection goes to the call that awaits it, and to no other', async (client) => {
  const { topic, producer } = await setUp(client);
  const failures: unknown[] = [];
  for (const value of ['1', 'bad', '2']) {
    try {
      await producer.send({ value });
      await producer.sendValue(value);
      await producer.deliver({ value });
    } catch (error) {
      failures.push(error);
    }
  }
  expect(failures).toMatchObject([NOT_SERIALIZED]);
  await expect(producer.deliver({ value: 'bad' })).rejects.toMatchObject(NOT_SERIALIZED);
  await expect(producer.sendValues(['3', 'bad'])).rejects.toMatchObject({ details: { index: 1 } });
  await producer.close();
  expect(await valuesOf(client, topic)).toEqual(['1', '1', '1', '2', '2', '2']);
  expect(producer.counts).toMatchObject({ acknowledgedRecords: 6, failedRecords: 4 });
});

scenario('flush and close report a rejection that nobody awaits', async (client) => {
  const { topic, producer } = await setUp(client);
  for (const value of ['9', 'bad', '1']) void producer.send({ value });
  const flushes = await Promise.allSettled([producer.flush(), producer.flush()]);
  expect(flushes).toMatchObject([{ reason: NOT_SERIALIZED }, { reason: NOT_SERIALIZED }]);
  for (const value of ['bad', '2']) void producer.sendValue(value);
  await expect(producer.close()).rejects.toMatchObject({ details: { failedRecords: 1 } });
  expect(await valuesOf(client, topic)).toEqual(['9', '1', '2']);
});

scenario('a serializer that never ends fails its record at a deadline', async (client) => {
  const { topic, producer } = await setUp(client, { deliveryTimeoutMs: 2000 });
  const outcomes = await Promise.allSettled(
    ['never', '1'].map((value) => producer.deliver({ value })),
  );
  expect(outcomes).toMatchObject([{ reason: { code: 'TIMED_OUT' } }, { value: { offset: 0 } }]);

  const closing = await client.producer({ topic, valueSerializer });
  void closing.sendValue('never');
  await expect(closing.close({ timeoutMs: 100 })).rejects.toMatchObject({ code: 'TIMED_OUT' });

  void producer.sendValue('5');
  const flushed = producer.flush();
  producer.abort();
  await expect(flushed).rejects.toThrow('closed');
  await node.sleep(100);
  expect(await valuesOf(client, topic)).toEqual(['1']);
});

scenario('awaiting send bounds the buffer', async (client) => {
  const topic = await node.topic(client, []);
  const producer = await client.producer({
    topic,
    valueSerializer: { serialize: (size: number) => Promise.resolve('x'.repeat(size)) },
    batchBytes: 1000,
    maxBufferedBytes: 2000,
  });
  for (let count = 0; count < 100; count += 1) {
    await producer.sendValue(300);
    expect(producer.bufferedBytes).toBeLessThan(2000);
  }
  await producer.close();
  expect(producer.counts.acknowledgedRecords).toBe(100);
});

scenario('a transaction waits for serializers, and aborts if one rejects', async (client) => {
  const topic = await node.topic(client, []);
  const run = (values: readonly string[]) =>
    client.transaction((tx) => {
      for (const value of values) void tx.send(topic, { value }, { valueSerializer });
      void tx.send(topic, { value: 'plain' });
    });
  await run(['500', 'now', '1']);
  await expect(run(['2', 'bad'])).rejects.toMatchObject({ details: { outcome: 'aborted' } });
  expect(await valuesOf(client, topic)).toEqual(['500', 'now', '1', 'plain']);
});

scenario('consumers, subscriptions and batches return records in order', async (client) => {
  const values = ['30', 'now', '1', '20'];
  const topic = await node.topic(client, values);
  const options = { topic, until: 'latest', valueDeserializer } as const;
  const lengths: (number | undefined)[] = [];
  // The value has the type that the promise resolves to.
  for await (const { value } of await client.consumer(options)) lengths.push(value?.length);
  expect(lengths).toEqual([2, 3, 1, 2]);
  const member = await client.subscribe({ group: topic, topics: [topic], valueDeserializer });
  expect(await take(member, 4)).toEqual(values);
  const { value: batch } = await (await client.consumer(options)).batches().next();
  expect(await take(batch!)).toEqual(values);
  expect(() => [...batch!.toRecords()]).toThrow('for await (const record of batch)');
});

scenario('a rejected record holds the position until the program seeks', async (client) => {
  const topic = await node.topic(client, ['1', 'bad', '3']);
  const consumer = await client.consumer({ topic, valueDeserializer, until: 'latest' });
  const error = { code: 'MALFORMED', details: { topic, partition: 0, offset: 1 }, cause: CAUSE };
  await expect(take(consumer)).rejects.toMatchObject(error);
  const { value: batch } = await consumer.batches().next();
  await expect(take(batch!)).rejects.toMatchObject(error);
  expect(consumer.positions).toEqual([{ partition: 0, offset: 1 }]);
  await consumer.seek(2);
  expect(await take(consumer)).toEqual(['3']);
});

scenario('a record that is being deserialized is neither committed nor lost', async (client) => {
  const topic = await node.topic(client, ['1000', '2000', '3']);
  const consumer = await client.consumer({ topic, valueDeserializer });
  const taken = take(consumer, 2);
  await node.sleep(500);
  expect(consumer.positions).toEqual([{ partition: 0, offset: 0 }]);
  consumer.pause();
  await node.sleep(1000);
  consumer.resume();
  await node.sleep(1500);
  await consumer.seek(2);
  expect(await taken).toEqual(['1000', '3']);
});

scenario(
  "an outage of a deserializer's registry is retried, and is not MALFORMED",
  async (client) => {
    const topic = await node.topic(client, ['a', 'b']);
    const refused = new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
    const failures = [refused, Object.assign(new Error('busy'), { status: 503 })];
    const deserialize = (bytes: Buffer): Promise<string> => {
      const failure = failures.shift() ?? (bytes.toString() === 'b' ? refused : null);
      return failure === null ? Promise.resolve(bytes.toString()) : Promise.reject(failure);
    };
    const consumer = await client.consumer({ topic, valueDeserializer: { deserialize } });
    const values: unknown[] = [];
    const loop = async (): Promise<void> => {
      for await (const { value } of consumer) values.push(value);
    };
    const lasting = { code: 'CONNECTION_FAILED', details: { offset: 1 }, cause: refused };
    await expect(loop()).rejects.toMatchObject(lasting);
    expect(values).toEqual(['a']);
    expect(consumer.positions).toEqual([{ partition: 0, offset: 1 }]);
  },
);

scenario('closing and a signal end a loop whose deserializer hangs', async (client) => {
  const topic = await node.topic(client, ['never']);
  const controller = new AbortController();
  const consumer = await client.consumer({ topic, group: topic, valueDeserializer });
  const member = await client.subscribe({ group: 'g', topics: [topic], valueDeserializer });
  const bound = await client.consumer({ topic, valueDeserializer, signal: controller.signal });
  const loops = Promise.allSettled([consumer, member, bound].map((each) => take(each)));
  await node.sleep(500);
  controller.abort(CAUSE);
  await Promise.all([consumer.close(), member.close()]);
  expect(await loops).toMatchObject([{ value: [] }, { value: [] }, { reason: CAUSE }]);
  expect(await client.admin.listGroupOffsets(topic)).toMatchObject([{ offset: 0 }]);
});

scenario('a queue runs a job once it is deserialized, and retries a rejection', async (client) => {
  const topic = await node.topic(client, ['30', 'bad', '1']);
  const seen: string[] = [];
  const queue = await client.queue({
    topic,
    group: topic,
    valueDeserializer,
    configs: { 'share.delivery.count.limit': 2, 'share.retry.backoff.ms': 200 },
    onError: (_, job) => seen.push(`failed ${job?.deliveryCount}`),
  });
  const running = queue.run(({ value }) => seen.push(String(value)));
  await node.sleep(3000);
  await Promise.all([queue.close(), running]);
  expect(seen).toEqual(['30', 'failed 1', '1', 'failed 2']);
});
