/** Calls that overlap: none reports success for work that has failed, or is still under way. */
import { beforeAll, expect, test } from '@jest/globals';
import { WalrusError } from '../base/errors.ts';
import { FakeCluster } from './testing/fakeCluster.ts';
import { SmallCluster, take } from './testing/smallCluster.ts';

const world = new SmallCluster();
beforeAll(() => world.start());

const statusesOf = async (...calls: Promise<unknown>[]) =>
  (await Promise.allSettled(calls)).map(({ status }) => status);

async function rejecting(request: string) {
  const cluster = new FakeCluster(1);
  cluster.addTopic('t');
  const client = cluster.client();
  const producer = await cluster.until(client.producer({ topic: 't' }));
  const consumer = await cluster.until(client.consumer({ topic: 't', group: 'g' }));
  cluster.onRequest = ({ call }) =>
    call.name === request ? new WalrusError('NOT_AUTHORIZED', 'Scripted') : undefined;
  return { cluster, client, producer, consumer };
}

test('every flush that waits for a failed record rejects, and a later one does not', async () => {
  const { cluster, producer } = await rejecting('Produce');
  await producer.sendValue('a');
  expect(await cluster.until(statusesOf(producer.flush(), producer.flush()))).toEqual([
    'rejected',
    'rejected',
  ]);
  await cluster.until(producer.flush());
});

test('a client commits nothing if a flush concurrent with its close gets the failure', async () => {
  const { cluster, client, producer } = await rejecting('Produce');
  await producer.sendValue('a');
  expect(await cluster.until(statusesOf(producer.flush(), client.close()))).toEqual([
    'rejected',
    'rejected',
  ]);
  expect(cluster.count('CommitPositions')).toBe(0);
});

test("every close that overlaps a consumer's last commit gets its failure", async () => {
  const { cluster, client, consumer } = await rejecting('CommitPositions');
  expect(
    await cluster.until(statusesOf(consumer.close(), consumer.close(), client.close())),
  ).toEqual(['rejected', 'rejected', 'rejected']);
});

test(
  'a client waits for a subscription that is closing already',
  world.program(async (other) => {
    const topic = await world.topic(other, ['a', 'b']);
    const client = world.client();
    const member = await client.subscribe({
      topics: [topic],
      group: 'g',
      onRevoked: (_, self) => self.close(),
    });
    await take(member, 2);
    expect(await statusesOf(member.close(), client.close())).toEqual(['fulfilled', 'fulfilled']);
    expect(await other.admin.listGroupOffsets('g')).toMatchObject([{ offset: 1 }]);
  }),
);

test(
  'close with a timeout reports records that fail while a transaction ends',
  world.program(async (client) => {
    const topic = await world.topic(client, []);
    const producer = await client.producer({ topic });
    await client.admin.deleteTopic(topic);
    const transaction = client.transaction(() => world.sleep(3000));
    await producer.sendValue('a');
    await expect(client.close({ timeoutMs: 5000 })).rejects.toMatchObject({
      details: { failedRecords: 1 },
    });
    await transaction;
  }),
);

test(
  'close fails if a transaction leaves it no time to commit offsets',
  world.program(async (client) => {
    const transaction = statusesOf(client.transaction(() => world.sleep(3000)));
    await expect(client.close({ timeoutMs: 500 })).rejects.toThrow('still running');
    await transaction;
  }),
);
