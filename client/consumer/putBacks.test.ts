/** When a record counts as done, for every kind of reader and loop, against real nodes. */
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { type Client, json } from '../index.ts';
import { OPENS, type Reader, committed } from '../testing/groupReaders.ts';
import { SmallCluster, take } from '../testing/smallCluster.ts';

const node = new SmallCluster();
beforeAll(() => node.start());
beforeEach(() => {
  node.warnings.length = 0;
});

function scenario(name: string, run: (client: Client) => Promise<void>): void {
  test(name, node.program(run));
}

type Loop = (reader: Reader, handle: (offset: number) => unknown) => Promise<void>;

const VALUES = ['a', 'b', 'c', 'd'];
const FAILURE = new Error('The database is down');
/** With the first record that a failure at offset 2 puts back. */
const LOOPS: [string, Loop, number][] = [
  [
    'records',
    async (reader, handle) => {
      for await (const { offset } of reader) await handle(offset);
    },
    2,
  ],
  [
    'batches',
    async (reader, handle) => {
      for await (const batch of reader.batches())
        for (const { offset } of batch.toRecords()) await handle(offset);
    },
    0,
  ],
];

function failAtTwo(offset: number): void {
  if (offset === 2) throw FAILURE;
}

describe.each(OPENS)('%s', (_, open) => {
  describe.each(LOOPS)('that loops over %s', (__, loop, putBack) => {
    const endings: [string, (reader: Reader) => Promise<unknown>][] = [
      ['close()', (reader) => reader.close()],
      ['disposal', (reader) => reader[Symbol.asyncDispose]()],
      ['commit()', (reader) => reader.commit()],
      ['a pause for automatic commits', (reader) => node.sleep(3000).then(() => reader.close())],
    ];
    for (const [name, end] of endings) {
      scenario(`does not commit a failed record at ${name}`, async (client) => {
        const topic = await node.topic(client, VALUES);
        const reader = await open(client, topic);
        await expect(loop(reader, failAtTwo)).rejects.toBe(FAILURE);
        await end(reader);
        expect(await committed(client, topic)).toBe(putBack);
      });
    }

    scenario('gets a failed record again in the next loop', async (client) => {
      const topic = await node.topic(client, VALUES);
      const reader = await open(client, topic);
      await expect(loop(reader, failAtTwo)).rejects.toBe(FAILURE);
      const seen: number[] = [];
      await loop(reader, (offset) => seen.push(offset) && offset === 3 && reader.stop());
      await reader.close();
      expect(seen).toEqual([0, 1, 2, 3].slice(putBack));
      expect([await committed(client, topic), node.warnings]).toEqual([4, []]);
    });

    scenario('does not commit a record that fails after stop()', async (client) => {
      const topic = await node.topic(client, VALUES);
      const reader = await open(client, topic);
      const handle = (offset: number): void => {
        if (offset === 2) reader.stop(); // as on SIGTERM
        failAtTwo(offset);
      };
      await expect(loop(reader, handle)).rejects.toBe(FAILURE);
      await reader.close();
      expect(await committed(client, topic)).toBe(putBack);
    });

    scenario('does not commit a record that is running at close()', async (client) => {
      const topic = await node.topic(client, VALUES);
      const reader = await open(client, topic);
      const looping = loop(reader, (offset) => offset === 2 && node.sleep(5000));
      await node.sleep(1000);
      await reader.close();
      await looping;
      expect(await committed(client, topic)).toBe(putBack);
    });

    scenario('backs off from a record that keeps failing, and reads others', async (client) => {
      const topic = await node.topic(client, VALUES, ['x']);
      const reader = await open(client, topic);
      const endMs = node.nowMs + 5000;
      let attemptCount = 0;
      for (; node.nowMs < endMs && attemptCount < 100; attemptCount += 1)
        await expect(loop(reader, failAtTwo)).rejects.toBe(FAILURE);
      expect(attemptCount).toBeGreaterThanOrEqual(8);
      expect(attemptCount).toBeLessThanOrEqual(9);
      expect(reader.positions.map(({ offset }) => offset)).toEqual([putBack, 1]);
    });

    scenario('warns once if its loops keep ending at one record', async (client) => {
      const topic = await node.topic(client, VALUES);
      const reader = await open(client, topic);
      const counts: number[] = [];
      for (let run = 0; run < 5; run += 1) {
        await expect(loop(reader, failAtTwo)).rejects.toBe(FAILURE);
        counts.push(node.warnings.length);
      }
      expect(counts).toEqual([0, 0, 1, 1, 1]);
      expect(node.warnings[0]).toContain(`ended at offset ${putBack} of ${topic}/0`);
    });
  });

  scenario('keeps a record that it has committed before a break', async (client) => {
    const topic = await node.topic(client, VALUES);
    const reader = await open(client, topic);
    for await (const { offset } of reader) {
      if (offset < 1) continue;
      await reader.commit();
      break;
    }
    expect(await take(reader, 1)).toEqual(['c']);
    await reader.commit([{ topic, partition: 0, offset: 3 }]);
    await reader.close();
    expect([await committed(client, topic), node.warnings]).toEqual([3, []]);
  });

  scenario('can commit a part of a batch after a break, by its offset', async (client) => {
    const topic = await node.topic(client, VALUES);
    const reader = await open(client, topic);
    for await (const batch of reader.batches()) if (batch.recordsCount === 4) break;
    await reader.commit([{ topic, partition: 0, offset: 3 }]);
    expect(await take(reader, 1)).toEqual(['d']);
    await reader.close();
    expect(await committed(client, topic)).toBe(3);
  });

  scenario('does not warn of the rest of a batch whose first part it commits', async (client) => {
    const topic = await node.topic(client, VALUES);
    const reader = await open(client, topic);
    for await (const { partition } of reader.batches()) {
      await reader.commit([{ topic, partition, offset: 3 }]);
      break;
    }
    await reader.close();
    expect([await committed(client, topic), node.warnings]).toEqual([3, []]);
  });

  scenario('warns if a commit or close() leaves out a record that was put back', async (client) => {
    const topic = await node.topic(client, VALUES);
    const stuck = await open(client, topic);
    await take(stuck, 1);
    await stuck.close();
    const late = await open(client, topic);
    await take(late, 2);
    await late.commit();
    await late.close();
    expect(node.warnings).toEqual(
      [0, 1, 1].map((at) => expect.stringContaining(`offset ${at} of ${topic}/0 and put it back`)),
    );
  });

  scenario('warns if close() leaves out a record that a loop still holds', async (client) => {
    const topic = await node.topic(client, VALUES);
    const reader = await open(client, topic);
    await reader[Symbol.asyncIterator]().next();
    await reader.close();
    expect(node.warnings).toEqual([expect.stringContaining(`offset 0 of ${topic}/0 is not done`)]);
  });

  scenario('rejects a next() while another is pending, and loses no record', async (client) => {
    const topic = await node.topic(client, []);
    const reader = await open(client, topic);
    const records = reader[Symbol.asyncIterator]();
    await Promise.race([records.next(), node.sleep(200)]);
    const second = records.next().catch((error: unknown) => error);
    await (await client.producer({ topic })).deliver({ value: 'x' });
    await reader.commit();
    expect(await committed(client, topic)).toBe(0);
    expect(await second).toMatchObject({ code: 'INVALID_CONFIG' });
    await expect(records.next()).rejects.toThrow('while an earlier call is pending');
    expect(await take(reader, 1)).toEqual(['x']);
  });

  scenario('puts back the record of a next() that another has overlapped', async (client) => {
    const topic = await node.topic(client, VALUES);
    const reader = await open(client, topic);
    const records = reader[Symbol.asyncIterator]();
    await records.next();
    await expect(Promise.all([records.next(), records.next()])).rejects.toThrow('is pending');
    await reader.commit();
    expect(await committed(client, topic)).toBe(1);
    expect(await take(reader, 3)).toEqual(['b', 'c', 'd']);
  });

  scenario('serves a poll that awaits the same next() again after a timeout', async (client) => {
    const topic = await node.topic(client, []);
    const records = (await open(client, topic))[Symbol.asyncIterator]();
    const producer = await client.producer({ topic });
    for (const offset of [0, 1]) {
      const next = records.next();
      expect(await Promise.race([next, node.sleep(200)])).toBeUndefined();
      await producer.deliver({ value: 'x' });
      expect((await next).value).toMatchObject({ offset });
    }
  });

  scenario('rejects a forEach() callback that returns a promise', async (client) => {
    const topic = await node.topic(client, VALUES);
    const reader = await open(client, topic);
    const visit = (): unknown => node.sleep(10);
    const loop = async (): Promise<void> => {
      for await (const batch of reader.batches()) {
        reader.stop();
        batch.forEach(visit);
      }
    };
    await expect(loop()).rejects.toThrow('forEach() cannot wait');
    await reader.close();
    expect(await committed(client, topic)).toBe(0);
  });

  scenario('accepts a forEach() callback that returns the promise of a send', async (client) => {
    const topic = await node.topic(client, VALUES);
    const output = await node.topic(client, []);
    const reader = await open(client, topic);
    const producer = await client.producer({
      topic: output,
      batchBytes: 1024,
      maxBufferedBytes: 2048,
    });
    const results: unknown[] = [];
    for await (const batch of reader.batches()) {
      batch.forEach(
        (): unknown => (results[results.length] = producer.sendValue('x'.repeat(1000))),
      );
      await client.transaction((tx) =>
        batch.forEach((): unknown => tx.send(output, { value: 'tx' })),
      );
      reader.stop();
    }
    await reader.close();
    expect(results.at(-1)).toBeInstanceOf(Promise);
    expect(await take(await client.consumer({ topic: output, until: 'latest' }))).toHaveLength(8);
  });

  scenario('takes the record of an abandoned loop back, and ends that loop', async (client) => {
    const topic = await node.topic(client, VALUES);
    const reader = await open(client, topic);
    const abandoned = reader[Symbol.asyncIterator]();
    await abandoned.next();
    expect(await take(reader, 2)).toEqual(['a', 'b']);
    expect((await abandoned.next()).done).toBe(true);
    await reader.close();
    expect(await committed(client, topic)).toBe(1);
  });

  scenario('gives no record to a waiting loop that a newer one has replaced', async (client) => {
    const topic = await node.topic(client, []);
    const reader = await open(client, topic);
    const older = take(reader, 1);
    const newer = node.sleep(100).then(() => take(reader, 1));
    expect(await older).toEqual([]);
    await (await client.producer({ topic })).deliver({ value: 'x' });
    expect(await newer).toEqual(['x']);
  });

  scenario('commits all records of a loop that runs within a transaction', async (client) => {
    const topic = await node.topic(client, VALUES);
    const consumer = await open(client, topic, { autoCommit: false });
    const run = (): Promise<string[]> => client.transaction(() => take(consumer, 2), { consumer });
    expect([await run(), await committed(client, topic)]).toEqual([['a', 'b'], 2]);
    expect([await run(), await committed(client, topic)]).toEqual([['c', 'd'], 4]);
  });

  scenario('aborts a transaction that follows a loop which put a record back', async (client) => {
    const topic = await node.topic(client, VALUES);
    const consumer = await open(client, topic, { autoCommit: false });
    await take(consumer, 2);
    await expect(client.transaction(() => undefined, { consumer })).rejects.toMatchObject({
      code: 'INVALID_CONFIG',
      details: { outcome: 'aborted' },
    });
    expect(await take(consumer, 4)).toEqual(VALUES);
  });
});

