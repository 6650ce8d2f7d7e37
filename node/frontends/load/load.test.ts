/** What other clients see at a node's memory bound. `--focus crowd` checks the bound itself. */
import { expect, jest, test } from '@jest/globals';
import { concatBytes } from '../../../base/binary/bytes.ts';
import { KIB, MIB, offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { encodeRequest } from '../../../protocol/kafka/clientFrames.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { fetchFrom, produceOf } from '../../testing/ordersRequests.ts';
import { SecuredNode } from '../../testing/securedNode.ts';

const { Fetch, Metadata, Produce } = KAFKA_APIS;
const limits = { maxNodeInFlightBytes: MIB, maxConnectionInFlightBytes: MIB };
const SLOW_LINK = { bytesPerMs: 10, bufferBytes: 0, pauseProbability: 0, pauseMsMax: 0 };
/** Its response has about 50 KiB. */
const LARGE_METADATA = {
  topics: Array.from({ length: 200 }, (_, at) => ({ name: String(at).padEnd(240, 'x') })),
};

/** Its disk has no space to spare, so nothing is spilled. */
async function started(nodeCount = 1) {
  const node = await new SecuredNode('off', { limits, nodeCount }).start();
  const { memory } = node.clients.servers.get(node.cluster.machines.at(-1)!)!.shared;
  memory.context.freeDiskBytes = () => 0;
  const deaf = (length: number) =>
    Array.from({ length }, () => {
      const client = node.kafka();
      client.stream.pause();
      return client;
    });
  return { node, memory, deaf };
}

test('stalled readers are closed only for a waiting client, whose small requests pass', async () => {
  const { node, deaf } = await started();
  await node.wait(node.kafka().call(Produce, 9, produceOf(600 * KIB)));
  const stalled = deaf(1);
  for (const each of stalled) each.send(Fetch, 11, fetchFrom(0));
  await node.run(30_000);
  expect(stalled.filter(({ isClosed }) => isClosed)).toEqual([]);
  const client = node.binary();
  const partitions = [{ topic: 'orders', partition: 0, offset: offset(0) }];
  const fetched = client.call(APIS.Fetch, { maxWaitMs: 0, minBytes: 1, maxBytes: MIB, partitions });
  for (let i = 0; i < 3; i += 1) {
    await node.run(100);
    const topic = { name: 'orders', partitions: 1, ifNotExists: true };
    await node.cluster.settled(client.call(APIS.CreateTopic, topic), 500);
  }
  expect((await node.wait(fetched)).results).toMatchObject([{ nextOffset: 1 }]);
  await node.run(20_000);
  expect(stalled.filter(({ isClosed }) => isClosed)).toHaveLength(1);
  expect(node.cluster.machines[0]!.parts!.bounds.recent).toEqual(['StalledClients']);
});

test('large descriptions take turns, and all are answered', async () => {
  const { node, memory } = await started(3); // each waits for the metadata leader
  await node.wait(node.kafka().call(Metadata, 1, LARGE_METADATA));
  const calls = Array.from({ length: 10 }, () => node.kafka().call(Metadata, 1, LARGE_METADATA));
  await node.cluster.runUntil(() => memory.descriptions.waitingCount > 0, 100);
  for (const { topics } of await node.wait(Promise.all(calls))) expect(topics).toHaveLength(200);
  expect(memory.descriptions.usedBytes).toBe(0);
});

test('unread descriptions stay within the bound', async () => {
  const { node, memory, deaf } = await started();
  const prompt = node.kafka();
  await node.wait(prompt.call(Metadata, 1, LARGE_METADATA));
  for (const each of deaf(50)) each.send(Metadata, 1, LARGE_METADATA);
  await node.run(3000);
  expect(memory.responses.usedBytes).toBeLessThanOrEqual(memory.responses.capacityBytes);
  await node.cluster.settled(prompt.call(Metadata, 1, LARGE_METADATA), 100);
});

test('slow text clients take turns within the bound, and a prompt one passes them', async () => {
  const { node, memory } = await started();
  const put = `PUT orders ${'x'.repeat(200 * KIB)}`;
  const prompt = node.text();
  node.clients.streams.shape(prompt.stream, { ...SLOW_LINK, bytesPerMs: MIB });
  const slow = Array.from({ length: 12 }, () => node.text());
  for (const { stream } of slow) node.clients.streams.shape(stream, SLOW_LINK);
  for (const [command, pool] of [
    [put, memory.requests],
    ['GET orders', memory.responses],
  ] as const) {
    await node.wait(prompt.ask(command));
    const replies = Promise.all(slow.map((each) => each.ask(command)));
    await node.run(3000);
    expect(pool.waitingCount).toBeGreaterThan(0);
    expect(pool.usedBytes).toBeLessThanOrEqual(pool.capacityBytes);
    await node.cluster.settled(prompt.ask(command), 200);
    for (const reply of await node.cluster.settled(replies, 120_000)) expect(reply).toMatch(/^OK/);
    await node.run(10);
    expect(pool.usedBytes).toBe(0);
  }
  expect(node.cluster.machines[0]!.parts!.bounds.recent).toEqual(['ClientMemory']);
});

test('a batch of over twice the limit can be read slowly', async () => {
  const node = await new SecuredNode('off', {
    limits: { maxNodeInFlightBytes: 256 * KIB },
  }).start();
  expect(await node.wait(node.text().ask(`PUT orders ${'x'.repeat(600 * KIB)}`))).toBe('OK');
  const client = node.kafka();
  client.stream.pause();
  const fetched = client.call(Fetch, 11, fetchFrom(0));
  await node.run(3000);
  client.stream.resume();
  const { responses } = await node.wait(fetched);
  expect(responses[0]!.partitions[0]!.records!.length).toBeGreaterThan(600 * KIB);
});

test('a throttled writer does not keep others waiting, and is not closed for it', async () => {
  const { node, memory } = await started();
  const quota = { principal: 'ann', changes: { produceBytesPerSecond: 64 * KIB } };
  await node.wait(node.binary('root').call(APIS.AlterUserLimits, quota));
  const request = { ...produceOf(600 * KIB), acks: 0 };
  const frame = encodeRequest(Produce, { version: 9, correlationId: 9 }, request);
  for (const user of ['ann', 'bob']) {
    const client = node.kafka(user);
    await node.wait(client.call(Metadata, 1, { topics: [] }));
    for (let at = 0; at < frame.length; at += 20 * KIB) {
      client.stream.write(frame.subarray(at, at + 20 * KIB));
      await node.cluster.run(1);
    }
    expect(memory.requests.usedBytes).toBeGreaterThan(0);
  }
  await node.run(1000);
  const { responses } = await node.wait(node.kafka().call(Fetch, 11, fetchFrom(0)));
  expect(responses[0]!.partitions[0]!.highWatermark).toBe(2);
});

test('senders that stall together do not delay a prompt writer', async () => {
  const { node } = await started();
  const request = produceOf(600 * KIB);
  const writer = node.kafka();
  node.clients.streams.shape(writer.stream, { ...SLOW_LINK, bytesPerMs: MIB });
  await node.wait(writer.call(Produce, 9, request));
  const frame = encodeRequest(Produce, { version: 9, correlationId: 9 }, request);
  for (let i = 0; i < 8; i += 1) node.kafka().stream.write(frame.subarray(0, 20 * KIB));
  await node.run(10);
  const { responses } = await node.cluster.settled(writer.call(Produce, 9, request), 200);
  expect(responses[0]!.partitionResponses).toMatchObject([{ errorCode: 0 }]);
});

test('late requests that complete together stay within the window', async () => {
  const node = await new SecuredNode('off', {
    limits: { maxNodeInFlightBytes: 8 * MIB },
    nodeCount: 3,
  }).start();
  const { memory } = node.clients.servers.get(node.cluster.machines.at(-1)!)!.shared;
  const request = { ...produceOf(500 * KIB), acks: -1 };
  const frame = encodeRequest(Produce, { version: 9, correlationId: 9 }, request);
  const streams = Array.from({ length: 12 }, () => node.kafka().stream);
  for (const stream of streams) stream.write(frame.subarray(0, -1));
  await node.run(400);
  for (const peer of node.cluster.machines.slice(0, 2)) peer.process!.pause();
  for (const stream of streams) stream.write(frame.subarray(-1));
  await node.run(100);
  const excessBytes = memory.context.budget.inFlightBytes - memory.admission.window.sizeBytes;
  expect(Math.ceil(excessBytes / frame.length)).toBe(1);
});

test('the window shrinks while writes are slow, and grows back', async () => {
  const { node, memory } = await started(3);
  const client = node.kafka();
  const write = () => client.call(Produce, 9, produceOf(600 * KIB));
  memory.context.smallWriters.noteWrite();
  await node.wait(write());
  expect(memory.admission.window.sizeBytes).toBeGreaterThan(MIB / 4);
  const peers = node.cluster.machines.slice(0, 2);
  for (const peer of peers) peer.process!.pause();
  const slow = write();
  await node.run(300);
  for (const peer of peers) peer.process!.resume();
  await node.wait(slow);
  expect(memory.admission.window.sizeBytes).toBe(MIB / 16);
  for (let i = 0; i < 3; i += 1) await node.wait(write());
  expect(memory.admission.window.sizeBytes).toBeGreaterThan(MIB / 4);
});

test("every node learns of one node's small writer, and forgets it", async () => {
  const { node } = await started(3);
  const known = () =>
    node.cluster.machines.map(({ parts }) => parts!.health.smallWriters.areInCluster);
  await node.wait(node.kafka().call(Produce, 9, produceOf(100)));
  await node.run(1000);
  expect(known()).toEqual([true, true, true]);
  await node.run(12_000);
  await node.wait(node.kafka().call(Produce, 9, produceOf(600 * KIB)));
  await node.run(1000);
  expect(known()).toEqual([false, false, false]);
});

test('pipelined requests take turns, and are all answered', async () => {
  const { node, memory } = await started();
  const client = node.kafka();
  await node.wait(client.call(Metadata, 1, { topics: [] }));
  const frames = Array.from({ length: 300 }, (_, at) =>
    encodeRequest(Metadata, { version: 1, correlationId: 100 + at }, { topics: [] }),
  );
  const requested = jest.spyOn(
    node.clients.servers.get(node.cluster.machines[0]!)!.shared.services.context.metrics,
    'requested',
  );
  let firstTurnCount = 0;
  requested.mockImplementationOnce(() =>
    memory.context.clock.defer(() => (firstTurnCount = requested.mock.calls.length)),
  );
  client.stream.pause();
  client.stream.write(concatBytes(frames));
  await node.run(100);
  expect(requested).toHaveBeenCalledTimes(300);
  expect(firstTurnCount).toBeLessThan(100);
});
