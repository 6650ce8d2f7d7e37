/** FetchPositions: where a group continues to read. */
import { added, list, omissible, optional, struct, u32, u64 } from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { GROUP_NAME, OFFSET, PARTITION_NAME, apiOf } from './codec.ts';

const TOPIC_PARTITION = struct(PARTITION_NAME);
export type TopicPartition = ValueOf<typeof TOPIC_PARTITION>;

const REQUEST = struct({
  group: GROUP_NAME,
  /** undefined for all that the group has. */
  partitions: omissible(list(TOPIC_PARTITION)),
});
export type FetchPositionsRequest = ValueOf<typeof REQUEST>;

const FETCHED_OFFSET = struct({
  ...PARTITION_NAME,
  /** The next record to read; undefined when the group has never committed one here. */
  offset: optional(OFFSET),
  /** Of the topic that the offset belongs to, if there is an offset. */
  topicId: added(2, u64),
  /**
   * How many partitions the topic had at the group's first commit in it, if the cluster knows. Only
   * in the list of all offsets.
   */
  firstPartitionCount: added(3, u32),
});
export type FetchedOffset = ValueOf<typeof FETCHED_OFFSET>;

const RESPONSE = struct({
  /** The epoch of the offsets, for `unchangedSince` of a commit. */
  metadataEpoch: u64,
  offsets: list(FETCHED_OFFSET),
});
export type FetchPositionsResponse = ValueOf<typeof RESPONSE>;

export const fetchPositions = {
  ...apiOf({
    apiKey: 10,
    name: 'FetchPositions',
    versions: { min: 1, max: 3 },
    request: REQUEST,
    response: RESPONSE,
  }),
  downgrades: true,
};
