/** A harmless sample of each Kafka request about consumer groups. */
import { onOrders, onReaders } from './sample.ts';
import type { KafkaSamples } from './sample.ts';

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
  ShareFetch: {
    request: { groupId: 'readers', memberId: 'm', shareSessionEpoch: 1 },
    needs: onReaders('Read'),
  },
  ShareAcknowledge: {
    request: { groupId: 'readers', memberId: 'm', shareSessionEpoch: 1 },
    needs: onReaders('Read'),
  },
  DescribeShareGroupOffsets: {
    request: {
      groups: [{ groupId: 'readers', topics: [{ topicName: 'orders', partitions: [0] }] }],
    },
    needs: [...onReaders('Describe'), ...onOrders('Describe')],
  },
  AlterShareGroupOffsets: { request: { groupId: 'readers' }, needs: onReaders('Read') },
  DeleteShareGroupOffsets: { request: { groupId: 'readers' }, needs: onReaders('Delete') },
  ListGroups: { request: {}, needs: [] },
  DeleteGroups: { request: { groupsNames: ['readers'] }, needs: onReaders('Delete') },
  OffsetDelete: { request: { groupId: 'readers' }, needs: onReaders('Delete') },
};
