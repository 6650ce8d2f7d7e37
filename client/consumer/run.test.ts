/** `run()` of consumers and subscriptions, against real nodes. */
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { type Client, type ConsumedRecord, json } from '../index.ts';
import { OPENS, committed } from '../testing/groupReaders.ts';
import { SmallCluster, take } from '../testing/smallCluster.ts';
import { Subscription } from './subscription.ts';

const node = new SmallCluster();
beforeAll(() => node.start());
beforeEach(() => {
  node.warnings.length = 0;
});

function scenario(name: string, run: (client: Client) => Promise<void>): void {
  test(name, node.program(run));
}

const FAILURE = new Error('The database is down');
const FOREVER = new Promise<never>(() => undefined);

function range(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at);
}

/** Creates a topic with a record for each letter, which is its key. A hyphen has no key. */
async function topicOf(client: Client, partitions: string[], value = '1'): Promise<string> {
  const topic = await node.topic(client, ...partitions.map(() => []));
  const producer = await client.producer({ topic });
  for (const [partition, keys] of partitions.entries()) {
    for (const key of keys)
      await producer.send({ partition, key: key === '-' ? null : key, value });
  }
  await producer.close();
  return topic;
}

/** A handler that notes its calls. */
function watched(work: (record: ConsumedRecord) => unknown = () => undefined) {
  const seen = { started: [] as number[], finished: [] as number[], runningCount: 0, peakCount: 0 };
  const handler = async (record: ConsumedRecord): Promise<void> => {
    seen.started.push(record.offset);
    seen.runningCount += 1;
    seen.peakCount = Math.max(seen.peakCount, seen.runningCount);
    try {
      await work(record);
      seen.finished.push(record.offset);
    } finally {
      seen.runningCount -= 1;
    }
  };
  return { seen, handler };
}

function failing(at: number, count = Infinity): (record: ConsumedRecord) => void {
  let left = count;
  return ({ offset }) => {
    if (offset === at && (left -= 1) >= 0) throw FAILURE;
  };
}

