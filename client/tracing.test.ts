/** Every way to receive a record is published on a channel. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, tracingChannel, unsubscribe } from 'node:diagnostics_channel';
import { beforeAll, expect, test } from '@jest/globals';
import type { Client, TraceEvents, TraceSpans } from './index.ts';
import { SmallCluster, take } from './testing/smallCluster.ts';

const node = new SmallCluster();
beforeAll(() => node.start());

type Receive = (client: Client, topic: string) => Promise<unknown>;

const WAYS: readonly (readonly [name: string, hasGroup: boolean, receive: Receive])[] = [
  ['a consumer', false, async (client, topic) => take(await client.consumer({ topic }), 1)],
  [
    'the batches of a consumer',
    false,
    async (client, topic) => (await client.consumer({ topic })).batches().next(),
  ],
  [
    'a subscription',
    true,
    async (client, topic) => take(await client.subscribe({ group: topic, topics: [topic] }), 1),
  ],
  [
    'the batches of a subscription',
    true,
    async (client, topic) =>
      (await client.subscribe({ group: topic, topics: [topic] })).batches().next(),
  ],
  ['a table', false, (client, topic) => client.table(topic)],
  [
    'a queue',
    true,
    async (client, topic) => {
      const queue = await client.queue({ topic, group: topic });
      await queue.run(() => void queue.close());
    },
  ],
];

async function messagesOf(channel: string, work: () => Promise<unknown>): Promise<unknown[]> {
  const messages: unknown[] = [];
  const listener = (message: unknown): void => void messages.push(message);
  subscribe(channel, listener);
  await work().finally(() => unsubscribe(channel, listener));
  return messages;
}

for (const [name, hasGroup, receive] of WAYS) {
  test(
    `walrus:receive covers ${name}`,
    node.program(async (client) => {
      const topic = await node.topic(client, ['a']);
      const messages = await messagesOf('walrus:receive', () => receive(client, topic));
      const seen = (messages as TraceEvents['receive'][]).map(({ group, batch }) => ({
        group,
        records: [...batch.toRecords()],
      }));
      expect(seen).toMatchObject([
        {
          group: hasGroup ? topic : undefined,
          records: [{ topic, offset: 0, value: Buffer.from('a') }],
        },
      ]);
    }),
  );
}

test(
  "walrus:get covers the text protocol's GET",
  node.program(async (client) => {
    const topic = await node.topic(client, ['a']);
    using text = node.textClient();
    const get = () => text.send({ type: 'GET', topic });
    const messages = await messagesOf('walrus:get', () => get().then(get));
    expect(messages).toEqual([{ topic, value: Buffer.from('a') }]);
  }),
);

test(
  'walrus:job surrounds each call of a handler, with its error and its context',
  node.program(async (client) => {
    const topic = await node.topic(client, ['a']);
    const channel = tracingChannel<TraceSpans['job'], number>('walrus:job');
    const store = new AsyncLocalStorage<number>();
    const stored: unknown[] = [];
    const queue = await client.queue({ topic, group: topic, onError: () => undefined });
    channel.start.bindStore(store, ({ job }) => job.deliveryCount);
    const errors = await messagesOf('tracing:walrus:job:error', () =>
      queue.run(() => {
        if (stored.push(store.getStore()) === 1) throw new Error('Down.');
        void queue.close();
      }),
    ).finally(() => channel.start.unbindStore(store));
    expect(stored).toEqual([1, 2]);
    expect(errors).toMatchObject([
      { group: topic, job: { topic, offset: 0 }, error: { message: 'Down.' } },
    ]);
  }),
);
