/** Replication factors that change, in a simulated cluster. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { checkInvariants } from '../../state/invariants.ts';
import type { SegmentRecord } from '../../state/types.ts';

const { AlterPartitionReassignments, ListPartitionReassignments, Metadata } = KAFKA_APIS;
const world = new ConfiguredCluster(5);
beforeAll(async () => {
  await world.start();
});
afterEach(() => {
  checkInvariants(world.metadata);
  expect(world.cluster.bugs).toEqual([]);
});

async function filled(replicationFactor: number, numPartitions = 1): Promise<string> {
  const { name } = await world.create(
    { 'segment.entries': '2' },
    { replicationFactor, numPartitions },
  );
  for (let i = 0; i < 5; i += 1) await write(name);
  return name;
}

async function write(topic: string): Promise<void> {
  expect((await world.produce(topic, keyedBatch([{ key: 'k', value: 'v' }]))).errorCode).toBe(0);
}

function segmentsOf(topic: string): SegmentRecord[] {
  return world.metadata.topics
    .get(topic)!
    .partitions[0]!.segments.map((id) => world.metadata.segments.get(id)!);
}

async function setFactor(topic: string, replicationFactor: number | null): Promise<void> {
  const client = world.library({});
  await world.wait(
    client.admin.alterTopic(topic, { replicationFactor }).finally(() => client.close()),
  );
}

function diskCountOf({ segmentId }: SegmentRecord): number {
  return world.cluster.machines.filter(({ parts }) => parts!.host.replica(segmentId) !== undefined)
    .length;
}

test('old and new segments follow the factor up and down, while records arrive', async () => {
  const topic = await filled(1);
  for (const factor of [3, 5, 3, 1, null]) {
    await setFactor(topic, factor);
    for (let i = 0; i < 3; i += 1) await write(topic);
    await world.run(6000);
    const segments = segmentsOf(topic);
    expect(new Set(segments.map(({ ensemble }) => ensemble.length))).toEqual(
      new Set([factor ?? 3]),
    );
    expect(new Set(segments.slice(0, 2).map(diskCountOf))).toEqual(new Set([factor ?? 3]));
    expect(segments.at(-1)!.ackQuorum).toBe(((factor ?? 3) + 1) / 2);
  }
  for (let fetchOffset = 0; fetchOffset < 20; fetchOffset += 1) {
    expect(await world.fetch(topic, { fetchOffset })).not.toEqual([]);
  }
});

test('a lower factor keeps a replica that is whole', async () => {
  const topic = await filled(3);
  const [segment] = segmentsOf(topic) as [SegmentRecord];
  const [sound, ...others] = segment.ensemble.toReversed();
  for (const { nodeId } of others) {
    const { parts } = world.cluster.machines[nodeId - 1]!;
    parts!.repair.hold(true);
    parts!.host.replica(segment.segmentId)!.condemn('a test says so');
  }
  await setFactor(topic, 1);
  await world.run(5000);
  expect(segmentsOf(topic)[0]!.ensemble).toEqual([sound]);
  for (const { parts } of world.cluster.machines) parts!.repair.hold(false);
});

test('a topic that follows the default is raised, and one with a factor is not', async () => {
  const following = await filled(1);
  const fixed = await filled(1);
  // As if it had been created without a factor on one node.
  for (const { parts } of world.cluster.machines) {
    Object.assign(parts!.metadata.state.topics.get(following)!, { requestedFactor: 0 });
  }
  await world.run(6000);
  expect([following, fixed].map((each) => segmentsOf(each)[0]!.ensemble.length)).toEqual([3, 1]);
  const { name } = await world.create({});
  expect(world.metadata.topics.get(name)!.requestedFactor).toBe(0);
});

test('Kafka clients read back an even factor, and change it by a reassignment', async () => {
  const name = await filled(2, 2);
  const shown = async (): Promise<number[]> => {
    const { topics } = await world.via(1)(Metadata, 9, { topics: [{ name }] });
    for (const { leaderId, replicaNodes } of topics[0]!.partitions)
      expect(replicaNodes).toContain(leaderId);
    return topics[0]!.partitions.map(({ isrNodes }) => isrNodes.length);
  };
  const reassign = async (replicas: number[], ...indexes: number[]): Promise<number[]> => {
    const partitions = indexes.map((partitionIndex) => ({ partitionIndex, replicas }));
    const { responses } = await world.via()(AlterPartitionReassignments, 0, {
      topics: [{ name, partitions }],
    });
    return responses[0]!.partitions.map(({ errorCode }) => errorCode);
  };
  const moving = async (): Promise<number> =>
    (await world.via()(ListPartitionReassignments, 0, { topics: null })).topics.length;
  expect([await shown(), segmentsOf(name)[0]!.ensemble.length]).toEqual([[2, 2], 3]);
  expect(await reassign([1, 2, 3, 9], 0)).toEqual([K.INVALID_REPLICA_ASSIGNMENT]);
  expect(await reassign([1, 2, 3, 4], 0, 7)).toEqual([0, K.UNKNOWN_TOPIC_OR_PARTITION]);
  expect(await moving()).toBe(1);
  await world.run(6000);
  expect([await shown(), await moving()]).toEqual([[4, 4], 0]);
  expect(await reassign([1], 0)).toEqual([K.INVALID_REPLICA_ASSIGNMENT]);
  expect(await reassign([1], 0, 1)).toEqual([0, 0]);
  await world.run(6000);
  expect([await shown(), await moving()]).toEqual([[1, 1], 0]);
});
