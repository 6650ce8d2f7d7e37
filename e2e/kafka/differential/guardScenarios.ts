/**
 * Kafka's refusals that protect records and offsets. Those about sequences, transactions and share
 * groups are with their own scenarios.
 */
import { concatBytes } from '../../../base/binary/bytes.ts';
import { BATCH_ATTRIBUTE, BATCH_FIELD } from '../../../protocol/recordBatch.ts';
import { BATCH_FORMS, batchOf, patched, transactionalBatchOf } from '../batches.ts';
import { framesOf } from './frames.ts';
import { errorsIn } from './normalize.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS, TOPIC_RESOURCE, scripted } from './session.ts';
import type { Session } from './session.ts';

const HOUR_MS = 3_600_000;
const RECORDS = ['a', 'b'].map((key) => ({ timestampMs: 1, key, value: 'v' }));
const EARLIEST = -2;

export const GUARD_SCENARIOS: readonly Scenario[] = [
  scripted('guard-delete-records', deleteRecords),
  scripted('guard-batches', batches),
  scripted('guard-timestamps', timestamps),
  scripted('guard-configs', configs),
  scripted('guard-topics', topics),
  scripted('guard-live-group', liveGroup),
  scripted('guard-committed-epochs', committedEpochs),
];

async function configure(
  session: Session,
  values: Record<string, string>,
  validateOnly = false,
): Promise<void> {
  const entries = Object.entries(values).map(([name, value]) => ({ name, value }));
  const resources = [
    { resourceType: TOPIC_RESOURCE, resourceName: session.prefix, configs: entries },
  ];
  await session.observe('IncrementalAlterConfigs', { resources, validateOnly }, { shown: values });
  if (!validateOnly) await session.settle();
}

async function produce(session: Session, shown: string, records: Uint8Array): Promise<void> {
  const topicData = [{ name: session.prefix, partitionData: [{ records }] }];
  const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData };
  await session.observe('Produce', request, { version: 11, shown, view: errorsIn });
}

async function deleteRecords(session: Session): Promise<void> {
  const name = session.prefix;
  // With `compact,delete`, Kafka's cleaner applies retention, which would delete these old records.
  await configure(session, { 'retention.ms': '-1' });
  for (const policy of ['compact', 'compact,delete', '', 'delete']) {
    await configure(session, { 'cleanup.policy': policy });
    await produce(session, policy, batchOf(RECORDS));
    for (const offset of [0, -2, 1000, -1]) {
      const request = { topics: [{ name, partitions: [{ offset }] }], timeoutMs: TIMEOUT_MS };
      await session.observe('DeleteRecords', request, { shown: { policy, offset } });
    }
    await session.settle();
    await session.observe('ListOffsets', {
      topics: [{ name, partitions: [{ timestamp: EARLIEST }] }],
    });
  }
}

async function batches(session: Session): Promise<void> {
  const batch = batchOf(RECORDS);
  const producer = await session.send('InitProducerId', { transactionalId: null });
  const withInt = (bytes: Uint8Array, field: number, value: number): Uint8Array =>
    patched(bytes, (copy) => copy.writeInt32BE(value, field));
  const idempotent = batchOf(RECORDS, { ...producer, baseSequence: 0 });
  const cases = {
    ...Object.fromEntries(Object.entries(BATCH_FORMS).map(([name, form]) => [name, form(batch)])),
    ...framesOf(batch),
    'more offsets than records': withInt(batch, BATCH_FIELD.LAST_OFFSET_DELTA, 5),
    'a negative offset range': withInt(batch, BATCH_FIELD.LAST_OFFSET_DELTA, -2),
    'a count of 0': withInt(batch, BATCH_FIELD.RECORDS_COUNT, 0),
    'a negative sequence': withInt(idempotent, BATCH_FIELD.BASE_SEQUENCE, -5),
    'no transactional id': transactionalBatchOf(RECORDS, { ...producer, baseSequence: 0 }),
    'a base offset': patched(batch, (bytes) => bytes.writeBigInt64BE(5n, 0)),
    'two batches': concatBytes([batch, batch]),
  };
  for (const [shown, records] of Object.entries(cases)) await produce(session, shown, records);
  await configure(session, { 'segment.bytes': '1048576', 'max.message.bytes': '3000000' });
  await produce(
    session,
    'larger than a segment',
    batchOf([{ timestampMs: 1, value: 'x'.repeat(2_000_000) }]),
  );
}

async function timestamps(session: Session): Promise<void> {
  const nowMs = Date.now();
  const cases = {
    microseconds: nowMs * 1000,
    'in two hours': nowMs + 2 * HOUR_MS,
    'in half an hour': nowMs + HOUR_MS / 2,
    seconds: Math.floor(nowMs / 1000),
  };
  const changes = [
    { 'message.timestamp.type': 'CreateTime' },
    { 'message.timestamp.before.max.ms': String(HOUR_MS) },
    { 'message.timestamp.after.max.ms': String(3 * HOUR_MS) },
    { 'message.timestamp.type': 'LogAppendTime' },
  ] as Record<string, string>[];
  for (const change of changes) {
    await configure(session, change);
    for (const [shown, timestampMs] of Object.entries(cases)) {
      const batch = batchOf([{ timestampMs, value: 'v' }]);
      await produce(session, shown, batch);
      await produce(
        session,
        `${shown}, hidden`,
        BATCH_FORMS.noMaxTimestamp(BATCH_FORMS.gzip(batch)),
      );
    }
  }
  const marked = (atMs: number): Uint8Array =>
    patched(batchOf([{ timestampMs: nowMs, value: 'v' }]), (bytes) => {
      bytes.writeInt16BE(BATCH_ATTRIBUTE.LOG_APPEND_TIME, BATCH_FIELD.ATTRIBUTES);
      bytes.writeBigInt64BE(BigInt(atMs), BATCH_FIELD.MAX_TIMESTAMP);
    });
  await produce(session, "a client's log append time", marked(nowMs));
  await configure(session, { 'message.timestamp.type': 'CreateTime' });
  await produce(session, 'microseconds as a log append time', marked(cases.microseconds));
}

