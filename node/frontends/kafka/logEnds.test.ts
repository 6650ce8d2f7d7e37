/** Every node reports the same ends, offsets and leader epochs, whatever replicas it has. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { KafkaCluster, TOPIC } from '../../testing/kafkaCluster.ts';
import { offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { baseOffsetOf, splitBatches } from '../../../protocol/recordBatch.ts';
import { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { clientAddressOf } from '../../sim/simClients.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { OFFLINE_AFTER_MS } from '../../log/read/highWatermarks.ts';
import { keepClients } from '../../testing/keepClients.ts';

const { Fetch, ListOffsets, OffsetForLeaderEpoch, DeleteRecords } = KAFKA_APIS;
let stage: KafkaCluster;

/** @returns the error code, the high watermark and the offsets of the records. */
async function fetch(to: Machine, fetchOffset: number, maxBytes = 10_000) {
  const topics = [{ topic: TOPIC, partitions: [{ fetchOffset, partitionMaxBytes: 10_000 }] }];
  const { responses } = await stage.call(Fetch, { maxBytes, topics }, { to, version: 12 });
  const { errorCode, highWatermark, records } = responses[0]!.partitions[0]!;
  return [errorCode, highWatermark, splitBatches(records!).map((batch) => baseOffsetOf(batch, 0))];
}

async function fetchBinary(to: Machine) {
  const client = new SimBinaryClient(stage.clients.streams, clientAddressOf(to));
  const partitions = [{ topic: TOPIC, partition: 0, offset: offset(0) }];
  const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 10_000, partitions };
  return (await stage.cluster.settled(client.call(APIS.Fetch, request))).results[0];
}

async function list(to: Machine, timestamp: number) {
  const { topics } = await stage.call(
    ListOffsets,
    { topics: [{ name: TOPIC, partitions: [{ timestamp }] }] },
    { to },
  );
  const found = topics[0]!.partitions[0]!;
  return [found.errorCode, found.offset, found.timestamp, found.leaderEpoch];
}

async function endOfEpoch(to: Machine, leaderEpoch: number) {
  const topics = [{ topic: TOPIC, partitions: [{ leaderEpoch, currentLeaderEpoch: 0 }] }];
  const end = (await stage.call(OffsetForLeaderEpoch, { topics }, { to })).topics[0]!
    .partitions[0]!;
  return [end.errorCode, end.leaderEpoch, end.endOffset];
}

describe('with ten records in three segments', () => {
  beforeAll(async () => {
    stage = await new KafkaCluster().start(10);
  });

  test.each([1, 2, 3, 4, 5])('node %d fetches up to the true end', async (id) => {
    const node = stage.node(id);
    expect(await fetchBinary(node)).toMatchObject({ highWatermark: 10 });
    expect(await fetch(node, 0)).toEqual([0, 10, [0, 1, 2, 3]]);
    expect(await fetch(node, 8, 0)).toEqual([0, 10, [8]]);
    expect(await fetch(node, 10)).toEqual([0, 10, []]);
    for (const at of [-1, 11])
      expect(await fetch(node, at)).toEqual([K.OFFSET_OUT_OF_RANGE, -1, []]);
  });

  test.each([1, 2, 3, 4, 5])('node %d knows timestamps and leader epochs', async (id) => {
    const node = stage.node(id);
    expect(await list(node, -2)).toEqual([0, 0, -1, 1]);
    expect(await list(node, 1045)).toEqual([0, 5, 1050, 2]);
    expect(await list(node, 1085)).toEqual([0, 9, 1090, 3]);
    expect(await list(node, -1)).toEqual([0, 10, -1, 3]);
    for (const [epoch, end] of [0, 4, 8, 10].entries())
      expect(await endOfEpoch(node, epoch)).toEqual([0, epoch, end]);
    expect(await endOfEpoch(node, 4)).toEqual([0, -1, -1]);
  });
});

test.each([false, true])(
  'an acknowledged record is visible everywhere at once (old peers: %s)',
  async (isEarlier) => {
    stage = new KafkaCluster();
    for (const machine of stage.machines) machine.isEarlier = isEarlier;
    await stage.start(0);
    for (let at = 0; at < 25; at += 1) {
      await stage.produce(1000);
      expect(await fetch(stage.node(1 + (at % 5)), at)).toEqual([0, at + 1, [at]]);
    }
  },
);

test('a node that is cut off claims neither an end nor a truncation', async () => {
  stage = await new KafkaCluster().start(2);
  const { ensemble, leader } = stage.segments()[0]!;
  const member = stage.node(ensemble.findLast(({ nodeId }) => nodeId !== leader.nodeId)!.nodeId);
  keepClients(member);
  stage.cluster.network.isolate(member.address);
  await stage.produce(2000, stage.node(leader.nodeId));
  for (const at of [0, 2, 3])
    expect(await fetch(member, at)).toEqual([K.NOT_LEADER_OR_FOLLOWER, -1, []]);
  for (const epoch of [1, 2])
    expect(await endOfEpoch(member, epoch)).toEqual([K.NOT_LEADER_OR_FOLLOWER, -1, -1]);
  expect(await list(member, -1)).toEqual([K.LEADER_NOT_AVAILABLE, -1, -1, -1]);
  expect(await fetchBinary(member)).toMatchObject({ nextOffset: 2 });
  stage.cluster.network.heal();
  await stage.cluster.run(3000);
  expect(await fetch(member, 2)).toEqual([0, 3, [2]]);
});

test('the backlog of an offline partition stays readable, short of its known end', async () => {
  stage = await new KafkaCluster().start(4, 1);
  const holder = stage.node(stage.segments()[0]!.leader.nodeId);
  holder.parts!.drain.begin();
  await stage.cluster.run(1000);
  for (const timestampMs of [2000, 2010]) await stage.produce(timestampMs);
  await stage.cluster.run(200);
  stage.cluster.kill(stage.node(stage.segments().at(-1)!.leader.nodeId));
  expect(await fetch(holder, 0)).toEqual([K.NOT_LEADER_OR_FOLLOWER, -1, []]);
  await stage.cluster.run(OFFLINE_AFTER_MS);
  expect(await fetch(holder, 0)).toEqual([0, 4, [0, 1, 2]]);
  for (const at of [3, 4, 6])
    expect(await fetch(holder, at)).toEqual([K.NOT_LEADER_OR_FOLLOWER, -1, []]);
});

test('a search by time never finds a deleted record', async () => {
  stage = await new KafkaCluster().start(0);
  for (const timestampMs of [900, 100, 500]) await stage.produce(timestampMs);
  await stage.call(DeleteRecords, { topics: [{ name: TOPIC, partitions: [{ offset: 1 }] }] });
  await stage.cluster.run(200);
  for (const node of stage.machines) {
    for (const at of [300, -3]) expect(await list(node, at)).toEqual([0, 2, 500, 1]);
    expect(await list(node, 600)).toEqual([0, -1, -1, -1]);
  }
});
