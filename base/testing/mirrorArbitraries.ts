/** Random values of base/cluster/mirrors.ts, for the round trips of requests and commands. */
import * as fc from 'fast-check';
import type { Level5Change, MirrorChange, TopicMirror } from '../cluster/mirrors.ts';

const count = fc.nat(Number.MAX_SAFE_INTEGER);
const partition = fc.nat(2 ** 32 - 1);
const text = fc.string({ unit: 'grapheme' });
const topic = { topic: text, topicId: count };
const lag = {
  mirror: text,
  lagRecords: count,
  lagMs: count,
  sourceEndMax: count,
  groupConflicts: fc.array(text, { maxLength: 2 }),
};

export const aSourceEpoch = fc.integer({ min: -1, max: 2 ** 31 - 1 });
export const aSource = fc.record({ clusterId: text, topicId: text });

export const aLevel5Change: fc.Arbitrary<Level5Change> = fc.oneof(
  fc.record({
    type: fc.constant('Advance'),
    ...topic,
    partition,
    from: count,
    fromEpoch: aSourceEpoch,
    to: count,
    toEpoch: aSourceEpoch,
  }),
  fc.record({ type: fc.constant('LogStart'), ...topic, partition, offset: count }),
  fc.record({
    type: fc.constant('Offsets'),
    ...topic,
    group: text,
    isQueue: fc.boolean(),
    readAt: count,
    offsets: fc.array(fc.record({ partition, offset: count, metadata: text }), { maxLength: 3 }),
  }),
  fc.record({ type: fc.constant('Report'), ...topic, ...lag }),
  fc.record({ type: fc.constant('Problem'), ...topic, partition, message: fc.option(text) }),
  fc.record({ type: fc.constant('Loss'), ...topic, message: text }),
  fc.record({ type: fc.constant('Stop'), ...topic, reason: text }),
  fc.record({ type: fc.constant('Promote'), ...topic, acceptsLosses: fc.boolean() }),
  fc.record({ type: fc.constant('Failover'), ...topic }),
);

const lossCode = fc.constantFrom('DeletedRecords', 'MissedTombstones', 'ChangedTimestamps');
const offsetsReport = {
  completeAtMs: fc.option(count),
  problem: text,
  deniedGroups: fc.array(text, { maxLength: 2 }),
};
const uncopied = {
  topic: text,
  mirror: text,
  code: fc.constantFrom('NameTaken', 'Deleted', 'NotAtSource', 'Rejected'),
  message: text,
};

export const anUncopiedTopic = fc.record({ ...uncopied, reportedAtMs: count });

export const aMirrorChange: fc.Arbitrary<MirrorChange> = fc.oneof(
  aLevel5Change,
  fc.record({ type: fc.constant('FailoverWithGap'), ...topic, offsetGap: count }),
  fc.record({ type: fc.constant('CodedLoss'), ...topic, code: lossCode, message: text }),
  fc.record({
    type: fc.constant('DropOffsets'),
    ...topic,
    group: text,
    isQueue: fc.boolean(),
    readAt: count,
    partitions: fc.array(partition, { maxLength: 3 }),
  }),
  fc.record({ type: fc.constant('FenceOffsets'), ...topic, readAt: count }),
  fc.record({ type: fc.constant('OffsetsReport'), ...topic, ...offsetsReport }),
  fc.record({ type: fc.constant('Obstacle'), ...topic, message: fc.option(text) }),
  fc.record({ type: fc.constant('Uncopied'), ...uncopied }),
  fc.record({ type: fc.constant('Recopy'), topic: text }),
);

export const aTopicMirror: fc.Arbitrary<TopicMirror> = fc.record({
  source: aSource,
  state: fc.constantFrom(
    'Mirroring',
    'Stopped',
    'Promoting',
    'FailingOver',
    'Promoted',
    'FailedOver',
  ),
  reason: text,
  losses: fc.array(text, { maxLength: 2 }),
  problems: fc.array(fc.record({ partition, message: text }), { maxLength: 2 }),
  ...lag,
  reportedAtMs: count,
  offsetsReadAt: count,
  lossCodes: fc.array(lossCode, { maxLength: 2 }),
  offsets: fc.record({ ...offsetsReport, firstReportAtMs: count }),
  obstacle: text,
  offsetGap: count,
});