describe('client.close()', () => {
  scenario("waits for a subscription's record, which may still use the client", async (client) => {
    const topic = await node.topic(client, VALUES);
    const output = await node.topic(client, []);
    const own = node.client();
    const subscription = await own.subscribe({ topics: [topic], group: topic });
    const looping = (async () => {
      for await (const { value } of subscription) {
        await node.sleep(5000);
        await (await own.producer({ topic: output })).send({ value });
      }
    })();
    await node.sleep(1000);
    await own.close();
    await looping;
    expect(await take(await client.consumer({ topic: output, until: 'latest' }))).toEqual(['a']);
    expect(await committed(client, topic)).toBe(1);
  });

  scenario('gives up on a loop that awaits it, and says so', async (client) => {
    const topic = await node.topic(client, VALUES);
    const own = node.client();
    for await (const { offset } of await own.subscribe({ topics: [topic], group: topic }))
      if (offset === 1) await own.close();
    expect(await committed(client, topic)).toBe(1);
    expect(node.warnings).toEqual([
      expect.stringContaining('call stop() instead'),
      expect.stringContaining('offset 1'),
    ]);
  });

  scenario('waits for a record no longer than its timeout', async (client) => {
    const topic = await node.topic(client, VALUES);
    const own = node.client();
    await (await own.subscribe({ topics: [topic], group: topic })).batches().next();
    const startMs = node.nowMs;
    await expect(own.close({ timeoutMs: 1000 })).rejects.toMatchObject({ code: 'TIMED_OUT' });
    expect(node.nowMs - startMs).toBeLessThan(5000);
  });
});

