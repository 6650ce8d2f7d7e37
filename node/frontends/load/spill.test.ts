/** What clients see of the spill file, while others hold all the memory. */
import { expect, jest, test } from '@jest/globals';
import { assert } from '../../../base/assert.ts';
import { concatBytes } from '../../../base/binary/bytes.ts';
import type { StreamHandlers } from '../../../base/system/network.ts';
import { KIB, MIB } from '../../../base/units.ts';
import { encodeRequest } from '../../../protocol/kafka/clientFrames.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { SimScratchFile } from '../../sim/simScratchFile.ts';
import { fetchFrom, produceOf } from '../../testing/ordersRequests.ts';
import { SecuredNode } from '../../testing/securedNode.ts';

const { Fetch, Metadata, Produce } = KAFKA_APIS;
const limits = { maxNodeInFlightBytes: MIB, maxConnectionInFlightBytes: MIB };
const FAST = { bytesPerMs: MIB, bufferBytes: 0, pauseProbability: 0, pauseMsMax: 0 };
const SLOW = { ...FAST, bytesPerMs: 4 };
const LARGE = produceOf(600 * KIB);

async function crowded() {
  const node = await new SecuredNode('off', { limits }).start();
  const server = node.clients.servers.get(node.cluster.machines[0]!)!;
  const { spillFile, context } = server.shared.memory;
  const connect = (link = FAST) => {
    const client = node.kafka();
    node.clients.streams.shape(client.stream, link);
    return client;
  };
  const read = async (client = connect(), from = 0) =>
    (await client.call(Fetch, 11, fetchFrom(from))).responses[0]!.partitions[0]!;
  await node.wait(connect().call(Produce, 9, LARGE));
  const { records } = await node.wait(read());
  connect(SLOW).send(Fetch, 11, fetchFrom(0));
  connect(SLOW).send(Produce, 9, LARGE);
  await node.run(1000);
  const isWhole = (result: { records: Uint8Array | null }) =>
    Buffer.compare(result.records!, records!) === 0;
  const file = context.scratch;
  assert(file instanceof SimScratchFile, 'The node is simulated');
  return { node, server, spillFile, file, connect, read, isWhole };
}

test('a new client is served at once and in order, and the file is emptied', async () => {
  const { node, file, connect, read, isWhole } = await crowded();
  const client = connect();
  const all = Promise.all([
    read(client),
    client.call(Produce, 9, LARGE),
    client.call(Produce, 9, produceOf(10)),
    client.call(Metadata, 1, { topics: [] }),
  ]);
  await node.cluster.runUntil(() => file.content.length > 0, 100);
  const [fetched, ...others] = await node.cluster.settled(all, 400);
  expect(isWhole(fetched)).toBe(true);
  expect(others.slice(0, 2)).toMatchObject(
    [1, 2].map((baseOffset) => ({ responses: [{ partitionResponses: [{ baseOffset }] }] })),
  );
  await node.run(10);
  expect(file.content).toHaveLength(0);
});

test('a socket gets no buffer for its next read that a spilled request will free', async () => {
  const { node, server, spillFile, connect } = await crowded();
  const accept = jest.spyOn(server, 'accept');
  const { stream } = connect();
  const frame = concatBytes([encodeRequest(Produce, { version: 9, correlationId: 9 }, LARGE)]);
  stream.write(frame.subarray(0, 40 * KIB));
  await node.cluster.runUntil(() => spillFile.usedBytes > 0, 400);
  const [connection] = accept.mock.results.map(({ value }) => value as StreamHandlers);
  expect(connection!.receiveBuffer!()?.length).toBeUndefined();
});

test('a text client gets its spilled value back', async () => {
  const { node } = await crowded();
  const client = node.text();
  node.clients.streams.shape(client.stream, FAST);
  const value = Array.from({ length: 90_000 }, (_, at) => at).join();
  await node.wait(client.ask('REGISTER notes'));
  expect(await node.cluster.settled(client.ask(`PUT notes ${value}`), 400)).toBe('OK');
  expect((await node.cluster.settled(client.ask('GET notes'), 400)) === `OK ${value}`).toBe(true);
});

test('a producer without acks loses nothing by closing at once', async () => {
  const { node, connect, read } = await crowded();
  const frames = [LARGE, produceOf(10)].map((request) =>
    encodeRequest(Produce, { version: 9, correlationId: 9 }, { ...request, acks: 0 }),
  );
  const { stream } = connect();
  stream.write(concatBytes(frames));
  stream.end();
  await node.run(1000);
  expect((await node.wait(read())).highWatermark).toBe(3);
});

test('a node that stops sends a spilled response to its end', async () => {
  const { node, server, spillFile, read, isWhole } = await crowded();
  const fetched = read();
  await node.cluster.runUntil(() => spillFile.usedBytes > 0, 100);
  void server.drain(1000);
  expect(isWhole(await node.wait(fetched))).toBe(true);
});

test('a response that the disk rejects is sent from memory', async () => {
  const { node, file, spillFile, read, isWhole } = await crowded();
  file.isFull = true;
  expect(isWhole(await node.cluster.settled(read(), 400))).toBe(true);
  expect([spillFile.usedBytes, spillFile.limitBytes]).toEqual([0, 0]);
});

test.each(['request', 'response'])('a damaged %s only closes its connection', async (kind) => {
  const { node, file, spillFile, connect, read } = await crowded();
  const client = connect();
  const answered = kind === 'request' ? client.call(Produce, 9, LARGE) : read(client);
  const outcome = answered.then(
    () => 'answered',
    () => 'closed',
  );
  await node.cluster.runUntil(() => file.content.length > 300 * KIB, 200);
  file.content[100 * KIB]! ^= 1;
  expect(await node.wait(outcome)).toBe('closed');
  await node.run(11_000);
  expect(spillFile.usedBytes).toBe(0);
  expect((await node.cluster.settled(read(), 400)).highWatermark).toBe(1);
});

test('stalled clients keep their space until another needs it', async () => {
  const { node, spillFile, connect, read, isWhole } = await crowded();
  const stalled = [];
  while (spillFile.hasFreeSpace(601 * KIB)) {
    const client = connect();
    client.stream.pause();
    client.send(Fetch, 11, fetchFrom(0));
    stalled.push(client);
    await node.run(50);
  }
  await node.run(30_000);
  expect(stalled.filter(({ isClosed }) => isClosed)).toHaveLength(0);
  expect(isWhole(await node.cluster.settled(read(), 1000))).toBe(true);
  expect(stalled.filter(({ isClosed }) => isClosed)).toHaveLength(1);
  expect(node.cluster.machines[0]!.parts!.bounds.recent).toEqual(['StalledClients']);
});
