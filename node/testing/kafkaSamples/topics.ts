/** A harmless sample of each Kafka request about topics and their configs. */
import { onOrders } from './sample.ts';
import type { KafkaSamples } from './sample.ts';

export const TOPIC_SAMPLES: KafkaSamples = {
  CreateTopics: {
    request: { topics: [{ name: 'orders', numPartitions: 1, replicationFactor: 1 }] },
    needs: onOrders('Create'),
  },
  DeleteTopics: {
    request: { topicNames: ['none'] },
    needs: [{ operation: 'Delete', resource: 'topic', name: 'none' }],
  },
  DeleteRecords: {
    request: { topics: [{ name: 'orders', partitions: [{ offset: 0 }] }] },
    needs: onOrders('Delete'),
  },
  DescribeConfigs: {
    request: { resources: [{ resourceType: 2, resourceName: 'orders' }] },
    needs: onOrders('DescribeConfigs'),
  },
  AlterConfigs: {
    request: { resources: [{ resourceType: 2, resourceName: 'orders' }] },
    needs: onOrders('AlterConfigs'),
  },
  CreatePartitions: {
    request: { topics: [{ name: 'orders', count: 1 }] },
    needs: onOrders('Alter'),
  },
  IncrementalAlterConfigs: {
    request: { resources: [{ resourceType: 2, resourceName: 'orders' }] },
    needs: onOrders('AlterConfigs'),
  },
};
