/** Pause, resume, seek and rebalance callbacks, against real nodes. */
import { beforeAll, expect, test } from '@jest/globals';
import { SeededRandom } from '../../base/system/random.ts';
import { testSeed } from '../../base/testing/seeds.ts';
import { SimProcess } from '../../node/sim/simProcess.ts';
import type { Client, TopicPartition } from '../index.ts';
import { readValues } from '../testing/records.ts';
import { SmallCluster, take } from '../testing/smallCluster.ts';

const node = new SmallCluster();
beforeAll(() => node.start());

function scenario(name: string, run: (client: Client) => Promise<void>): void {
  test(name, node.program(run));
}

async function committed({ admin }: Client, group: string): Promise<unknown[]> {
  return (await admin.listGroupOffsets(group)).map(({ offset }) => offset);
}

scenario('a pause stops in the middle of a batch, and the end waits for it', async (client) => {
  const topic = await node.topic(client, ['a', 'b'], ['x', 'y']);
  const consumer = await client.consumer({ topic, until: 'latest' });
  const seen: string[] = [];
  const loop = (async () => {
    for await (const { value } of consumer) if (seen.push(String(value)) === 1) consumer.pause([0]);
  })();
  await node.sleep(10_000);
  expect([seen.join(''), consumer.paused]).toEqual(['axy', [0]]);
  consumer.resume();
  await loop;
  expect(seen.join('')).toBe('axyb');
});

scenario('a paused partition that fills the buffer does not starve the others', async (client) => {
  const topic = await node.topic(client, ['a', 'b'], []);
  const consumer = await client.consumer({ topic, maxBufferedBytes: 1, fetchBytes: 1 });
  await readValues(consumer, 1);
  consumer.pause([0]);
  await node.sleep(6000);
  await (await client.producer({ topic, partition: 1 })).deliver({ value: 'x' });
  expect(await readValues(consumer, 1)).toEqual(['x']);
  consumer.resume([0]);
  expect(await readValues(consumer, 1)).toEqual(['b']);
});