describe('a retry', () => {
  scenario('gets its record from the batch that it has, without a fetch', async (client) => {
    const topic = await node.topic(client, VALUES);
    const consumer = await client.consumer({ topic });
    await take(consumer, 1);
    await client.admin.deleteRecords(topic, 0, VALUES.length);
    await (await client.producer({ topic })).deliver({ value: 'fetched' });
    for (let run = 0; run < 8; run += 1) expect(await take(consumer, 1)).toEqual(['a']);
  });

  scenario('is not delayed after progress, a commit or a seek', async (client) => {
    const topic = await node.topic(client, VALUES);
    const consumer = await client.consumer({ topic, group: topic });
    const fail = async (): Promise<void> => {
      for (let run = 0; run < 8; run += 1) await take(consumer, 1);
    };
    const timeOf = async (count: number): Promise<number> => {
      const startMs = node.nowMs;
      await take(consumer, count);
      return node.nowMs - startMs;
    };
    await fail();
    await consumer.commit([{ partition: 0, offset: 1 }]);
    expect([await timeOf(2), await timeOf(2)]).toEqual([0, 0]);
    await fail();
    await consumer.seek(0);
    expect(await timeOf(1)).toBeLessThan(100);
  });

  scenario('backs off from a malformed record, and from aborting transactions', async (client) => {
    const topic = await node.topic(client, VALUES);
    const malformed = await client.consumer({ topic, valueDeserializer: json() });
    const consumer = await client.consumer({ topic, group: topic, autoCommit: false });
    const abort = (): Promise<unknown> => take(consumer, 2).then(() => Promise.reject(FAILURE));
    for (const attempt of [() => take(malformed), () => client.transaction(abort, { consumer })]) {
      const startMs = node.nowMs;
      for (let run = 0; run < 8; run += 1) await expect(attempt()).rejects.toThrow();
      expect(node.nowMs - startMs).toBeGreaterThan(3000);
    }
  });
});
