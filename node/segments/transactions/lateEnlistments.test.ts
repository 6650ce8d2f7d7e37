/** T7: the library's partitions join its transactions late. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import type { Client } from '../../../client/client.ts';
import { sleep } from '../../../base/system/clock.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { JobCluster } from '../../testing/jobCluster.ts';
import { ADOPTION_INTERVAL_MS } from './lateEnlistments.ts';

const world = new JobCluster(1);
const ID = { transactionalId: 'late', timeoutMs: 2000 };

beforeAll(async () => {
  await world.start();
  await world.pass(2000);
});
afterEach(() => {
  world.abortClients();
  expect(world.cluster.bugs).toEqual([]);
});

/** A topic, and a client that has used it and knows its leader. */
async function setUp() {
  const { name: topic } = await world.create({});
  const client = world.newClient();
  await world.wait(client.transaction((tx) => tx.send(topic, { value: 'first' }), ID));
  await world.pass(500);
  const segment = () => unsealedSegment(world.metadata, topic, 0)!;
  const machine = world.cluster.machines[segment().leader.nodeId - 1]!;
  return { topic, client, machine, leader: machine.parts!.segments.leaderOf(segment().segmentId)! };
}

/** Starts a transaction, and returns once its record is committed. @returns how to end it. */
async function hold({ client, topic, leader }: Awaited<ReturnType<typeof setUp>>) {
  const end = Promise.withResolvers<null>();
  const before = leader.highWatermark;
  const outcome = client
    .transaction(async (tx) => {
      await tx.send(topic, { value: 'held' });
      await end.promise;
    }, ID)
    .then(
      () => 'committed',
      () => 'aborted',
    );
  await world.cluster.runUntil(() => leader.highWatermark > before, 1000);
  expect(world.metadata.transactions.byId.get(ID.transactionalId)?.open).toBeNull();
  return { end, outcome };
}

/** It ends only if no transaction hangs. */
async function readAll(client: Client, topic: string): Promise<string[]> {
  const producer = await client.producer({ topic });
  await producer.deliver({ value: 'last' });
  const values = [];
  for await (const { value } of await client.consumer({ topic, until: 'latest' }))
    values.push(String(value));
  return values;
}

test('a short transaction changes the metadata once', async () => {
  const { topic, client } = await setUp();
  const { lastApplied } = world.metadata;
  await world.wait(client.transaction((tx) => tx.send(topic, { value: 'short' }), ID));
  expect(world.metadata.lastApplied - lastApplied).toBe(1);
  expect(await world.wait(readAll(client, topic))).toEqual(['first', 'short', 'last']);
});

test('the leader aborts the records of a transaction that the metadata never knew', async () => {
  const set = await setUp();
  const { topic, client } = set;
  const { end, outcome } = await hold(set);
  end.reject(new Error('no'));
  expect(await world.wait(outcome)).toBe('aborted');
  await world.wait(client.transaction((tx) => tx.send(topic, { value: 'next' }), ID));
  expect(await world.wait(readAll(client, topic))).toEqual(['first', 'next', 'last']);
});

test('the transaction of a producer that has died is enlisted, and times out', async () => {
  const set = await setUp();
  await hold(set);
  set.client.abort();
  await world.wait(sleep(world.clock, 3 * ADOPTION_INTERVAL_MS));
  expect(world.metadata.transactions.byId.get(ID.transactionalId)?.open).not.toBeNull();
  expect(await world.wait(readAll(world.newClient(), set.topic))).toEqual(['first', 'last']);
});

test('rollovers in quick succession do not put off the enlistment', async () => {
  const set = await setUp();
  const producer = await world.wait(world.newClient().producer({ topic: set.topic }));
  await world.wait(producer.deliver({ value: 'other' }));
  await hold(set);
  set.client.abort();
  const untilMs = world.clock.monotonicMs() + 6 * ADOPTION_INTERVAL_MS;
  while (world.clock.monotonicMs() < untilMs) {
    // That fills a segment.
    const records = Array.from({ length: 40 }, () => producer.deliver({ value: 'other' }));
    await world.wait(Promise.all(records));
  }
  expect(world.metadata.transactions.byId.get(ID.transactionalId)?.open).not.toBeNull();
});

test.each([
  ['committed', ['first', 'held', 'last']],
  ['aborted', ['first', 'last']],
])('a transaction is %s although its leader has died before enlisting', async (wanted, values) => {
  const set = await setUp();
  const { end, outcome } = await hold(set);
  await world.pass(10); // the acknowledgement leaves
  world.cluster.crash(set.machine);
  if (wanted === 'committed') end.resolve(null);
  else end.reject(new Error('no'));
  expect(await world.wait(outcome)).toBe(wanted);
  expect(await world.wait(readAll(set.client, set.topic))).toEqual(values);
  world.cluster.start(set.machine);
  await world.pass(3000);
});