describe.each(OPENS)('%s', (_, open) => {
  scenario("runs records concurrently, and each key's in order", async (client) => {
    const keys = 'aabacdabeeca'.repeat(10);
    const topic = await topicOf(client, [keys]);
    const reader = await open(client, topic);
    const { seen, handler } = watched(({ offset }) => node.sleep(50 - (offset % 5) * 10));
    const running = reader.run(handler, { concurrency: 3 });
    await node.sleep(10_000);
    expect(await committed(client, topic)).toBe(keys.length);
    reader.stop();
    await running;
    for (const key of 'abcde') {
      const isOwn = (at: number): boolean => keys[at] === key;
      expect(seen.finished.filter(isOwn)).toEqual(range(keys.length).filter(isOwn));
    }
    expect([seen.peakCount, node.warnings]).toEqual([3, []]);
  });

  scenario('runs records without a key concurrently', async (client) => {
    const reader = await open(client, await topicOf(client, ['------']));
    const { seen, handler } = watched(() => FOREVER);
    const running = reader.run(handler, { concurrency: 4 });
    await node.sleep(1000);
    reader.abort();
    await running;
    expect(seen.started).toEqual([0, 1, 2, 3]);
  });

  scenario('lets nothing overtake a failing record by default', async (client) => {
    const reader = await open(client, await topicOf(client, ['a-b-']));
    const { seen, handler } = watched(failing(1, 2));
    void reader.run(handler);
    await node.sleep(2000);
    expect(seen.started).toEqual([0, 1, 1, 1, 2, 3]);
    expect(node.warnings).toEqual(
      [1, 2].map((count) => expect.stringContaining(`attempt ${count} at offset 1 of`)),
    );
  });

  scenario('backs off from a record that always fails, and never commits it', async (client) => {
    const topic = await topicOf(client, ['abcbd']);
    const reader = await open(client, topic);
    const { seen, handler } = watched(failing(1));
    const running = reader.run(handler, { concurrency: 2 });
    await node.sleep(60_000);
    const startMs = node.nowMs;
    await reader.close();
    await running;
    expect(node.nowMs - startMs).toBeLessThan(100);
    expect([seen.finished, await committed(client, topic)]).toEqual([[0, 2, 4], 1]);
    expect(seen.started.length).toBeGreaterThan(10);
    expect(seen.started.length).toBeLessThan(25);
    expect(node.warnings.at(-1)).toMatch(/not finished the record at offset 1 .* repeats 3 of/);
  });

  scenario('has committed only the finished prefix when it crashes', async (client) => {
    const topic = await topicOf(client, ['abcdef']);
    const own = node.client();
    const { seen, handler } = watched(({ offset }) => offset === 2 && FOREVER);
    const running = (await open(own, topic)).run(handler, { concurrency: 4 });
    await node.sleep(3000);
    own.abort();
    await running;
    expect([seen.finished, await committed(client, topic)]).toEqual([[0, 1, 3, 4, 5], 2]);
  });

  scenario('finishes overtaken records at stop(), so that none is repeated', async (client) => {
    const topic = await topicOf(client, ['aaabac']);
    const reader = await open(client, topic);
    const { seen, handler } = watched(() => node.sleep(1000));
    const running = reader.run(handler, { concurrency: 2 });
    await node.sleep(500);
    reader.stop();
    await running;
    await reader.close();
    expect(seen.finished).toEqual([0, 3, 1, 2]);
    expect([await committed(client, topic), node.warnings]).toEqual([4, []]);
  });

  scenario('starts overtaken records for only 10 s after stop()', async (client) => {
    const topic = await topicOf(client, ['aaaaab']);
    const reader = await open(client, topic);
    const { seen, handler } = watched(() => node.sleep(6000));
    const running = reader.run(handler, { concurrency: 2 });
    await node.sleep(500);
    await Promise.all([reader.close(), running]);
    expect([seen.finished, await committed(client, topic)]).toEqual([[0, 5, 1], 2]);
  });

  for (const [when, stopMs] of [
    ['while it runs', 500],
    ['during its backoff', 1010],
  ] as const) {
    scenario(
      `repeats nothing behind a record that fails once, if stopped ${when}`,
      async (client) => {
        const topic = await topicOf(client, ['abac']);
        const reader = await open(client, topic);
        const failOnce = failing(0, 1);
        const started = Promise.withResolvers<undefined>();
        const { seen, handler } = watched(async (record) => {
          started.resolve(undefined);
          if (record.offset === 0) await node.sleep(1000);
          failOnce(record);
        });
        const running = reader.run(handler, { concurrency: 2 });
        await started.promise;
        await node.sleep(stopMs);
        await Promise.all([reader.close(), running]);
        expect([seen.finished, await committed(client, topic)]).toEqual([[1, 3, 0, 2], 4]);
      },
    );
  }

  scenario('does not start the successor of a record that fails after stop()', async (client) => {
    const topic = await topicOf(client, ['aab']);
    const reader = await open(client, topic);
    const { seen, handler } = watched((record) => node.sleep(1000).then(() => failing(0)(record)));
    const running = reader.run(handler, { concurrency: 2 });
    await node.sleep(500);
    await Promise.all([reader.close(), running]);
    expect([seen.started, await committed(client, topic)]).toEqual([[0, 2, 0, 0, 0], 0]);
  });

  scenario('is awaited by client.close(), and may still use the client', async (client) => {
    const topic = await topicOf(client, ['abc']);
    const output = await node.topic(client, []);
    const own = node.client();
    const handler = async ({ key }: ConsumedRecord): Promise<void> => {
      await node.sleep(5000);
      await (await own.producer({ topic: output })).send({ value: key });
    };
    const running = (await open(own, topic)).run(handler, { concurrency: 2 });
    await node.sleep(1000);
    await Promise.all([own.close(), running]);
    const sent = await take(await client.consumer({ topic: output, until: 'latest' }));
    expect([sent.sort(), await committed(client, topic)]).toEqual([['a', 'b'], 2]);
  });

  scenario('gives up on a handler that awaits close(), and says so', async (client) => {
    const topic = await topicOf(client, ['abc']);
    const reader = await open(client, topic);
    await reader.run(({ offset }) => offset === 1 && reader.close());
    await reader.close();
    expect(await committed(client, topic)).toBe(1);
    expect(node.warnings[0]).toContain('Inside the handler, call stop() instead');
  });

  for (const [bound, count, value, position] of [
    ['1,000 records', 3000, '1', 1000],
    ['maxBufferedBytes', 100, 'x'.repeat(9999), 20],
  ] as const) {
    scenario(`reads ${bound} past a stuck key, and serves other partitions`, async (client) => {
      const topic = await topicOf(client, ['a'.repeat(count), ''], value);
      const reader = await open(client, topic, { maxBufferedBytes: 200_000 });
      const stuck = Promise.withResolvers<undefined>();
      const { seen, handler } = watched(({ partition }) => partition === 0 && stuck.promise);
      void reader.run(handler, { concurrency: 2 });
      await node.sleep(100);
      await (await client.producer({ topic, partition: 1 })).sendValues(['x', 'y']);
      await node.sleep(3000);
      expect(reader.positions.map(({ offset }) => offset)).toEqual([position, 2]);
      stuck.resolve(undefined);
      await node.sleep(3000);
      expect(seen.finished).toEqual([0, 1, ...range(count)]);
    });
  }

  scenario('passes markers and aborted records only behind finished ones', async (client) => {
    const topic = await node.topic(client, []);
    const write = (isAborted: boolean): Promise<unknown> =>
      client
        .transaction(async (tx) => {
          await tx.send(topic, { value: 'x' });
          await node.sleep(100);
          if (isAborted) throw FAILURE;
        })
        .catch(() => undefined)
        .then(() => node.sleep(100));
    for (const isAborted of [false, true, false, true]) await write(isAborted);
    const stuck = Promise.withResolvers<undefined>();
    const { seen, handler } = watched(({ offset }) => offset === 4 && stuck.promise);
    void (await open(client, topic)).run(handler, { concurrency: 2 });
    await node.sleep(3000);
    expect(await committed(client, topic)).toBe(4);
    stuck.resolve(undefined);
    await node.sleep(3000);
    expect([seen.finished, await committed(client, topic)]).toEqual([[0, 4], 8]);
  });

  scenario('without autoCommit, commits what has finished at commit()', async (client) => {
    const topic = await topicOf(client, ['abcd']);
    const reader = await open(client, topic, { autoCommit: false });
    void reader.run(({ offset }) => offset === 2 && FOREVER, { concurrency: 4 });
    await node.sleep(3000);
    await expect(committed(client, topic).catch(() => undefined)).resolves.toBeUndefined();
    await reader.commit();
    expect(await committed(client, topic)).toBe(2);
  });

  scenario('rejects whatever could commit a running record, until it has ended', async (client) => {
    const topic = await topicOf(client, ['ab']);
    const consumer = await open(client, topic, { autoCommit: false });
    const running = consumer.run(() => undefined);
    const calls = [
      () => consumer.commit([{ topic, partition: 0, offset: 2 }]),
      () => client.transaction(() => undefined, { consumer }),
      () => take(consumer),
      () => consumer.run(() => undefined),
    ];
    for (const call of calls) await expect(call()).rejects.toThrow(/during (its )?run\(\)/);
    await node.sleep(1000);
    consumer.stop();
    await running;
    for (const call of calls) await call();
    expect(await committed(client, topic)).toBe(2);
  });

  scenario(
    'starts no waiting record of a paused partition, and frees its worker',
    async (client) => {
      const topic = await topicOf(client, ['aaa', '']);
      const reader = await open(client, topic);
      const { seen, handler } = watched(() => node.sleep(1000));
      void reader.run(handler, { concurrency: 2 });
      await node.sleep(500);
      if (reader instanceof Subscription) reader.pause([{ topic, partition: 0 }]);
      else reader.pause([0]);
      await node.sleep(1000);
      await (await client.producer({ topic, partition: 1 })).sendValues(['x', 'y']);
      await node.sleep(3000);
      expect([seen.finished, seen.peakCount]).toEqual([[0, 0, 1], 2]);
      reader.resume();
      await node.sleep(3000);
      expect(seen.finished).toEqual([0, 0, 1, 1, 2]);
    },
  );

  scenario('after a seek, waits for the running record, and does not count it', async (client) => {
    const topic = await topicOf(client, ['baaa']);
    const reader = await open(client, topic);
    const delaysMs = [0, 3000, 60_000];
    const { seen, handler } = watched(() => node.sleep(delaysMs.shift() ?? 0));
    void reader.run(handler, { concurrency: 2 });
    await node.sleep(500);
    await reader.seek(1);
    await node.sleep(1000);
    expect(seen.started).toEqual([0, 1]);
    await node.sleep(5000);
    expect([seen.started, await committed(client, topic)]).toEqual([[0, 1, 1], 1]);
  });

  scenario('repeats a finished record whose buffered send has failed', async (client) => {
    const topic = await topicOf(client, ['abc']);
    const output = await node.topic(client, []);
    await client.admin.alterTopic(output, {
      configs: { 'message.timestamp.before.max.ms': 60_000 },
    });
    const producer = await client.producer({ topic: output });
    const timestamps = [1];
    const reader = await open(client, topic);
    void reader.run(async ({ key }) => {
      const timestampMs = timestamps.pop();
      await producer.send({ value: key, ...(timestampMs === undefined ? {} : { timestampMs }) });
      await node.sleep(100);
    });
    await node.sleep(5000);
    const sent = await take(await client.consumer({ topic: output, until: 'latest' }));
    expect([sent, await committed(client, topic)]).toEqual([['a', 'b', 'c'], 3]);
  });
});

