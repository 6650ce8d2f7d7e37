/** Kafka requests about groups, which also need ACLs on the topics that they name. */
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { onGroup } from '../../security/guard.ts';
import type { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { onOrders } from './sample.ts';
import type { KafkaVariants } from './sample.ts';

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

export const GROUP_VARIANTS: KafkaVariants = [
  {
    name: 'ShareFetch',
    form: 'with a topic',
    request: { ...SHARER, maxRecords: 1 },
    prepare: nameOrders,
    needs: TO_SHARE,
  },
  {
    name: 'ShareAcknowledge',
    form: 'with a topic',
    request: { ...SHARER, shareSessionEpoch: -1 },
    prepare: openShareSession,
    needs: TO_SHARE,
  },
  {
    name: 'AlterShareGroupOffsets',
    form: 'with a topic',
    request: { ...SHARER, topics: [{ topicName: 'orders', partitions: [{}] }] },
    needs: TO_SHARE,
  },
  {
    name: 'DeleteShareGroupOffsets',
    form: 'with a topic',
    request: { ...SHARER, topics: [{ topicName: 'orders' }] },
    prepare: async (client) => {
      const topics = [{ topicName: 'orders', partitions: [{}] }];
      await client.call(KAFKA_APIS.AlterShareGroupOffsets, 0, { ...SHARER, topics });
      return {};
    },
    needs: [onGroup('Delete', SHARER.groupId), ...onOrders('Read')],
  },
  {
    name: 'OffsetDelete',
    form: 'with a topic',
    request: { groupId: 'idlers', topics: [{ name: 'orders', partitions: [{}] }] },
    prepare: async (client) => {
      const topics = [{ name: 'orders', partitions: [{}] }];
      await client.call(KAFKA_APIS.OffsetCommit, 2, { groupId: 'idlers', topics });
      return {};
    },
    needs: [onGroup('Delete', 'idlers'), ...onOrders('Read')],
  },
];
