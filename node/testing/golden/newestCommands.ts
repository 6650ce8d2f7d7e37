/** Commands that leave a value in the fields that the newest snapshot versions have added. */
import { assert, assertDefined } from '../../../base/assert.ts';
import { logIndex, offset } from '../../../base/units.ts';
import { ACCESS_MODE, combineProtections } from '../../state/accessMode.ts';
import type { Command } from '../../state/commands.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { FAILED_LABEL } from '../../state/shares.ts';
import { place, plan, registration, userRecord } from '../../state/testing/fixture.ts';
import { contentFor } from '../../state/testing/schemaCommands.ts';

/** Random commands use none of these. */
const NODE = 7;
const NAME = 'newest';
const MIRROR = 'newest-mirror';
const LETTERS = 'newest-letters';
const NUMBER = 99;

const RANGE = {
  from: 10,
  count: 1,
  state: 'Locked',
  deliveryCount: 2,
  label: 'lock',
  retryAtMs: 3,
} as const;

/** Each command must be applied before the next one is taken. */
export function* newestCommands(state: IndexedMetadata): Generator<Command> {
  yield registration(place(NODE), 1);
  yield* secure(state);
  yield { type: 'DetachAncestor', clusterId: 'a'.repeat(32) };
  yield* restoreQueue(state);
  yield lockJob(state);
  yield* importQueue(state);
  yield* commitLate(state);
  const partitions = [{ partition: 0, spans: [{ from: 3, to: 5 }] }];
  yield { type: 'MarkLetters', group: LETTERS, topic: NAME, partitions };
  yield { type: 'SetLeaseExtension', extensionMs: NUMBER };
  const { nextId } = state.schemas;
  yield { type: 'MoveSchemaIds', fromId: nextId, nextId: nextId + NUMBER };
  for (const change of [
    { type: 'SetPolicy', policy: 'LENIENT' },
    { type: 'RegisterText', content: contentFor(NUMBER) },
  ] as const)
    yield { type: 'AlterSubject', subject: NAME, owner: NAME, readAt: state.lastApplied, change };
}

function* secure(state: IndexedMetadata): Generator<Command> {
  const values = [
    { name: ACCESS_MODE, value: combineProtections(['acls', 'authentication', 'tls']) },
  ];
  for (const nodeId of state.nodes.keys()) yield { type: 'DeclarePolicies', nodeId, values };
  yield { type: 'PutUser', user: userRecord(NAME, 1), unchangedSince: state.lastApplied };
  yield { type: 'EndSession', name: NAME, expiresAtMs: 5000 };
  yield { type: 'SetPasswordOrigin', name: NAME, isGenerated: true };
  yield { type: 'SetTeams', teams: [{ name: NAME, prefixes: ['new', 'old'] }] };
}

/** A restore gives the queue ranges of failed records, which otherwise take 10,000 failures. */
function* restoreQueue(state: IndexedMetadata): Generator<Command> {
  const topicId = state.nextTopicId;
  const source = { source: NAME, point: 'point', pointAtMs: 1, prefix: 'e'.repeat(10) };
  const scope = { partitionCount: 1, sizeBytes: 0, withGroups: true, holdsRetention: false };
  yield { type: 'BeginTopicRestore', name: NAME, ...source, ...scope };
  const logStartOffset = offset(0);
  const end = offset(NUMBER);
  const partition = { logStartOffset, end, nextOffset: end, extents: [], holes: [], groups: [] };
  yield { type: 'StagePartitions', topicId, first: 0, partitions: [partition] };
  const failed = { ...RANGE, from: 1, count: 2, state: 'Dead', label: FAILED_LABEL } as const;
  const progress = { nextOffset: 10, pending: [failed], failedCount: 2, kept: [] };
  const queue = { group: NAME, partition: 0, configs: [], ...progress, untimedReplaceTo: 8 };
  yield { type: 'StageSchedules', topicId, first: 0, queues: [queue] };
  yield {
    type: 'FinishTopicRestore',
    topicId,
    replication: { replicas: 1, ackQuorum: 1 },
    requestedFactor: null,
    configs: { 'backup.enable': 'false', 'queue.holds': 'all' },
    plans: [plan(NUMBER, NODE)],
    nowMs: 1,
  };
}