describe('a standalone consumer', () => {
  scenario('ends at `until` once its retries have succeeded', async (client) => {
    const topic = await topicOf(client, ['abc']);
    const consumer = await client.consumer({ topic, until: 'latest' });
    const { seen, handler } = watched(failing(0, 3));
    await consumer.run(handler, { concurrency: 4 });
    expect(seen.finished).toEqual([1, 2, 0]);
  });

  scenario('follows a seek of its last handler before it ends', async (client) => {
    const consumer = await client.consumer({
      topic: await topicOf(client, ['ab']),
      until: 'latest',
    });
    const targets = [0];
    const { seen, handler } = watched(async ({ offset }) => {
      await node.sleep(100 * offset);
      for (const to of offset === 1 ? targets.splice(0) : []) await consumer.seek(to);
    });
    await consumer.run(handler, { concurrency: 4 });
    expect(seen.finished.sort()).toEqual([0, 0, 1, 1]);
  });

  scenario(
    'throws at a malformed record after the earlier ones, and can skip it',
    async (client) => {
      const topic = await node.topic(client, ['1', '2', '{', '4']);
      const consumer = await client.consumer({ topic, until: 'latest', valueDeserializer: json() });
      const values: unknown[] = [];
      const run = (): Promise<void> =>
        consumer.run(({ value }) => node.sleep(100).then(() => values.push(value)), {
          concurrency: 4,
        });
      await expect(run()).rejects.toMatchObject({ code: 'MALFORMED', details: { offset: 2 } });
      expect([values, consumer.positions]).toEqual([[1, 2], [{ partition: 0, offset: 2 }]]);
      await consumer.seek(3);
      await run();
      expect(values).toEqual([1, 2, 4]);
    },
  );

  scenario('orders by the bytes of a key that is deserialized to an object', async (client) => {
    const topic = await topicOf(client, ['aab']);
    const keyDeserializer = { deserialize: () => Promise.resolve({}) };
    const consumer = await client.consumer({ topic, until: 'latest', keyDeserializer });
    const started: number[] = [];
    await consumer.run(({ offset }) => started.push(offset) && node.sleep(100), { concurrency: 4 });
    expect(started).toEqual([0, 2, 1]);
  });

  scenario("throws its signal's reason, also while it retries its last record", async (client) => {
    const topic = await topicOf(client, ['a']);
    const stop = new AbortController();
    const consumer = await client.consumer({ topic, until: 'latest', signal: stop.signal });
    void node.sleep(1000).then(() => stop.abort(FAILURE));
    await expect(consumer.run(failing(0), { concurrency: 2 })).rejects.toBe(FAILURE);
    expect(consumer.positions).toEqual([{ partition: 0, offset: 0 }]);
  });

  scenario('checks its arguments', async (client) => {
    const consumer = await client.consumer({ topic: await topicOf(client, ['']) });
    await expect(consumer.run({} as never)).rejects.toThrow('The handler of run()');
    async function* generator(record: ConsumedRecord): AsyncGenerator {
      yield await Promise.resolve(record);
    }
    await expect(consumer.run(generator)).rejects.toThrow('not a generator');
    await expect(consumer.run(String, { concurrency: 0 })).rejects.toThrow('concurrency');
  });
});

