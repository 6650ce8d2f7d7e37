/** Readers whose topic is deleted, and created again under the same name. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { sleep } from '../../base/system/clock.ts';
import { JobCluster } from '../../node/testing/jobCluster.ts';
import type { Client } from '../client.ts';

const RECORD_COUNT = 40;
const world = new JobCluster(1);
beforeAll(async () => {
  await world.start();
  await world.pass(2000);
});
afterEach(() => world.abortClients());

async function fill(topic: string, tag: string, count: number): Promise<void> {
  const client = world.newClient();
  await client.admin.createTopic({ name: topic });
  const producer = await client.producer({ topic });
  for (let at = 0; at < count; at += 1) await producer.deliver({ value: tag.padEnd(1000) });
}

async function recreate(topic: string): Promise<void> {
  await world.newClient().admin.deleteTopic(topic);
  await fill(topic, 'new', 2 * RECORD_COUNT);
}

const SMALL = { fetchBytes: 4096, maxBufferedBytes: 4096 };
const READERS = {
  consumer: (client: Client, topic: string, autoCommit = true) =>
    client.consumer({ topic, group: topic, autoCommit, ...SMALL }),
  subscription: (client: Client, topic: string, autoCommit = true) =>
    client.subscribe({ topics: [topic], group: topic, autoCommit, ...SMALL }),
};
const KINDS = ['consumer', 'subscription'] as const;

test.each(KINDS)('a %s does not continue at its old offset', async (kind) => {
  const topic = `read-${kind}`;
  const tags: string[] = [];
  const read = async (): Promise<void> => {
    await fill(topic, 'old', RECORD_COUNT);
    for await (const { value } of await READERS[kind](world.newClient(), topic)) {
      if (tags.push(String(value).trim()) === 3) await recreate(topic);
      if (tags.at(-1) === 'new') return;
    }
  };
  await expect(world.wait(read())).rejects.toMatchObject({
    code: expect.stringMatching(/^(TOPIC|PARTITION)_NOT_FOUND$/),
  });
  expect(new Set(tags)).toEqual(new Set(['old']));
});

test.each(KINDS.flatMap((kind) => [[kind, 'commit'] as const, [kind, 'transaction'] as const]))(
  "a %s's %s does not make its group skip the new records",
  async (kind, how) => {
    const topic = `${how}-${kind}`;
    const client = world.newClient();
    const read = async (): Promise<void> => {
      await fill(topic, 'old', RECORD_COUNT);
      const reader = await READERS[kind](client, topic, false);
      await reader[Symbol.asyncIterator]().next();
      await recreate(topic);
      const options = { transactionalId: topic, consumer: reader };
      await (how === 'commit' ? reader.commit() : client.transaction(() => undefined, options));
    };
    await world.wait(read());
    expect(world.metadata.groups.get(topic)?.get(topic)).toBeUndefined();
  },
);

test.each(KINDS)("a %s that has read nothing does not use its group's old offset", async (kind) => {
  const topic = `unread-${kind}`;
  const read = async (): Promise<void> => {
    await fill(topic, 'old', RECORD_COUNT);
    const first = await READERS.consumer(world.newClient(), topic, false);
    await first.commit([{ partition: 0, offset: 30 }]);
    await first.close();
    const client = world.newClient();
    const reader = await (kind === 'consumer'
      ? READERS.consumer(client, topic)
      : client.subscribe({ topics: [topic], group: topic, onAssigned: (_, own) => own.pause() }));
    reader.pause();
    const next = reader[Symbol.asyncIterator]().next();
    await sleep(world.clock, 10_000); // a subscription joins its group
    await recreate(topic);
    reader.resume();
    await next.finally(() => reader.close());
  };
  await expect(world.wait(read())).rejects.toMatchObject({
    code: expect.stringMatching(/^(TOPIC|PARTITION)_NOT_FOUND$/),
  });
  expect(world.metadata.groups.get(topic)?.get(topic)).toBeUndefined();
});
