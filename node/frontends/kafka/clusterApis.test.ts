/** Kafka's admin requests about the cluster tell what the cluster does. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from '../../../base/cluster/features.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { KafkaCluster, TOPIC } from '../../testing/kafkaCluster.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { clientAddressOf } from '../../sim/simClients.ts';

const { Metadata, DescribeCluster, DescribeLogDirs, DescribeQuorum, ElectLeaders } = KAFKA_APIS;
const { ApiVersions, UpdateFeatures, ListConfigResources } = KAFKA_APIS;
const { AlterPartitionReassignments, ListPartitionReassignments } = KAFKA_APIS;
let stage: KafkaCluster;

async function elect(partitions: number[] | null): Promise<number[]> {
  const topicPartitions = partitions && [{ topic: TOPIC, partitions }];
  const { replicaElectionResults: results } = await stage.call(ElectLeaders, { topicPartitions });
  return results.flatMap(({ partitionResult }) =>
    partitionResult.map(({ errorCode }) => errorCode),
  );
}

describe('in a healthy cluster', () => {
  beforeAll(async () => {
    stage = await new KafkaCluster().start(6);
  });

  test('Metadata finds a topic by id, lists it once, and reports authorized operations', async () => {
    const { topicId } = (await stage.call(Metadata, { topics: [{ name: TOPIC }] })).topics[0]!;
    const topics = [topicId, topicId, 'f'.repeat(32)].map((id) => ({ topicId: id, name: '' }));
    const response = await stage.call(Metadata, { topics, includeTopicAuthorizedOperations: true });
    expect(response.topics).toMatchObject([
      { errorCode: 0, name: TOPIC, topicAuthorizedOperations: 3576 },
      { errorCode: K.UNKNOWN_TOPIC_ID, name: null },
    ]);
  });

  test('Metadata creates a topic only if the request allows it', async () => {
    for (const allowAutoTopicCreation of [false, true]) {
      const { topics } = await stage.call(Metadata, {
        topics: [{ name: 'new' }],
        allowAutoTopicCreation,
      });
      expect(topics[0]!.errorCode).toBe(allowAutoTopicCreation ? 0 : K.UNKNOWN_TOPIC_OR_PARTITION);
    }
  });

  test('the log dirs add up to three replicas of each segment', async () => {
    let totalBytes = 0;
    for (const to of stage.machines) {
      const { results } = await stage.call(
        DescribeLogDirs,
        { topics: [{ topic: TOPIC, partitions: [0, 7] }] },
        { to },
      );
      for (const { partitionSize, ...rest } of results[0]!.topics.flatMap(
        ({ partitions }) => partitions,
      )) {
        expect(rest).toMatchObject({ partitionIndex: 0, offsetLag: 0 });
        totalBytes += partitionSize;
      }
    }
    const sizes = stage
      .segments()
      .map(
        ({ leader, segmentId }) =>
          stage.node(leader.nodeId).parts!.host.replica(segmentId)!.sizeBytes,
      );
    expect(totalBytes).toBe(3 * (sizes[0]! + sizes[1]!));
  });

  test('every node describes the quorum as its leader sees it', async () => {
    await stage.cluster.run(3000);
    const leader = stage.machines.find(({ parts }) => parts!.metadata.isLeader)!;
    for (const to of stage.machines) {
      const { topics } = await stage.call(
        DescribeQuorum,
        { topics: [{ topicName: '__cluster_metadata', partitions: [{}] }] },
        { to },
      );
      const { commitIndex, currentTerm, configuration } = leader.parts!.raft.status();
      expect(topics[0]!.partitions[0]).toMatchObject({
        leaderId: leader.nodeId,
        leaderEpoch: currentTerm,
        highWatermark: commitIndex,
        currentVoters: configuration.voters.map(() => ({ logEndOffset: commitIndex })),
        observers: configuration.learners.map(() => ({ logEndOffset: commitIndex })),
      });
    }
  });

  test('no election is needed, and a move to other brokers is rejected', async () => {
    expect([await elect(null), await elect([0, 1])]).toEqual([
      [],
      [K.ELECTION_NOT_NEEDED, K.UNKNOWN_TOPIC_OR_PARTITION],
    ]);
    const current = stage.segments()[1]!.ensemble.map(({ nodeId }) => nodeId);
    const partitions = [current, [1, 2, 99], [], null].map((replicas) => ({ replicas }));
    const { responses } = await stage.call(AlterPartitionReassignments, {
      topics: [{ name: TOPIC, partitions }],
    });
    expect(responses[0]!.partitions.map(({ errorCode }) => errorCode)).toEqual([
      0,
      K.INVALID_REPLICA_ASSIGNMENT,
      K.INVALID_REPLICA_ASSIGNMENT,
      K.NO_REASSIGNMENT_IN_PROGRESS,
    ]);
  });

  test('deleting a config of one node succeeds, and leaves the cluster default', async () => {
    for (const [resourceName, configOperation] of [
      ['', 0],
      ['1', 1],
    ] as const) {
      const configs = [{ name: 'log.retention.ms', value: '86400000', configOperation }];
      const resources = [{ resourceType: 4, resourceName, configs }];
      const { responses } = await stage.call(KAFKA_APIS.IncrementalAlterConfigs, { resources });
      expect(responses).toMatchObject([{ errorCode: 0 }]);
    }
    expect(Object.values(stage.node().parts!.metadata.state.topicDefaults)).toEqual(['86400000']);
  });

  test('config resources are listed by type', async () => {
    const { configResources } = await stage.call(ListConfigResources, { resourceTypes: [4] });
    expect(configResources.map(({ resourceName }) => resourceName).sort()).toEqual([
      '1',
      '2',
      '3',
      '4',
      '5',
    ]);
  });
});

test('a replica that leaves a decommissioned node is listed as a reassignment', async () => {
  stage = await new KafkaCluster().start(6);
  expect((await stage.call(ListPartitionReassignments, {})).topics).toEqual([]);
  const { nodeId } = stage.segments()[0]!.ensemble.findLast((place) => place.nodeId !== 1)!;
  const client = new SimBinaryClient(stage.clients.streams, clientAddressOf(stage.node()));
  await stage.cluster.settled(client.call(APIS.DecommissionNode, { nodeId, isLeaving: true }));
  await stage.cluster.runUntil(() => stage.node().parts!.metadata.state.moves.size > 0, 20_000);
  stage.cluster.network.isolate(stage.node().address); // so that it does not see the move end
  expect((await stage.call(ListPartitionReassignments, {})).topics).toMatchObject([
    { name: TOPIC, partitions: [{ removingReplicas: [nodeId], replicas: { length: 4 } }] },
  ]);
});

test('a dead node is fenced, and its only replica cannot be elected', async () => {
  stage = await new KafkaCluster().start(1, 1);
  const { nodeId } = stage.segments()[0]!.leader;
  await stage.cluster.run(3000);
  stage.cluster.kill(stage.node(nodeId));
  await stage.cluster.run(8000);
  expect(await elect(null)).toEqual([K.PREFERRED_LEADER_NOT_AVAILABLE]);
  const { brokers } = await stage.call(DescribeCluster, { includeFencedBrokers: true });
  expect(brokers.filter(({ isFenced }) => isFenced)).toMatchObject([{ brokerId: nodeId }]);
  expect((await stage.call(DescribeCluster, {})).brokers).toHaveLength(4);
});

test('a clean stop shows at once, and empties the ISR of a partition with one replica', async () => {
  stage = await new KafkaCluster().start(1, 1);
  const { nodeId } = stage.segments()[0]!.leader;
  await stage.cluster.run(3000);
  const stopping = stage.node(nodeId);
  stopping.parts!.drain.begin();
  await stage.cluster.run(3000);
  const described = () => stage.call(Metadata, { topics: [{ name: TOPIC }] });
  expect((await described()).brokers).toHaveLength(5);
  stage.cluster.kill(stopping);
  const { brokers, topics } = await described();
  expect(stage.node().parts!.session.aliveNodeIds).toContain(nodeId);
  expect(brokers).toHaveLength(4);
  expect(topics[0]!.partitions).toMatchObject([{ errorCode: K.NONE, isrNodes: [] }]);
  await stage.produce(2000);
  stage.cluster.start(stopping);
  await stage.cluster.run(5000);
  expect((await described()).topics[0]!.partitions[0]!.isrNodes).toHaveLength(1);
});

test('UpdateFeatures finalizes an upgrade, and never downgrades', async () => {
  stage = new KafkaCluster();
  stage.cluster.onOpened((_machine, { controller }) => (controller.levels.next = () => null));
  await stage.start(0);
  await stage.cluster.run(3000);
  const update = async (maxVersionLevel: number, validateOnly = false) => {
    const featureUpdates = [{ feature: 'walrus.version', maxVersionLevel }];
    const { errorCode } = await stage.call(UpdateFeatures, { featureUpdates, validateOnly });
    await stage.cluster.run(100);
    return [errorCode, (await stage.call(ApiVersions, {})).finalizedFeatures[0]!.maxVersionLevel];
  };
  expect(await update(FEATURE_LEVEL_MAX, true)).toEqual([0, FEATURE_LEVEL_MIN]);
  expect(await update(FEATURE_LEVEL_MAX + 1)).toEqual([
    K.INVALID_UPDATE_VERSION,
    FEATURE_LEVEL_MIN,
  ]);
  expect(await update(FEATURE_LEVEL_MAX)).toEqual([0, FEATURE_LEVEL_MAX]);
  expect(await update(1)).toEqual([K.INVALID_UPDATE_VERSION, FEATURE_LEVEL_MAX]);
});

test('UpdateFeatures names the nodes that are behind while an earlier release leads', async () => {
  stage = await new KafkaCluster().start(0);
  await stage.cluster.run(3000);
  const reported = { featureLevel: 10, featureLevelMax: 10, nodesBehind: [3], finalInMs: null };
  for (const { parts } of stage.cluster.machines) parts!.controller.levels.status = () => reported;
  const featureUpdates = [{ feature: 'walrus.version', maxVersionLevel: FEATURE_LEVEL_MAX }];
  const { errorMessage } = await stage.call(UpdateFeatures, { featureUpdates });
  expect(errorMessage).toContain('these nodes are down or older: 3');
});
