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
    reason: 'A group ends with its last member and offset. Kafka keeps it until its next cleanup.',
    action: /^DescribeGroups .*without its topic/,
    field: 'groupState',
    kafka: /"Empty"/,
    walrus: /"Dead"/,
  },
  {
    reason:
      'For the same reason, a commit to a missing group may come from a member that has just been ' +
      'removed, which must join again.',
    action: /^OffsetCommit .*"memberId":"stranger"/,
    field: 'errorCode',
    kafka: /^"(ILLEGAL_GENERATION|GROUP_ID_NOT_FOUND)"$/,
    walrus: /^"UNKNOWN_MEMBER_ID"$/,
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
  {
    reason:
      'A committed leader epoch that a rollover has ended is advanced, or consumers would rewind.',
    action: /^OffsetFetch /,
    field: 'committedLeaderEpoch',
    kafka: /^[07]$/,
    walrus: /^[1-9]\d*$/,
  },
  {
    reason: 'The same, as the Java client sees it.',
    action: /^committed epoch$/,
    kafka: /^"?0"?$/,
    walrus: /^"?[1-9]\d*"?$/,
  },
  {
    reason:
      'Releases have accepted these batches, and no record suffers: the leader sets offsets and append times, and a segment has no fixed size.',
    action:
      /^Produce v11 "(a base offset|two batches|larger than a segment|a client's log append time)"$/,
    kafka: /^\[(87|18|32)\]$/,
    walrus: /^\[\]$/,
  },
  {
    reason: 'Both reject the batch for good. Walrus names the missing id, and no ACL is involved.',
    action: /^Produce v11 "no transactional id"$/,
    kafka: /^\[53\]$/,
    walrus: /^\[49\]$/,
  },
  {
    reason: 'Both reject the batch. Kafka reports an unknown error, and Walrus names the cause.',
    action: /^Produce v11 "unreadable: /,
    kafka: /^\[-1\]$/,
    walrus: /^\[87\]$/,
  },
  {
    reason: "Dots and underscores collide only in the names of Kafka's metrics.",
    action: /^CreateTopics v\d+ "guard-topics_two"$/,
    kafka: /^\[17\]$/,
    walrus: /^\[\]$/,
  },
  {
    reason: 'A fetch does not wait with an error to report, or with a partition that is full.',
    action: /^Fetch of (an unknown and an empty partition|a minimum above the limit)$/,
    kafka: /^"after its wait"$/,
    walrus: /^"at once"$/,
  },
  {
    reason: "Neither a broker's configs nor a producer id reveal data, and releases allowed both.",
    action: /^(DescribeConfigs of a broker|InitProducerId) with /,
    kafka: /^"denied: cluster"$/,
    walrus: /^"allowed"$/,
  },
  {
    reason: 'What allows Describe also allows DescribeConfigs, as in earlier releases.',
    action:
      /^(DescribeConfigs with .*allow (Read|Write|Delete|Alter|Describe) topic|(DescribeClientQuotas|ListConfigResources) with \[allow (Read|Write|Delete|Alter|Describe) cluster)\]$/,
    kafka: /^"denied: /,
    walrus: /^"allowed"$/,
  },
  {
    reason: 'Alter also allows AlterConfigs, as in earlier releases.',
    action:
      /^((Incremental)?AlterConfigs with \[allow Alter topic|(AlterClientQuotas|IncrementalAlterConfigs of defaults) with \[allow Alter cluster)\]$/,
    kafka: /^"denied: /,
    walrus: /^"allowed"$/,
  },
  {
    reason:
      "No ACL on the cluster overrides a topic's: an upgrade must not let users delete more, and " +
      'nodes do not replicate through the client port.',
    action:
      /^(DeleteTopics with \[allow (All|Delete)|OffsetForLeaderEpoch with \[allow (All|Operate)) cluster\]$/,
    kafka: /^"allowed"$/,
    walrus: /^"denied: topic"$/,
  },
  {
    reason: "Nodes do not send each other markers, so only an administrator's Alter allows it.",
    action: /^WriteTxnMarkers with \[allow Operate cluster\]$/,
    kafka: /^"allowed"$/,
    walrus: /^"denied: cluster"$/,
  },
  {
    reason:
      'Without a leader, ListOffsets gets the one retriable code that all clients retry there.',
    action: /^ListOffsets v\d+ "during the outage"$/,
    kafka: /^{"isQuick":true,"result":\[6\]}$/,
    walrus: /^{"isQuick":true,"result":\[5\]}$/,
  },
  {
    reason:
      'The topic of this probe does not exist. Kafka tells that to a user who may describe it; ' +
      'Walrus authorizes a change before it looks anything up.',
    action: /^DeleteTopics with .*allow (Read|Write|Alter|Describe) topic\]$/,
    kafka: /^"allowed"$/,
    walrus: /^"denied: topic"$/,
  },
];
