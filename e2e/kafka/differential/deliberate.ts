/** Every intended difference from Kafka. A fault does not belong here: fix it. */
import type { Deliberate } from './compare.ts';

export const DELIBERATE: readonly Deliberate[] = [
  {
    reason:
      "Kafka answers a retried batch with the batch's own timestamp as its log append time, even " +
      'in a CreateTime topic. Walrus repeats its first response.',
    action: /^Produce .*"sequence"/,
    field: 'logAppendTimeMs',
    kafka: /^\d+$/,
    walrus: /^-1$/,
  },
  {
    reason: "Kafka's search for the highest timestamp can return a record that has been deleted.",
    action: /^ListOffsets .*"timestamp":-3/,
    kafka: /^"a deleted record"$/,
    walrus: /"errorCode":"NONE"/,
  },
  {
    reason: 'By default, Walrus keeps records forever.',
    action: /^default of retention\.ms$/,
    kafka: /^"604800000"$/,
    walrus: /^"-1"$/,
  },
  {
    reason: 'Walrus has no transactions, and says so.',
    action: /^InitProducerId .*"transactionalId":"/,
    kafka: /"NONE"/,
    walrus: /"UNSUPPORTED_VERSION"/,
  },
  {
    reason: 'A group ends with its last member and offset. Kafka keeps it until its next cleanup.',
    action: /^DescribeGroups .*without its topic/,
    field: 'groupState',
    kafka: /"Empty"/,
    walrus: /"Dead"/,
  },
  {
    reason: 'Every node holds all group ids, so they are bounded. The text protocol owns "$text".',
    action: /^OffsetCommit .*"groupId":"(\$text|x\{1025\})"/,
    kafka: /"NONE"/,
    walrus: /"INVALID_GROUP_ID"/,
  },
  {
    reason: 'Offsets have 53 bits.',
    action: /^OffsetCommit .*"committedOffset":\d{17}/,
    kafka: /"NONE"/,
    walrus: /"OFFSET_OUT_OF_RANGE"/,
  },
  {
    reason: 'The leader epoch rises at each rollover and any node serves reads, so none is fenced.',
    action: /^Fetch .*"currentLeaderEpoch"/,
    kafka: /"FENCED_LEADER_EPOCH"/,
    walrus: /"highWatermark"/,
  },
];
