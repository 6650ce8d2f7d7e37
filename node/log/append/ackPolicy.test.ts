/** What an acknowledgement proves, in simulated clusters that lose nodes and links. */
import { expect, jest, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { SegmentCopier } from '../../replication/segmentCopier.ts';
import { clientAddressOf } from '../../sim/simClients.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import type { Configs } from '../../testing/configuredCluster.ts';

function batchOf(value: string): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 1000 });
  builder.appendValue(encodeUtf8(value), 5);
  return builder.finish();
}

async function startWithTopic(configs: Configs) {
  const world = await new ConfiguredCluster(3).start();
  const { name } = await world.create(configs);
  await world.produce(name, batchOf('first'));
  const { machines } = world.cluster;
  const open = () => unsealedSegment(world.metadata, name, 0)!;
  const leader = machines.find(({ nodeId }) => nodeId === open().leader.nodeId)!;
  const follower = machines.findLast((each) => each !== leader)!;
  return { world, name, leader, follower, open };
}

test.each<Configs>([{}, { 'min.insync.replicas': '3' }])(
  'acks=1 is not acknowledged by a leader that is cut off, with %j',
  async (configs) => {
    const { world, name, leader } = await startWithTopic(configs);
    // A connection's first batch may wait for a handover, which would hide the fault.
    const call = world.via(world.cluster.machines.indexOf(leader));
    const topicData = [{ name, partitionData: [{ index: 0, records: batchOf('a') }] }];
    const produce = () => call(KAFKA_APIS.Produce, 9, { acks: 1, timeoutMs: 5000, topicData });
    await produce();
    world.cluster.network.isolate(leader.address);
    // Once its lease has lapsed, the node sends its Kafka clients away.
    await expect(produce()).rejects.toMatchObject({ code: 'CONNECTION_FAILED' });
  },
);

test('acks=1 ignores min.insync.replicas, through any node', async () => {
  const { world, name, follower } = await startWithTopic({ 'min.insync.replicas': '3' });
  world.cluster.kill(follower);
  await world.run(5000);
  const codes = [];
  for (const [node, machine] of world.cluster.machines.entries()) {
    if (machine === follower) continue;
    for (const acks of [1, -1])
      codes.push((await world.produce(name, batchOf('a'), { acks, node })).errorCode);
  }
  expect(codes).toEqual([0, KAFKA_ERROR.NOT_ENOUGH_REPLICAS, 0, KAFKA_ERROR.NOT_ENOUGH_REPLICAS]);
});

async function startProducerOfAll() {
  const started = await startWithTopic({ 'segment.ms': '10000' });
  const { world, name: topic } = started;
  const library = world.library({ addresses: world.cluster.machines.map(clientAddressOf) });
  const producer = await world.wait(
    library.producer({ topic, acks: 'all', deliveryTimeoutMs: 50_000 }),
  );
  await world.wait(producer.deliver({ value: 'on three disks' }));
  return { ...started, producer };
}

test("acks: 'all' fails while a replica is down, also after the segment is sealed", async () => {
  const { world, follower, producer, open } = await startProducerOfAll();
  const { segmentId } = open();
  world.cluster.kill(follower);
  await expect(world.wait(producer.deliver({ value: 'on two disks' }))).rejects.toMatchObject({
    code: 'TIMED_OUT',
    details: { cause: 'NOT_ENOUGH_REPLICAS' },
  });
  expect(open().segmentId).not.toBe(segmentId);
});

test("acks: 'all' acknowledges a retry only once the returned replica has the record", async () => {
  const { world, follower, producer, open } = await startProducerOfAll();
  const { segmentId } = open();
  world.cluster.kill(follower);
  const tailThere = () => follower.parts?.storage.replica(segmentId)?.tail;
  const delivery = producer
    .deliver({ value: 'late' })
    .then(({ offset }) => ({ offset, tail: tailThere() }));
  await world.cluster.runUntil(() => open().segmentId !== segmentId, 30_000);
  // The node returns, but cannot repair the sealed segment yet.
  const repair = jest
    .spyOn(SegmentCopier.prototype, 'fill')
    .mockRejectedValue(new WalrusError('TIMED_OUT', 'The source is slow'));
  world.cluster.start(follower);
  await world.run(8000);
  repair.mockRestore();
  expect(await world.wait(delivery)).toEqual({ offset: 2, tail: 3 });
});
