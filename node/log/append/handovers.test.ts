/** Handovers that take long keep a producer without idempotence in order (O7). */
import { expect, jest, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import { KIB } from '../../../base/units.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { MESSAGE_KIND } from '../../../protocol/peer/envelope.ts';
import { FLUSH_PARTITION } from '../../../protocol/peer/forwarding.ts';
import { HEARTBEAT } from '../../../protocol/peer/requests.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { FLUSH_WAIT_MS_MAX } from './flushRequests.ts';

/** A partition whose advertised leader has just changed, and a connection to both. */
async function handOver(isNextLate = false) {
  const world = new ConfiguredCluster(3, { limits: { maxConnectionInFlightBytes: 128 * KIB } });
  await world.start();
  const { name } = await world.create({});
  const indexes = unsealedSegment(world.metadata, name, 0)!.ensemble.map(
    ({ nodeId }) => nodeId - 1,
  );
  const [former, next] = indexes.map((index) => {
    const client = world.connect(index);
    const send = async (): Promise<number> => {
      const records = keyedBatch([{ key: 'k', value: 'x'.repeat(60 * KIB) }]);
      const request = {
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name, partitionData: [{ records }] }],
      };
      const { responses } = await client.call(KAFKA_APIS.Produce, 9, request);
      return responses[0]!.partitionResponses[0]!.baseOffset;
    };
    return { send, client, parts: world.cluster.machines[index]!.parts! };
  });
  const { rpc } = next!.parts;
  const call = rpc.call.bind(rpc);
  const lateUntilMs = world.nowMs + (isNextLate ? 2200 : 0);
  rpc.call = async (address, api, ...rest) => {
    const response = await call(address, api, ...rest);
    const isLate = Object.is(api, HEARTBEAT) && world.nowMs < lateUntilMs;
    return isLate ? { ...response, drainingNodeIds: [] } : response;
  };
  former!.parts.drain.begin();
  await world.run(2000);
  return { cluster: world.cluster, former: former!, next: next! };
}

test.each([
  ['before', false],
  ['after', true],
])(
  'a leader that learns of the handover %s its client waits for batches left in a socket',
  async (_, isLate) => {
    const { cluster, former, next } = await handOver(isLate);
    const slow = { slowKind: MESSAGE_KIND.REPLICATION, slowProbability: 1, slowMs: 800 };
    cluster.network.faults = { ...cluster.network.faults, ...slow };
    const sent: Promise<number>[] = [];
    // One by one, or the node would read them all before it pauses.
    while (sent.length < 40) {
      sent.push(former.send());
      await cluster.run(1);
    }
    sent.push(next.send());
    expect(await cluster.settled(Promise.all(sent), FLUSH_WAIT_MS_MAX)).toEqual([...sent.keys()]);
  },
);

test('a batch is rejected if the former leader is alive, but never flushes', async () => {
  const { cluster, next } = await handOver();
  const { rpc } = next.parts;
  const call = rpc.call.bind(rpc);
  const spy = jest
    .spyOn(rpc, 'call')
    .mockImplementation((address, api, ...rest) =>
      Object.is(api, FLUSH_PARTITION)
        ? Promise.reject(new WalrusError('TIMED_OUT', 'lost'))
        : call(address, api, ...rest),
    );
  expect(await cluster.settled(next.send(), 2 * FLUSH_WAIT_MS_MAX)).toBe(-1);
  expect(next.parts.bounds.recent).toEqual(['HandoverFlush']);
  const retry = next.send();
  expect(await Promise.race([retry, cluster.run(6000).then(() => 'waits')])).toBe('waits');
  spy.mockRestore();
  expect(await cluster.settled(retry)).toBe(0);
});

test('two nodes do not wait for each other when leadership returns during a handover', async () => {
  const { cluster, former, next } = await handOver();
  const { rpc } = next.parts;
  const call = rpc.call.bind(rpc);
  const spy = jest
    .spyOn(rpc, 'call')
    .mockImplementation((address, api, ...rest) =>
      Object.is(api, FLUSH_PARTITION) ? new Promise(() => undefined) : call(address, api, ...rest),
    );
  // Each Metadata request waits behind a batch, which waits for the other node.
  const first = next.send();
  void next.client.call(KAFKA_APIS.Metadata, 9, {});
  await cluster.run(100);
  former.parts.drain.end();
  await cluster.run(2000);
  const second = former.send();
  void former.client.call(KAFKA_APIS.Metadata, 9, {});
  spy.mockRestore();
  expect(await cluster.settled(Promise.all([first, second]), 10_000)).toEqual([0, 1]);
});