describe('a rebalance', () => {
  async function join(topic: string, work: (record: ConsumedRecord) => unknown): Promise<Client> {
    const client = node.client();
    const subscription = await client.subscribe({ topics: [topic], group: topic });
    void subscription.run(work, { concurrency: 32 });
    return client;
  }

  scenario('hands records over without a repeat, a gap or an overlap', async (client) => {
    const keys = 'aaabcaadeb'.repeat(40);
    const topic = await topicOf(client, [keys, keys, keys, keys]);
    const steps = new Map<string, number[]>();
    const members = new Set<number>();
    const handler = (member: number) => async (record: ConsumedRecord) => {
      const name = `${record.partition}/${String(record.key)}`;
      steps.set(name, [...(steps.get(name) ?? []), record.offset]);
      members.add(member);
      await node.sleep(30 + (record.offset % 3) * 10);
      steps.get(name)?.push(record.offset);
    };
    const first = await join(topic, handler(1));
    await node.sleep(500);
    const second = await join(topic, handler(2));
    await node.sleep(2000);
    await first.close();
    await node.sleep(40_000);
    await second.close();
    expect([steps.size, members.size, node.warnings]).toEqual([20, 2, []]);
    for (const [name, offsets] of steps) {
      const own = range(keys.length).filter((at) => name.endsWith(keys[at] ?? ''));
      expect(offsets).toEqual(own.flatMap((at) => [at, at]));
    }
  });

  for (const [what, work, waitMs] of [
    ['fails', failing(1), 5000],
    ['hangs', ({ offset }: ConsumedRecord) => offset === 1 && FOREVER, 35_000],
  ] as const) {
    scenario(`gives a record that ${what} to the next owner`, async (client) => {
      const topic = await topicOf(client, ['abc', 'abc']);
      const first = await join(topic, work);
      await node.sleep(500);
      const { seen, handler } = watched();
      const second = await join(topic, handler);
      await node.sleep(waitMs);
      for (const member of [first, second]) member.abort();
      expect(seen.finished).toEqual([1, 2]);
    });
  }
});
