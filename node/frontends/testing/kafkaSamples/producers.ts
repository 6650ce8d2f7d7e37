/** A harmless sample of each Kafka request about producers. */
import { onOrders } from './sample.ts';
import type { KafkaSamples } from './sample.ts';

export const PRODUCER_SAMPLES: KafkaSamples = {
  Produce: {
    request: { acks: 1, topicData: [{ name: 'orders', partitionData: [{ records: null }] }] },
    needs: onOrders('Write'),
  },
  InitProducerId: { request: { transactionalId: null }, needs: [] },
  DescribeProducers: {
    request: { topics: [{ name: 'orders', partitionIndexes: [0] }] },
    needs: onOrders('Read'),
  },
};
