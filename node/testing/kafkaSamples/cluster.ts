/** A harmless sample of each Kafka request about the cluster and reading its logs. */
import { onOrders } from './sample.ts';
import type { KafkaSamples } from './sample.ts';

const DESCRIBE = [{ operation: 'Describe', resource: 'cluster', name: '' }] as const;
const ALTER = [{ operation: 'Alter', resource: 'cluster', name: '' }] as const;

export const CLUSTER_SAMPLES: KafkaSamples = {
  Fetch: {
    request: { topics: [{ topic: 'orders', partitions: [{ fetchOffset: 0 }] }] },
    needs: onOrders('Read'),
  },
  ListOffsets: {
    request: { topics: [{ name: 'orders', partitions: [{ timestamp: -1 }] }] },
    needs: onOrders('Describe'),
  },
  OffsetForLeaderEpoch: {
    request: { topics: [{ topic: 'orders', partitions: [{}] }] },
    needs: onOrders('Describe'),
  },
  Metadata: { request: { topics: [{ name: 'orders' }] }, needs: onOrders('Describe') },
  DescribeCluster: { request: {}, needs: [] },
  ApiVersions: { request: {}, needs: [] },
  DescribeLogDirs: { request: {}, needs: DESCRIBE, version: 3 },
  DescribeQuorum: { request: {}, needs: DESCRIBE },
  UpdateFeatures: { request: {}, needs: ALTER },
  ListPartitionReassignments: { request: {}, needs: DESCRIBE },
  AlterPartitionReassignments: { request: {}, needs: ALTER },
  ElectLeaders: {
    request: { topicPartitions: [{ topic: 'orders', partitions: [0] }] },
    needs: ALTER,
  },
  ListConfigResources: { request: {}, needs: [{ ...DESCRIBE[0], operation: 'DescribeConfigs' }] },
};