function lockJob(state: IndexedMetadata): Command {
  const { lastApplied: expectedAt } = state;
  const share = { group: NAME, topic: NAME, partition: 0, expectedAt, writeId: 'write+' };
  const job = { ...RANGE, key: 4, worker: 'worker', sinceMs: 5, error: 'error' };
  const ranges = { nextOffset: 11, removed: [], added: [job] };
  const failures = { failedCount: 0, kept: [], forgotten: [], forgottenRanges: [] };
  const watermark = { watermarkMs: 7, watermarkOffset: 12 };
  const waiting = {
    mode: 'scheduled',
    count: 6,
    fromOffset: 11,
    countedTo: 20,
    ...watermark,
  } as const;
  const { segmentId } = assertDefined(unsealedSegment(state, NAME, 0), 'The topic is restored');
  const early = { segmentId, endOffset: 11 };
  const update = { ...share, ...ranges, ...failures, waiting, early };
  return { type: 'UpdateJobsEarly', updates: [update] };
}

/** A promotion adds a retrying job to a copied queue. */
function* importQueue(state: IndexedMetadata): Generator<Command> {
  const topicId = state.nextTopicId;
  yield {
    type: 'CreateMirror',
    name: MIRROR,
    replication: { replicas: 1, ackQuorum: 1 },
    plans: [plan(NUMBER + 1, NODE)],
    configs: {},
    source: { clusterId: 'source', topicId: 'topic' },
    nowMs: 1,
  };
  const offsets = [{ partition: 0, offset: 10, metadata: '' }];
  const copied = { topic: MIRROR, topicId, group: MIRROR, isQueue: true, offsets };
  const changes = [{ type: 'Offsets', ...copied, readAt: state.lastApplied }] as const;
  yield { type: 'UpdateMirrors', changes, nowMs: 1 };
  const pending = [{ ...RANGE, state: 'Waiting', label: '' }] as const;
  const progress = { nextOffset: 11, pending, failedCount: 0, kept: [] };
  const slice = { group: MIRROR, partition: 0, configs: [], ...progress };
  const part = { isFirst: true, startOffset: 10, slice, failedRanges: [] };
  yield { type: 'ImportQueue', topic: { name: MIRROR, topicId }, part };
}

/** A commit names a partition that its transaction has not enlisted. */
function* commitLate(state: IndexedMetadata): Generator<Command> {
  const start = { transactionalId: NAME, expectedAt: logIndex(0), producer: null, timeoutMs: 1000 };
  yield { type: 'Transact', steps: [{ type: 'Init', ...start }], nowMs: 1 };
  const { producerId, producerEpoch } = assertDefined(
    state.transactions.byId.get(NAME),
    'It is new',
  );
  const claim = { transactionalId: NAME, producerId, producerEpoch, number: null };
  const partitions = [{ topic: NAME, partition: 0, firstOffset: NUMBER }];
  yield { type: 'Transact', steps: [{ type: 'Commit', ...claim, partitions }], nowMs: 1 };
}

/** @throws {AssertionError} if a new field is empty: some commands succeed without effect. */
export function assertNewestFields(state: IndexedMetadata): void {
  const { accessMode, groups, shares, teams, transactions, users } = state;
  const queue = shares.get({ group: NAME, topic: NAME, partition: 0 });
  assert(queue?.waiting !== undefined, 'Jobs are waiting');
  assert(queue.failedRanges !== undefined, 'The queue has ranges of failed records');
  assert(
    queue.pending.flat().some(({ worker }) => worker !== undefined),
    'A job has a worker',
  );
  assert(users.get(NAME)?.endedSessions !== undefined, 'A session is revoked');
  assert(accessMode !== 0 && teams.length > 0, 'The cluster is secured, and has teams');
  assert(queue.untimedReplaceTo !== undefined, 'Older records of the queue replace its jobs');
  assert(queue.earlyIn !== undefined, 'The queue has locked a record early');
  const imported = shares.get({ group: MIRROR, topic: MIRROR, partition: 0 });
  assert(imported?.pending.flat().length === 1, 'A job is imported');
  assert(transactions.byId.get(NAME)?.decided.length === 1, 'A commit has added its partition');
  const mark = groups.get(LETTERS)?.get(NAME)?.get(0);
  assert(mark?.firstPartitionCount === 1 && mark.text !== '', 'Dead letters are marked');
  assert(users.get(NAME)?.isPasswordGenerated === true, 'A password is generated');
  assert(state.leaseExtensionMs > 0, 'Leases are extended');
}
