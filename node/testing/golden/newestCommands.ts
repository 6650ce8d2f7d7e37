/** Commands that leave a value in the fields that the newest snapshot version has added. */
import { assert } from '../../../base/assert.ts';
import { offset } from '../../../base/units.ts';
import { ACCESS_MODE, PROTECTIONS } from '../../state/accessMode.ts';
import type { Command } from '../../state/commands.ts';
import { FAILED_LABEL } from '../../state/shares.ts';
import { place, plan, registration, userRecord } from '../../state/testing/fixture.ts';
import { contentFor } from '../../state/testing/schemaCommands.ts';
import type { Metadata } from '../../state/types.ts';

/** Random commands use none of these. */
const NODE = 7;
const NAME = 'newest';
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
export function* newestCommands(state: Metadata): Generator<Command> {
  yield registration(place(NODE), 1);
  yield* secure(state);
  yield { type: 'DetachAncestor', clusterId: 'a'.repeat(32) };
  yield* restoreQueue(state);
  yield lockJob(state);
  const { nextId } = state.schemas;
  yield { type: 'MoveSchemaIds', fromId: nextId, nextId: nextId + NUMBER };
  for (const change of [
    { type: 'SetPolicy', policy: 'LENIENT' },
    { type: 'RegisterText', content: contentFor(NUMBER) },
  ] as const)
    yield { type: 'AlterSubject', subject: NAME, owner: NAME, readAt: state.lastApplied, change };
}

function* secure(state: Metadata): Generator<Command> {
  const values = [{ name: ACCESS_MODE, value: PROTECTIONS.acls | PROTECTIONS.authentication }];
  for (const nodeId of state.nodes.keys()) yield { type: 'DeclarePolicies', nodeId, values };
  yield { type: 'PutUser', user: userRecord(NAME, 1), unchangedSince: state.lastApplied };
  yield { type: 'EndSession', name: NAME, expiresAtMs: 5000 };
  yield { type: 'SetTeams', teams: [{ name: NAME, prefixes: ['new', 'old'] }] };
}

/** A restore gives the queue ranges of failed records, which otherwise take 10,000 failures. */
function* restoreQueue(state: Metadata): Generator<Command> {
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
  const queue = { group: NAME, partition: 0, configs: [], ...progress };
  yield { type: 'StageJobs', topicId, first: 0, queues: [queue] };
  yield {
    type: 'FinishTopicRestore',
    topicId,
    replication: { replicas: 1, ackQuorum: 1 },
    requestedFactor: null,
    configs: { 'backup.enable': 'false' },
    plans: [plan(NUMBER, NODE)],
    nowMs: 1,
  };
}

function lockJob({ lastApplied: expectedAt }: Metadata): Command {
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
  return { type: 'UpdateJobs', updates: [{ ...share, ...ranges, ...failures, waiting }] };
}

/** @throws {AssertionError} if a new field is empty: some commands succeed without effect. */
export function assertNewestFields({ accessMode, shares, teams, users }: Metadata): void {
  const queue = shares.all().find(({ group }) => group === NAME);
  assert(queue?.waiting !== undefined, 'Jobs are waiting');
  assert(queue.failedRanges !== undefined, 'The queue has ranges of failed records');
  assert(
    queue.pending.flat().some(({ worker }) => worker !== undefined),
    'A job has a worker',
  );
  assert(users.get(NAME)?.endedSessions !== undefined, 'A session is revoked');
  assert(accessMode !== 0 && teams.length > 0, 'The cluster is secured, and has teams');
}
