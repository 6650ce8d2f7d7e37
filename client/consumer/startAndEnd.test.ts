/** No record is missed where a reader starts or ends, against real nodes. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { Client, Consumer, StartAt, Subscription } from '../index.ts';
import { SmallCluster, take } from '../testing/smallCluster.ts';

const node = new SmallCluster();
beforeAll(() => node.start());

function scenario(name: string, run: (client: Client) => Promise<void>): void {
  test(name, node.program(run));
}

type Open = (
  client: Client,
  topic: string,
  options: { from?: StartAt; autoCommit?: boolean },
) => Promise<Consumer | Subscription>;

const OPENS: [string, Open][] = [
  [
    'a standalone consumer',
    (client, topic, more) => client.consumer({ topic, group: topic, ...more }),
  ],
  [
    'a subscription',
    (client, topic, more) => client.subscribe({ topics: [topic], group: topic, ...more }),
  ],
];

describe.each(OPENS)('%s', (_, open) => {
  scenario(
    'that starts at a time, or seeks one, gets later records with older times',
    async (client) => {
      const topic = await node.topic(client, []);
      const producer = await client.producer({ topic });
      const time = { type: 'time', timestampMs: 2000 } as const;
      for (const timestampMs of [1000, 3000])
        void producer.send({ value: `${timestampMs}`, timestampMs });
      await producer.flush();
      const reader = await open(client, topic, { from: time });
      await producer.deliver({ value: 'late', timestampMs: 500 });
      await producer.deliver({ value: 'last' });
      expect(await take(reader, 3)).toEqual(['3000', 'late', 'last']);
      await reader.seek(time);
      expect(await take(reader, 3)).toEqual(['3000', 'late', 'last']);
    },
  );

  scenario(
    'reads a partition from its start that was added while its group was stopped',
    async (client) => {
      const topic = await node.topic(client, ['old']);
      await (await open(client, topic, { from: 'latest' })).close();
      await client.admin.alterTopic(topic, { partitions: 2 });
      await (await node.client().producer({ topic, partition: 1 })).deliver({ value: 'new' });
      const reader = await open(client, topic, { from: 'latest' });
      expect(reader.positions.map(({ offset }) => offset)).toEqual([1, 0]);
      expect(await take(reader, 1)).toEqual(['new']);
    },
  );

  scenario(
    'replays no history of partitions that its first commit has left out',
    async (client) => {
      const topic = await node.topic(client, ['old'], ['old']);
      const first = await open(client, topic, { from: 'latest', autoCommit: false });
      const producer = await client.producer({ topic });
      for (const partition of [0, 1]) await producer.deliver({ partition, value: 'new' });
      await take(first, 1);
      await first.commit([{ topic, partition: 0, offset: 1 }]);
      await first.close();
      const second = await open(client, topic, { from: 'latest', autoCommit: false });
      expect(second.positions.map(({ offset }) => offset)).toEqual([1, 1]);
    },
  );

  scenario('starts at the new end each time if it never commits', async (client) => {
    const topic = await node.topic(client, ['old']);
    await (await open(client, topic, { from: 'latest', autoCommit: false })).close();
    await (await client.producer({ topic })).deliver({ value: 'missed' });
    const second = await open(client, topic, { from: 'latest', autoCommit: false });
    expect(second.positions).toMatchObject([{ offset: 2 }]);
  });

  scenario('follows `from` if its group has offsets only in other topics', async (client) => {
    const topic = await node.topic(client, ['old']);
    const other = await node.topic(client, []);
    await client.admin.resetGroupOffsets(topic, { topic: other, to: 'earliest' });
    expect((await open(client, topic, { from: 'latest' })).positions).toMatchObject([
      { offset: 1 },
    ]);
  });

  scenario('commits where its idle partitions start with its first transaction', async (client) => {
    const topic = await node.topic(client, ['old'], ['old']);
    const consumer = await open(client, topic, { from: 'latest', autoCommit: false });
    await (await client.producer({ topic, partition: 0 })).deliver({ value: 'new' });
    await client.transaction(() => take(consumer, 1), { consumer });
    const offsets = await client.admin.listGroupOffsets(topic);
    expect(offsets.map(({ offset }) => offset)).toEqual([2, 1]);
  });

  scenario('warns of deleted records without onSkipped', async (client) => {
    const topic = await node.topic(client, ['a', 'b', 'c']);
    await client.admin.resetGroupOffsets(topic, { topic, to: 'earliest' });
    await client.admin.deleteRecords(topic, 0, 2);
    expect(await take(await open(client, topic, {}), 1)).toEqual(['c']);
    expect(node.warnings).toContain(
      `Skipped 2 records that were deleted unread (${topic}/0, offsets 0 to 1)`,
    );
  });
});

describe('readers that share the partitions of a new group', () => {
  const offsetsOf = async ({ admin }: Client, group: string): Promise<unknown[]> =>
    (await admin.listGroupOffsets(group)).map(({ offset }) => offset);

  scenario("skip history with 'latest', but not a later partition", async (client) => {
    const topic = await node.topic(client, ['old'], ['old'], ['old']);
    const startOf = async (partition: number): Promise<unknown> => {
      const options = { topic, group: topic, from: 'latest', partitions: [partition] } as const;
      return (await client.consumer(options)).positions[0]?.offset;
    };
    expect([...(await Promise.all([startOf(0), startOf(1)])), await startOf(2)]).toEqual([1, 1, 1]);
    await client.admin.alterTopic(topic, { partitions: 4 });
    await (await node.client().producer({ topic, partition: 3 })).deliver({ value: 'new' });
    expect(await startOf(3)).toBe(0);
  });

  scenario("skip nothing after a crash because a later one starts at 'latest'", async (client) => {
    const topic = await node.topic(client, ['old'], ['a', 'b']);
    const options = { topic, group: topic, until: 'latest' } as const;
    const crashing = await client.consumer({ ...options, partitions: [1] });
    await (await client.consumer({ ...options, partitions: [0], from: 'latest' })).close();
    crashing.abort();
    expect(await take(await client.consumer({ ...options, partitions: [1] }))).toEqual(['a', 'b']);
  });

  for (const order of [['latest', 'earliest'] as const, ['earliest', 'latest'] as const]) {
    scenario(`each follow their own \`from\`: ${order.join(', then ')}`, async (client) => {
      const topic = await node.topic(client, ['old'], ['old'], ['unread']);
      for (const [partition, from] of order.entries()) {
        const options = { topic, group: topic, from, until: 'latest' } as const;
        await using consumer = await client.consumer({ ...options, partitions: [partition] });
        expect(await take(consumer)).toEqual(from === 'latest' ? [] : ['old']);
      }
      expect(await offsetsOf(client, topic)).toEqual([1, 1]);
    });
  }

  scenario('each start at the offset that they name', async (client) => {
    const topic = await node.topic(client, ['a', 'b'], ['a', 'b']);
    for (const partition of [0, 1]) {
      const from = { type: 'offset', offset: 1 } as const;
      const options = { topic, group: topic, from, until: 'latest' } as const;
      await using consumer = await client.consumer({ ...options, partitions: [partition] });
      expect(await take(consumer)).toEqual(['b']);
    }
  });

  const commits: [string, (client: Client, member: Subscription) => Promise<unknown>][] = [
    ['commit()', (_, member) => member.commit()],
    ['transaction', (client, consumer) => client.transaction(() => undefined, { consumer })],
  ];
  for (const [name, commit] of commits) {
    scenario(
      `commit all starts with the first ${name}, and overwrite no progress`,
      async (client) => {
        const topic = await node.topic(client, ['old'], ['old']);
        const options = {
          topics: [topic],
          group: topic,
          from: 'latest',
          autoCommit: false,
        } as const;
        const members = [await client.subscribe(options), await client.subscribe(options)];
        await node.sleep(5000);
        const producer = await client.producer({ topic });
        const expected = [1, 1];
        for (const member of members) {
          const { partition = 0 } = member.positions[0] ?? {};
          await producer.deliver({ partition, value: 'new' });
          await member[Symbol.asyncIterator]().next();
          await commit(client, member);
          expected[partition] = 2;
          expect(await offsetsOf(client, topic)).toEqual(expected);
        }
        expect(expected).toEqual([2, 2]);
      },
    );
  }
});

scenario('a loop after a failed onSkipped does not pass the deleted records', async (client) => {
  const topic = await node.topic(client, ['a', 'b', 'c']);
  await client.admin.resetGroupOffsets(topic, { topic, to: 'earliest' });
  await client.admin.deleteRecords(topic, 0, 2);
  const onSkipped = (): Promise<void> => Promise.reject(new Error('Not without me'));
  const consumer = await client.consumer({ topic, group: topic, onSkipped });
  for (let run = 0; run < 2; run += 1)
    await expect(take(consumer, 1)).rejects.toThrow('Not without me');
});

describe('behind an open transaction', () => {
  /** Writes the key "open" in a transaction that its process never ends. */
  async function crashInTransaction(topic: string): Promise<void> {
    const client = node.client();
    const work = async (tx: Parameters<Parameters<Client['transaction']>[0]>[0]): Promise<void> => {
      await tx.send(topic, { key: 'open', value: 'open' });
      await new Promise(() => undefined);
    };
    void client.transaction(work);
    await node.sleep(1000);
    client.abort();
  }

  const record = { key: 'k', value: 'committed' };
  const writes: [string, (client: Client, topic: string) => Promise<unknown>][] = [
    ['a transaction', (client, topic) => client.transaction((tx) => tx.send(topic, record))],
    [
      'a plain producer',
      async (client, topic) => await (await client.producer({ topic })).deliver(record),
    ],
  ];
  for (const [name, write] of writes) {
    scenario(`a table and a read to the end have the write of ${name}`, async (client) => {
      const topic = await node.topic(client, []);
      const running = await client.table(topic);
      await crashInTransaction(topic);
      await write(client, topic);
      const results = await Promise.all([
        client.table(topic).then((table) => [...table.keys()]),
        running.sync().then(() => [...running.keys()]),
        client.consumer({ topic, until: 'latest' }).then(take),
      ]);
      expect(results).toEqual([['k'], ['k'], ['committed']]);
    });
  }

  scenario('nobody waits if only open transactions follow', async (client) => {
    const topic = await node.topic(client, []);
    await client.transaction(async (tx) => {
      await tx.send(topic, record);
      await node.sleep(100);
      await crashInTransaction(topic); // so the marker of this one follows it
    });
    await crashInTransaction(topic);
    const startMs = node.nowMs;
    expect([...(await client.table(topic)).keys()]).toEqual(['k']);
    expect(await take(await client.consumer({ topic, until: 'latest' }))).toEqual(['committed']);
    expect(node.nowMs - startMs).toBeLessThan(1000);
  });
});