async function configs(session: Session): Promise<void> {
  await configure(session, { 'min.compaction.lag.ms': '1000' });
  const cases = [
    ['max.compaction.lag.ms', '999'],
    ['cleanup.policy', 'compacted'],
    ['retention.ms', ''],
    ['retention.ms', '7d'],
    ['retention.bytes', '1.5'],
    ['delete.retention.ms', '-1'],
    ['min.insync.replicas', '0'],
    ['remote.storage.enable', 'true'],
  ] as const;
  for (const [name, value] of cases) await configure(session, { [name]: value }, true);
}

async function topics(session: Session): Promise<void> {
  const name = `${session.prefix}.two`;
  const timeoutMs = TIMEOUT_MS;
  await session.createTopic(name, 2);
  await session.observe('CreatePartitions', {
    topics: [{ name, count: 1, assignments: null }],
    timeoutMs,
  });
  for (const each of [name, name.replace('.', '_')]) {
    const request = {
      topics: [{ name: each, numPartitions: 1, replicationFactor: -1 }],
      validateOnly: true,
    };
    await session.observe('CreateTopics', request, { shown: each, view: errorsIn });
  }
  const topicId = (await session.send('Metadata', { topics: [{ name }] })).topics[0]?.topicId ?? '';
  for (const wanted of [[{ name }, { name }], [{ name, topicId }]])
    await session.observe('DeleteTopics', { topics: wanted, timeoutMs }, { version: 6 });
  for (const replicas of [[], [1, 1], [99]]) {
    const request = { topics: [{ name, partitions: [{ replicas }] }] };
    await session.observe('AlterPartitionReassignments', request, { view: errorsIn });
  }
  // The id of a deleted topic must not reach its successor.
  await session.send('DeleteTopics', { topics: [{ name }], timeoutMs });
  await session.settle();
  await session.createTopic(name);
  const topicData = [{ topicId, partitionData: [{ records: batchOf(RECORDS) }] }];
  await session.observe('Produce', { acks: -1, timeoutMs, topicData }, { version: 13 });
  await session.observe('DeleteTopics', { topics: [{ topicId }], timeoutMs }, { version: 6 });
}

/** Nobody else moves or deletes the offsets of a group with members. */
async function liveGroup(session: Session): Promise<void> {
  const group = session.prefix;
  const at = (committedOffset: number) => ({
    groupId: group,
    topics: [{ name: group, partitions: [{ partitionIndex: 0, committedOffset }] }],
  });
  await session.observe('OffsetCommit', at(1), { group });
  const member = { sessionTimeoutMs: TIMEOUT_MS, protocolType: 'any', protocols: [{ name: 'p' }] };
  const call = { group, version: 0 };
  const { memberId, generationId } = await session.observe(
    'JoinGroup',
    { groupId: group, ...member },
    call,
  );
  await session.observe('SyncGroup', { groupId: group, memberId, generationId }, call);
  await session.observe('OffsetCommit', at(2), { group });
  await session.observe(
    'OffsetCommit',
    { ...at(3), memberId, generationIdOrMemberEpoch: generationId - 1 },
    { group },
  );
  await session.observe('OffsetDelete', at(0), { group });
  await session.observe('DeleteGroups', { groupsNames: [group] }, { group });
  await session.observe('OffsetFetch', { groupId: group, topics: null }, { group, version: 7 });
}

/** Validates committed offsets as a consumer does (KIP-320), after several rollovers on Walrus. */
async function committedEpochs(session: Session): Promise<void> {
  const { prefix: name, target } = session;
  const call = { group: name, version: 7 };
  const first = await currentEpoch(session);
  for (let count = 0; count < 10; count += 1) await produce(session, 'two', batchOf(RECORDS));
  for (const [label, committedLeaderEpoch] of Object.entries({ zero: 0, first })) {
    for (const committedOffset of [0, 1, 6, 7, 19, 20, 21, 1000]) {
      const partitions = [{ committedOffset, committedLeaderEpoch }];
      await session.send('OffsetCommit', { groupId: name, topics: [{ name, partitions }] }, call);
      const fetched = await session.send('OffsetFetch', { groupId: name, topics: null }, call);
      const leaderEpoch = fetched.topics[0]?.partitions[0]?.committedLeaderEpoch ?? -1;
      const ends = await session.send('OffsetForLeaderEpoch', {
        topics: [{ topic: name, partitions: [{ leaderEpoch }] }],
      });
      const result = Math.min(committedOffset, ends.topics[0]?.partitions[0]?.endOffset ?? -1);
      target.observe({ action: `resume from ${committedOffset} with epoch ${label}`, result });
    }
  }
}

async function currentEpoch(session: Session): Promise<number> {
  const response = await session.send('Metadata', { topics: [{ name: session.prefix }] });
  return response.topics[0]?.partitions[0]?.leaderEpoch ?? -1;
}