scenario('seek takes offsets, words and times, and does not await a long poll', async (client) => {
  const topic = await node.topic(client, ['a', 'b', 'c']);
  const consumer = await client.consumer({ topic, from: 'latest', maxWaitMs: 30_000 });
  const waiting = take(consumer, 1);
  await node.sleep(100);
  const startMs = node.nowMs;
  await consumer.seek(1);
  expect(await waiting).toEqual(['b']);
  await consumer.seek('earliest', [0]);
  expect(await take(consumer, 1)).toEqual(['a']);
  const timestampMs = 1_800_000_000_000;
  await (await client.producer({ topic })).deliver({ value: 'late', timestampMs });
  await consumer.seek({ type: 'time', timestampMs });
  expect(await take(consumer, 1)).toEqual(['late']);
  expect(node.nowMs - startMs).toBeLessThan(1000);
  await expect(consumer.seek(5)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
  await expect(consumer.seek(0, [1])).rejects.toMatchObject({ code: 'PARTITION_NOT_FOUND' });
  expect(consumer.positions).toEqual([{ partition: 0, offset: 3 }]);
});

scenario('under random pauses and seeks, each record follows its position', async (client) => {
  const values = Array.from({ length: 30 }, (_, at) => String(at));
  const topic = await node.topic(client, values, values, values);
  const consumer = await client.consumer({ topic, maxBufferedBytes: 400, maxWaitMs: 50 });
  const random = new SeededRandom(testSeed());
  const expected = [0, 0, 0];
  let count = 0;
  for await (const { partition, offset } of consumer) {
    expect([offset, consumer.paused.includes(partition)]).toEqual([expected[partition], false]);
    expected[partition] = offset + 1;
    const other = random.uint32() % 3;
    const choice = random.uint32() % 8;
    if (choice === 0 || offset === 29) await consumer.seek((expected[other] = count % 30), [other]);
    if (choice === 1) consumer.pause([other]);
    if (choice === 1) void node.sleep(count % 20).then(() => consumer.resume([other]));
    if ((count += 1) === 600) break;
  }
});

scenario('a seek inside the loop is what the group commits', async (client) => {
  const topic = await node.topic(client, ['a', 'b', 'c']);
  const member = await client.subscribe({ group: topic, topics: [topic] });
  for await (const { offset } of member) {
    if (offset < 2) continue;
    await member.seek(1, [{ topic, partition: 0 }]);
    member.stop();
  }
  await member.close();
  expect(await committed(client, topic)).toEqual([1]);
  expect(() => member.pause([{ topic, partitions: [0] }] as never)).toThrow('a list like');
});

scenario('stop() ends the loop in the middle of a batch, and commits no more', async (client) => {
  const topic = await node.topic(client, ['a', 'b', 'c']);
  const member = await client.subscribe({ group: topic, topics: [topic] });
  const seen: number[] = [];
  for await (const { offset } of member) if (seen.push(offset) === 1) member.stop();
  await member.close();
  expect([seen, await committed(client, topic)]).toEqual([[0], [1]]);
});

scenario('a paused member keeps its place, and gets later partitions paused', async (client) => {
  const topic = await node.topic(client, ['a'], ['x']);
  const options = { group: topic, topics: [topic] };
  const [member, other] = await Promise.all([client.subscribe(options), client.subscribe(options)]);
  member.pause();
  const waiting = take(member, 2);
  await other.close();
  await node.sleep(20_000);
  expect(member.paused).toHaveLength(2);
  expect(member.positions.map(({ offset }) => offset)).toEqual([0, 0]);
  member.resume([{ topic }]);
  expect((await waiting).sort()).toEqual(['a', 'x']);
});

scenario('onAssigned seeks before the first record, however long it takes', async (client) => {
  const topic = await node.topic(client, ['a', 'b', 'c']);
  const member = await client.subscribe({
    group: topic,
    topics: [topic],
    async onAssigned(partitions, subscription) {
      await node.sleep(10_000);
      await subscription.seek(2, partitions);
    },
  });
  expect(await take(member, 1)).toEqual(['c']);
});

scenario('onRevoked ends, and can commit, before the next owner begins', async (client) => {
  const topic = await node.topic(client, ['a'], ['x']);
  const events: string[] = [];
  const join = (name: string) =>
    client.subscribe({
      group: topic,
      topics: [topic],
      autoCommit: false,
      onAssigned: ({ length }) => events.push(`${name} +${length}`),
      async onRevoked({ length }, subscription) {
        await node.sleep(8000);
        await subscription.commit();
        events.push(`${name} -${length}`);
      },
    });
  const first = await join('first');
  void take(first);
  await node.sleep(100);
  const second = await join('second');
  await node.sleep(12_000);
  expect(second.positions).toMatchObject([{ offset: 1 }]);
  await first.close();
  expect(events).toEqual(['first +2', 'first -1', 'second +1', 'first -1']);
});

scenario('the error of a callback ends the loop, or close, without a commit', async (client) => {
  const topic = await node.topic(client, ['a', 'b']);
  const fail = () => Promise.reject(new Error('no database'));
  const options = { group: topic, topics: [topic] };
  const first = await client.subscribe({ ...options, onAssigned: fail });
  await expect(take(first)).rejects.toThrow('no database');
  await first.close();
  const second = await client.subscribe({ ...options, onRevoked: fail });
  await take(second, 2);
  await expect(second.close()).rejects.toThrow('no database');
  expect(await take(await client.subscribe(options), 1)).toEqual(['a']);
});

scenario('a member that its group has forgotten hears onLost', async (client) => {
  const topic = await node.topic(client, ['a']);
  const events: unknown[] = [];
  const note = (event: string) => (all: readonly TopicPartition[]) => events.push([event, ...all]);
  const process = new SimProcess();
  await node.client({}, process).subscribe({
    group: topic,
    topics: [topic],
    autoCommit: false,
    onAssigned: note('assigned'),
    onRevoked: note('revoked'),
    onLost: note('lost'),
  });
  process.pause();
  await node.sleep(10_000);
  process.resume();
  await node.sleep(10_000);
  expect(events).toEqual(
    ['assigned', 'lost', 'assigned'].map((event) => [event, { topic, partition: 0 }]),
  );
});
