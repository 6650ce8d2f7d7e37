/**
 * AlterTopic: other configs for a topic, or for all topics that have none of their own, more
 * partitions, and another replication factor. What is not named stays; a repeat changes nothing.
 */
import {
  added,
  bool,
  omissible,
  optional,
  since,
  struct,
  u32,
  u8,
} from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { CONFIG_CHANGES } from '../../base/configs/configFields.ts';
import { NO_FIELDS, TOPIC_NAME, apiOf } from './codec.ts';

const REQUEST = struct({
  /** undefined: the cluster's defaults. */
  name: omissible(TOPIC_NAME),
  /** Without a value: back to the default. */
  changes: CONFIG_CHANGES,
  /** How many there are to be; never fewer than now. */
  partitions: omissible(u32),
  /** 1 to 5; 0 follows the cluster's default. */
  replicationFactor: { ...omissible(u8), ...since(2, optional(u8), undefined) },
  /** Rejects more partitions if tombstones would miss the records of their keys. */
  protectsKeys: added(3, bool),
});
export type AlterTopicRequest = ValueOf<typeof REQUEST>;

/** Version 1 adds Kafka's names of configs, 2 the replication factor, and 3 `protectsKeys`. */
export const alterTopic = {
  ...apiOf({
    apiKey: 20,
    name: 'AlterTopic',
    versions: { min: 0, max: 3 },
    request: REQUEST,
    response: NO_FIELDS,
  }),
  downgrades: true,
};
