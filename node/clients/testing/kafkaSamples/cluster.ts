/** A harmless sample of each Kafka request about the cluster and reading its logs. */
import { onOrders } from './sample.ts';
import type { KafkaSamples } from './sample.ts';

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
};
