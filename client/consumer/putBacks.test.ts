/** When a record counts as done, for every kind of reader and loop, against real nodes. */
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import type { Client } from '../index.ts';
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
    await reader.close();
    expect([await committed(client, topic), node.warnings]).toEqual([2, []]);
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

  scenario(
    'warns if a commit, or a run that finished nothing, leaves a record out',
    async (client) => {
      const topic = await node.topic(client, VALUES);
      const stuck = await open(client, topic);
      await take(stuck, 1);
      await stuck.close();
      const late = await open(client, topic);
      await take(late, 2);
      await late.commit();
      expect(node.warnings).toEqual(
        [0, 1].map((at) => expect.stringContaining(`offset ${at} of ${topic}/0 and put it back`)),
      );
    },
  );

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
    expect(node.warnings).toEqual([expect.stringContaining('call stop() instead')]);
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
