/** A Kafka connection loses no request: when it ends, and when the node is short of memory. */
import { expect, test } from '@jest/globals';
import { KIB } from '../../../base/units.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { encodeRequest } from '../../../protocol/kafka/clientFrames.ts';
import { fetchFrom, produceOf } from '../../testing/ordersRequests.ts';
import { SecuredNode } from '../../testing/securedNode.ts';

const { Fetch, Metadata, Produce } = KAFKA_APIS;

function serverOf({ clients }: SecuredNode) {
  return [...clients.servers.values()][0]!;
}

test.each(['close', 'reset', 'oversized frame', 'stop', 'reset, then stop'])(
  'queued requests with acks=0 are served after a %s',
  async (event) => {
    const node = await new SecuredNode('off').start();
    const server = serverOf(node);
    const client = node.kafka();
    const pending: Promise<unknown>[] = [client.call(Fetch, 11, fetchFrom(0))];
    for (let i = 0; i < 20; i += 1) {
      client.send(Produce, 9, { ...produceOf(100), acks: 0 });
      pending.push(client.call(Metadata, 1, { topics: [] }));
    }
    void Promise.allSettled(pending);
    await node.run(10);
    if (event === 'close') client.stream.end();
    if (event === 'oversized frame') client.stream.write(Uint8Array.of(127, 0, 0, 0));
    if (event.startsWith('reset')) client.stream.destroy();
    await node.cluster.run(1);
    await (event.endsWith('stop') ? node.wait(server.drain(5000)) : node.run(2000));
    const { responses } = await node.wait(node.kafka().call(Fetch, 11, fetchFrom(0)));
    expect(responses[0]!.partitions[0]!.highWatermark).toBe(20);
    await node.run(10);
    expect([server.inFlightBytes, server.connectionCounts().kafka]).toEqual([0, 1]);
  },
);

test.each([
  ['has a request pending', 10 * KIB, 1],
  ['sends a large request', 100 * KIB, 0],
])('a node short of memory pauses a connection that %s', async (_, sizeBytes, pendingCount) => {
  const limits = { maxNodeInFlightBytes: 128 * KIB, maxConnectionInFlightBytes: 64 * KIB };
  const node = await new SecuredNode('off', { limits }).start();
  node.clients.streams.faults = { ...node.clients.streams.faults, cutProbability: 0 };
  const longPoll = { ...fetchFrom(0), minBytes: 1024 * KIB };
  const responses = [node.kafka(), node.kafka(), node.kafka()].map((other) => {
    void other.call(Fetch, 11, longPoll);
    return other.call(Produce, 9, produceOf(50 * KIB));
  });
  await node.run(10);
  const client = node.kafka();
  if (pendingCount > 0) void client.call(Fetch, 11, longPoll);
  const frame = encodeRequest(
    Produce,
    { version: 9, correlationId: 9 },
    { ...produceOf(sizeBytes), acks: 0 },
  );
  client.stream.write(frame.subarray(0, -KIB));
  await node.run(10);
  client.stream.write(frame.subarray(-KIB));
  await node.run(10);
  expect(client.stream.pendingBytes).toBe(KIB);

  await node.wait(Promise.all(responses));
  await node.run(1000);
  const fetched = await node.wait(client.call(Fetch, 11, fetchFrom(0)));
  expect(fetched.responses[0]!.partitions[0]!.highWatermark).toBe(4);
});
