/** A harmless sample of each Kafka request that nodes serve. */
import { CLUSTER_SAMPLES } from './cluster.ts';
import { GROUP_SAMPLES } from './groups.ts';
import { PRODUCER_SAMPLES } from './producers.ts';
import { SECURITY_SAMPLES } from './security.ts';
import { TOPIC_SAMPLES } from './topics.ts';
import type { KafkaSamples } from './sample.ts';

export const KAFKA_SAMPLES: KafkaSamples = {
  ...CLUSTER_SAMPLES,
  ...GROUP_SAMPLES,
  ...PRODUCER_SAMPLES,
  ...SECURITY_SAMPLES,
  ...TOPIC_SAMPLES,
};
