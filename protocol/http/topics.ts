/** Topics in the HTTP API. */
import { about, boolean, count, list, nullable, object, oneOf, string } from './schema.ts';
import type { ValueOf } from './schema.ts';

export const TOPICS = object({
  topics: list(
    object({
      name: string,
      partitionCount: count,
      replicationFactor: count,
      offlinePartitions: count,
    }),
  ),
});
export type Topics = ValueOf<typeof TOPICS>;

export const TOPIC = object({
  name: string,
  replicationFactor: count,
  createdAtMs: count,
  operations: about(list(string), 'What the ACLs allow the caller to do with it.'),
  partitions: list(
    object({
      partition: count,
      leader: nullable(count),
      replicas: list(count),
      logStartOffset: count,
      highWatermark: about(nullable(count), 'null while the partition is offline.'),
      offsetCount: about(
        nullable(count),
        'Between the two, without the gaps of recoveries and restores.',
      ),
    }),
  ),
});
export type Topic = ValueOf<typeof TOPIC>;

export const CONFIGS = object({
  configs: list(
    object({
      name: string,
      value: string,
      source: oneOf('topic', 'cluster', 'built-in'),
      hasEffect: about(boolean, 'false if it is only accepted for compatibility.'),
      help: string,
    }),
  ),
});
export type Configs = ValueOf<typeof CONFIGS>;

export const SEGMENTS = object({
  nodes: list(object({ nodeId: count, zone: string, isAlive: boolean })),
  total: about(count, 'How many segments the partition has.'),
  segments: list(
    object({
      segmentId: count,
      state: about(string, 'OPEN, RECOVERING or SEALED.'),
      baseOffset: count,
      endOffset: nullable(count),
      sizeBytes: nullable(count),
      openedAtMs: count,
      leader: count,
      replicas: list(count),
      incomplete: about(list(count), 'Nodes whose replica is still to be copied.'),
      damaged: list(count),
      isUnderReplicated: boolean,
    }),
  ),
});
export type Segments = ValueOf<typeof SEGMENTS>;
