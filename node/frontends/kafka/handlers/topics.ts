/** Kafka's requests about topics and their configs. */
import { alterConfigs, incrementalAlterConfigs } from '../alterConfigs.ts';
import { describeConfigs } from '../describeConfigs.ts';
import { createPartitions, deleteRecords } from '../partitions.ts';
import { createTopics, deleteTopics } from '../topics.ts';
import type { Handlers } from './types.ts';

export const TOPIC_HANDLERS: Handlers = {
  CreateTopics: { versions: [2, 7], serve: createTopics },
  DeleteTopics: { versions: [1, 6], serve: deleteTopics },
  DeleteRecords: { versions: [0, 2], serve: deleteRecords },
  DescribeConfigs: { versions: [1, 4], serve: describeConfigs },
  AlterConfigs: { versions: [0, 2], serve: alterConfigs },
  CreatePartitions: { versions: [0, 3], serve: createPartitions },
  IncrementalAlterConfigs: { versions: [0, 1], serve: incrementalAlterConfigs },
};
