/** A harmless sample of each Kafka request about consumer groups. */
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { onGroup } from '../../security/guard.ts';
import type { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { onOrders, onReaders } from './sample.ts';
import type { KafkaSamples } from './sample.ts';

const SHARER = { groupId: 'sharers', memberId: 'm' };
const TO_SHARE = [onGroup('Read', SHARER.groupId), ...onOrders('Read')];

async function nameOrders(client: SimKafkaClient): Promise<{ readonly topics: object[] }> {
  const { topics } = await client.call(KAFKA_APIS.Metadata, 12, { topics: [{ name: 'orders' }] });
  const partitions = [{ partitionIndex: 0 }];
  return { topics: topics.map(({ topicId }) => ({ topicId, partitions })) };
}

async function openShareSession(client: SimKafkaClient): Promise<object> {
  await client.call(KAFKA_APIS.ShareFetch, 1, SHARER);
  const { topics } = await nameOrders(client);
  const acknowledgementBatches = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }];
  return { topics: topics.map((each) => ({ ...each, partitions: [{ acknowledgementBatches }] })) };
}

export const GROUP_SAMPLES: KafkaSamples = {
  OffsetCommit: {
    request: { groupId: 'readers', topics: [{ name: 'orders', partitions: [{}] }] },
    needs: [...onReaders('Read'), ...onOrders('Read')],
  },
  OffsetFetch: {
    request: { groupId: 'readers', topics: [{ name: 'orders', partitionIndexes: [0] }] },
    needs: [...onReaders('Describe'), ...onOrders('Describe')],
  },
  FindCoordinator: { request: { key: 'readers' }, needs: onReaders('Describe') },
  JoinGroup: {
    request: {
      groupId: 'readers',
      sessionTimeoutMs: 6000,
      protocolType: 'consumer',
      protocols: [{ name: 'range' }],
    },
    needs: onReaders('Read'),
  },
  Heartbeat: { request: { groupId: 'readers' }, needs: onReaders('Read') },
  LeaveGroup: { request: { groupId: 'readers' }, needs: onReaders('Read') },
  SyncGroup: { request: { groupId: 'readers' }, needs: onReaders('Read') },
  DescribeGroups: { request: { groups: ['readers'] }, needs: onReaders('Describe') },
  ConsumerGroupHeartbeat: {
    request: {
      groupId: 'readers',
      memberId: 'm',
      memberEpoch: 1,
      subscribedTopicNames: ['orders'],
    },
    needs: [...onReaders('Read'), ...onOrders('Describe')],
  },
  ConsumerGroupDescribe: { request: { groupIds: ['readers'] }, needs: onReaders('Describe') },
  ShareGroupHeartbeat: {
    request: {
      groupId: 'readers',
      memberId: 'm',
      memberEpoch: 1,
      subscribedTopicNames: ['orders'],
    },
    needs: [...onReaders('Read'), ...onOrders('Describe')],
  },
  ShareGroupDescribe: { request: { groupIds: ['readers'] }, needs: onReaders('Describe') },
  ShareFetch: { request: { ...SHARER, maxRecords: 1 }, prepare: nameOrders, needs: TO_SHARE },
  ShareAcknowledge: {
    request: { ...SHARER, shareSessionEpoch: -1 },
    prepare: openShareSession,
    needs: TO_SHARE,
  },
  DescribeShareGroupOffsets: {
    request: {
      groups: [{ groupId: 'readers', topics: [{ topicName: 'orders', partitions: [0] }] }],
    },
    needs: [...onReaders('Describe'), ...onOrders('Describe')],
  },
  AlterShareGroupOffsets: {
    request: { ...SHARER, topics: [{ topicName: 'orders', partitions: [{}] }] },
    needs: TO_SHARE,
  },
  DeleteShareGroupOffsets: {
    request: { ...SHARER, topics: [{ topicName: 'orders' }] },
    prepare: async (client) => {
      const topics = [{ topicName: 'orders', partitions: [{}] }];
      await client.call(KAFKA_APIS.AlterShareGroupOffsets, 0, { ...SHARER, topics });
      return {};
    },
    needs: [onGroup('Delete', SHARER.groupId), ...onOrders('Read')],
  },
  ListGroups: { request: {}, needs: [] },
  DeleteGroups: { request: { groupsNames: ['readers'] }, needs: onReaders('Delete') },
  OffsetDelete: {
    request: { groupId: 'idlers', topics: [{ name: 'orders', partitions: [{}] }] },
    prepare: async (client) => {
      const topics = [{ name: 'orders', partitions: [{}] }];
      await client.call(KAFKA_APIS.OffsetCommit, 2, { groupId: 'idlers', topics });
      return {};
    },
    needs: [onGroup('Delete', 'idlers'), ...onOrders('Read')],
  },
};
