/** Settings for the cluster as a whole. */
import { TOPIC_PARTITIONS_MAX } from '../../../base/cluster/limits.ts';
import { GIB, KIB } from '../../../base/units.ts';
import { bytes, choice, duration, integer, toggle } from '../kinds.ts';
import { DAY, SECOND } from './durations.ts';

export const CLUSTER = {
  autoCreateTopics: toggle({
    default: false,
    description:
      'Whether a Kafka client that requests a missing topic creates it, with `defaultPartitions` and the ' +
      "cluster's defaults. The client must allow this, as producers do, and needs the Create ACL. Use the same " +
      'value on all nodes. `walrus dev` turns it on unless the environment variable is set.',
  }),
  defaultPartitions: integer({
    default: 1,
    min: 1,
    max: TOPIC_PARTITIONS_MAX,
    description:
      "The partitions of a topic that a Kafka client creates automatically, or without a count: Kafka's `num.partitions`. Use the same value on all nodes.",
  }),
  minReplicationFactor: integer({
    default: 1,
    min: 1,
    max: 3,
    description:
      'Rejects requests to create or alter a topic with a lower replication factor. Existing topics, and those ' +
      "with the cluster's default factor, are not affected. Use the same value on all nodes.",
  }),
  balancing: choice({
    default: 'load',
    values: ['load', 'count', 'off'],
    description:
      'Moves partitions between nodes by their `load`, only by their `count`, or not at all: ' +
      '`"off"`, which needs its quotes in YAML (docs/administration.md#partition-reassignment). Use the same value on all nodes.',
  }),
  redirectKafkaClients: toggle({
    default: true,
    description:
      'Sends Kafka clients to the new leader of a partition that has moved. If off, the former leader ' +
      'forwards until they refresh their metadata. ' +
      'Use the same value on all nodes.',
  }),
  alwaysRotateLeaders: toggle({
    default: false,
    description:
      'Rotates segment leaders also in partitions that Kafka clients write most. By default, the ' +
      'advertised leader leads those, which saves their batches a hop. Use the same value on all nodes.',
  }),
  metadataVoters: choice({
    default: 'auto',
    values: [1, 3, 5, 7, 'auto'],
    description:
      'The most metadata voters: a cluster of three or four nodes has three. `auto` is five, ' +
      'or three if only three survive the loss of any zone. Applies only at ' +
      'cluster creation; change it later with `walrus cluster set-voters`.',
  }),
  maxSegmentEntries: integer({
    default: 1_000_000,
    min: 1,
    max: 1_000_000_000,
    description:
      'A segment rolls over at this many records. Applies only at cluster ' + 'creation.',
  }),
  maxSegmentBytes: bytes({
    default: GIB,
    min: 64 * KIB,
    max: 64 * GIB,
    description: 'A segment rolls over at this size. Applies only at cluster creation.',
  }),
  maxSegmentAge: duration({
    default: DAY,
    min: SECOND,
    max: 365 * DAY,
    description:
      'A non-empty segment rolls over at this age. Applies only at cluster ' + 'creation.',
  }),
};
