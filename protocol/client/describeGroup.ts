/** DescribeGroup: where a group continues to read, and how far it is behind. */
import { bool, list, omissible, refined, struct, text, u64 } from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { SHARED_GROUP, groupIdProblem } from '../../base/cluster/groupId.ts';
import { OFFSET, PARTITION_NAME, apiOf } from './codec.ts';
import { MEMBER_PARTITIONS } from './joinGroup.ts';

/** A group, or the shared cursors of GET. Reading throws MALFORMED for an invalid name. */
const ANY_GROUP = refined(text, (name, reader) => {
  const problem = name === SHARED_GROUP ? null : groupIdProblem(name);
  if (problem !== null) reader.fail(`the group name is invalid: ${problem}`);
  return name;
});

const OFFSET_LAG = struct({
  ...PARTITION_NAME,
  /** The next record to read. */
  offset: OFFSET,
  /** The oldest record that is kept. */
  logStartOffset: OFFSET,
  /** Records that the group has not read are deleted: it continues at `logStartOffset`. */
  isBelowStart: bool,
  /** Where the partition ends. Like all that follows, it is missing while it is unknown. */
  endOffset: omissible(OFFSET),
  /** How many records the group still has to read. */
  lag: omissible(u64),
  /** How long the oldest of them has been in the log; 0 if there are none. */
  behindMs: omissible(u64),
  /** How long ago the committed offset changed; an estimate if the node has started since. */
  unmovedMs: omissible(u64),
  /** Present if no consumer of the group has read the topic for a day. */
  isAbandoned: omissible(bool),
});
export type OffsetLag = ValueOf<typeof OFFSET_LAG>;

/** A consumer that shares the partitions with others. */
export const GROUP_MEMBER = struct({
  memberId: text,
  clientName: text,
  /** Where it connects from. */
  address: text,
  reads: MEMBER_PARTITIONS,
});
export type GroupMember = ValueOf<typeof GROUP_MEMBER>;

const RESPONSE = struct({
  offsets: list(OFFSET_LAG),
  /** Missing while the coordinator of the group does not respond. */
  members: omissible(list(GROUP_MEMBER)),
});
export type DescribeGroupResponse = ValueOf<typeof RESPONSE>;

export const describeGroup = apiOf({
  apiKey: 22,
  name: 'DescribeGroup',
  versions: { min: 1, max: 1 },
  request: struct({ group: ANY_GROUP }),
  response: RESPONSE,
});
