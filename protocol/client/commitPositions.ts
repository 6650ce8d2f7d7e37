/**
 * CommitPositions: where a group continues to read. Either all offsets are set, or none
 * (CONFLICT).
 */
import { added, bool, list, omissible, struct, u64 } from '../../base/binary/fields.ts';
import type { Field, StructOf, ValueOf } from '../../base/binary/fields.ts';
import { GROUP_NAME, OFFSET, PARTITION_NAME, apiOf } from './codec.ts';

const PLACE = {
  ...PARTITION_NAME,
  /** The next record to read. */
  offset: OFFSET,
};
export type NewOffset = StructOf<typeof PLACE> & {
  /** Of the topic that was read. If that has been replaced, the offset is dropped. */
  readonly topicId?: number | undefined;
};

/** @param version - The first version of the request that has the topic's id. */
export function newOffsetSince(version: number): Field<NewOffset> {
  return struct({ ...PLACE, topicId: added(version, u64) });
}

const REQUEST = struct({
  group: GROUP_NAME,
  /**
   * The metadata epoch of the offsets that the caller knows, from an earlier answer. Each
   * offset is set only if it has not changed since, or already has the new value. undefined: sets
   * them in any case.
   */
  unchangedSince: omissible(u64),
  offsets: list(newOffsetSince(2)),
  /**
   * A member commits where its group starts, also in the partitions of other members. Together with
   * `unchangedSince`, that is allowed in a topic that members are reading.
   */
  isGroupStart: added(3, bool),
});
export type CommitPositionsRequest = ValueOf<typeof REQUEST>;

const RESPONSE = struct({
  /** The epoch of the offsets. A CONFLICT has it in its details. */
  metadataEpoch: u64,
});
export type CommitPositionsResponse = ValueOf<typeof RESPONSE>;

export const commitPositions = {
  ...apiOf({
    apiKey: 9,
    name: 'CommitPositions',
    versions: { min: 1, max: 3 },
    request: REQUEST,
    response: RESPONSE,
  }),
  downgrades: true,
};
