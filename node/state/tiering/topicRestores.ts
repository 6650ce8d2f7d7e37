/**
 * The commands that bring one topic back from a backup. Its id is taken first, so that objects can
 * be copied to their keys. The topic then appears in one step, with all records and offsets.
 */
import { supports } from '../../../base/cluster/features.ts';
import { assertDefined } from '../../../base/assert.ts';
import { withBackupChoice } from '../../../base/configs/tieringConfigs.ts';
import type { Offset } from '../../../base/units.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { Command, CommandOf, OpenPlan } from '../commands.ts';
import { hadFeature } from '../earlierLevels.ts';
import { commitOffsets } from '../handlers/commitOffsets.ts';
import { checkPlans, whyNotCreated } from '../handlers/createTopic.ts';
import { openSegment } from '../handlers/openPlan.ts';
import { upgradeQueues } from '../handlers/queueUpgrade.ts';
import { withFailedRanges } from '../handlers/shareFailures.ts';
import type { PendingRange } from '../pendingRanges.ts';
import { FAILED_LABEL, type WaitingJobs, failedRangesIn } from '../shares.ts';
import { applyShareCommand } from '../handlers/shares.ts';
import type { MutableMetadata, MutablePartition, MutableTopic } from '../mutableMetadata.ts';
import { queueModeOf } from '../queueModes.ts';
import { accept, done, refuse } from '../result.ts';
import { NOTHING_MISSING } from './fields.ts';
import type { MissingRecords, QueueSlice, StagedPartition, TopicRestore } from './fields.ts';
import { NO_REMOTE_LOG, assertRemoteLog } from './remoteLog.ts';
import { noteTopicEnds, withNewestEnds } from './topicEnds.ts';

/** The restores that have not ended, and the same number of those that have. */
const MAX_TOPIC_RESTORES = 100;
const PARTITION_DIGITS = 4;
/** Of one restore. The log of the metadata leader names all. */
const MAX_MISSING_RANGES = 200;

const TYPES = [
  'BeginTopicRestore',
  'PlanTopicRestore',
  'NoteTopicEnds',
  'StagePartitions',
  'StageDamagedPartitions',
  'StageQueues',
  'StageJobs',
  'StageSchedules',
  'FinishTopicRestore',
  'FailTopicRestore',
] as const;
type RestoreCommand = CommandOf<(typeof TYPES)[number]>;

/** Whether a command is one of them. */
export function isRestoreCommand(command: Command): command is RestoreCommand {
  return TYPES.some((type) => type === command.type);
}

/** As `applyCommand`. */
export function applyTopicRestore(state: MutableMetadata, command: RestoreCommand): ApplyResult {
  if (command.type === 'NoteTopicEnds') return noteTopicEnds(state, command);
  if (command.type === 'BeginTopicRestore' || command.type === 'PlanTopicRestore')
    return begin(state, command);
  const restore = state.tiering.restores.find(({ topicId }) => topicId === command.topicId);
  const isCleanedUp = command.type === 'FailTopicRestore' && command.isCleanedUp;
  if (restore?.stage !== (isCleanedUp ? 'Failing' : 'Copying'))
    return refuse('CONFLICT', 'The restore of the topic has ended');
  return advance(state, restore, command);
}

function advance(
  state: MutableMetadata,
  restore: TopicRestore,
  command: Exclude<
    RestoreCommand,
    CommandOf<'NoteTopicEnds' | 'BeginTopicRestore' | 'PlanTopicRestore'>
  >,
): ApplyResult {
  switch (command.type) {
    case 'StagePartitions':
    case 'StageDamagedPartitions':
      if (command.first !== restore.partitions.length)
        return refuse('CONFLICT', 'These partitions are restored already');
      return update(state, {
        ...restore,
        partitions: [...restore.partitions, ...command.partitions],
        missing:
          'missing' in command ? allMissing([restore.missing, command.missing]) : restore.missing,
      });
    case 'StageQueues':
    case 'StageJobs':
    case 'StageSchedules':
      if (command.first !== restore.queues.length)
        return refuse('CONFLICT', 'These queues are restored already');
      return update(state, { ...restore, queues: [...restore.queues, ...command.queues] });
    case 'FinishTopicRestore':
      return finish(state, restore, command);
    case 'FailTopicRestore': {
      const stage = command.isCleanedUp ? 'Failed' : 'Failing';
      return update(state, { ...emptied(restore), stage, failure: command.failure });
    }
  }
}

/** Adds up what is missing. */
export function allMissing(parts: readonly MissingRecords[]): MissingRecords {
  return {
    offsetCount: parts.reduce((sum, { offsetCount }) => sum + offsetCount, 0),
    ranges: parts.flatMap(({ ranges }) => ranges).slice(0, MAX_MISSING_RANGES),
  };
}

/** For a forced recovery: the lost majority may have restored any topic, and written to it. */
export function forgetTopicEnds(state: MutableMetadata): void {
  const { deletedTopics, restores } = state.tiering;
  state.tiering = { ...state.tiering, deletedTopics: withNewestEnds(deletedTopics, 0) };
  const failure = 'A forced recovery has interrupted it; restore the topic again';
  for (const restore of restores)
    if (restore.stage === 'Copying')
      update(state, { ...emptied(restore), stage: 'Failing', failure });
}

/** Without what only a restore in progress needs. */
function emptied(restore: TopicRestore): TopicRestore {
  const plan = restore.plan && { ...restore.plan, offsets: [] };
  return { ...restore, plan, partitions: [], queues: [] };
}

function update(state: MutableMetadata, restore: TopicRestore): ApplyResult {
  const restores = state.tiering.restores.map((each) =>
    each.topicId === restore.topicId ? restore : each,
  );
  state.tiering = { ...state.tiering, restores };
  return done();
}

function begin(
  state: MutableMetadata,
  { type, ...fields }: CommandOf<'BeginTopicRestore' | 'PlanTopicRestore'>,
): ApplyResult {
  const { name } = fields;
  const { restores } = state.tiering;
  const ended = restores.filter(({ stage }) => stage === 'Done' || stage === 'Failed');
  if (restores.some((each) => each.name === name && each.stage === 'Copying'))
    return refuse('CONFLICT', `Cannot restore topic ${name}: another restore has that name`);
  if (restores.length - ended.length >= MAX_TOPIC_RESTORES)
    return refuse(
      'LIMIT_REACHED',
      `Cannot ${type}: up to ${MAX_TOPIC_RESTORES} topics are restored at once`,
    );
  const topicId = state.nextTopicId;
  state.nextTopicId += 1;
  const forgotten = ended.slice(0, -MAX_TOPIC_RESTORES);
  const restore = {
    plan: null,
    ...fields,
    topicId,
    stage: 'Copying',
    failure: '',
    partitions: [],
    queues: [],
    missing: NOTHING_MISSING,
  } as const;
  state.tiering = {
    ...state.tiering,
    restores: [...restores.filter((each) => !forgotten.includes(each)), restore],
  };
  return accept({ type: 'Topic', name, topicId });
}

function finish(
  state: MutableMetadata,
  restore: TopicRestore,
  command: CommandOf<'FinishTopicRestore'>,
): ApplyResult {
  const { name, topicId, partitions: staged } = restore;
  const { replication, configs, nowMs } = command;
  if (staged.length !== restore.partitionCount || command.plans.length === 0)
    return refuse('CONFLICT', `Topic ${name} is not copied yet`);
  const plans = staged.map((_, partition) => planOf(command.plans, partition));
  const refusal =
    whyNotCreated(state, { name, replication, partitions: staged.length }) ??
    checkPlans(state, { plans, replication });
  if (refusal !== null) return refusal;
  const topic: MutableTopic = {
    name,
    topicId,
    replication,
    // The backup, or this command, may be from before the level.
    configs: hadFeature(state, 'backupConfig') ? withBackupChoice(configs) : configs,
    createdAtMs: nowMs,
    partitions: staged.map((each, at) => partitionOf(each, restore.plan?.offsets[at]?.lowestValid)),
    requestedFactor: command.requestedFactor ?? undefined,
  };
  state.putTopic(topic);
  for (const [partition, { nextOffset: baseOffset, groups }] of staged.entries()) {
    openSegment(state, { topic, partition, baseOffset, nowMs }, planOf(command.plans, partition));
    for (const each of groups) restoreGroup(state, topic, partition, each);
  }
  for (const slice of restore.queues) restoreQueue(state, topic, slice);
  adoptQueues(state, name, restore.queues);
  for (const record of topic.partitions) assertRemoteLog(state, record);
  if (restore.holdsRetention) {
    const heldTopicIds = [...state.tiering.heldTopicIds, topicId].sort((a, b) => a - b);
    state.tiering = { ...state.tiering, heldTopicIds };
  }
  return update(state, { ...emptied(restore), stage: 'Done' });
}

/** Partitions take the plans in turn, so that any number of them fits into a command. */
function planOf(plans: readonly OpenPlan[], partition: number): OpenPlan {
  const plan = assertDefined(plans[partition % plans.length], 'There is a plan');
  const digits = partition.toString(16).padStart(PARTITION_DIGITS, '0');
  return { ...plan, token: plan.token.slice(0, -PARTITION_DIGITS) + digits };
}

function partitionOf(
  { logStartOffset, end, nextOffset, extents, holes }: StagedPartition,
  lowestValid: Offset | undefined,
): MutablePartition {
  const remote = {
    ...NO_REMOTE_LOG,
    extents,
    holes,
    evictedTo: nextOffset,
    firstOffset: nextOffset,
  };
  const [start, firstKept] =
    extents.length > 0 ? [logStartOffset, logStartOffset] : [nextOffset, end];
  const gapStart = lowestValid ?? firstKept;
  return { logStartOffset: start, ...(gapStart < start && { gapStart }), segments: [], remote };
}

/** Through the commands of queues, so that their limits apply. */
function restoreQueue(state: MutableMetadata, topic: MutableTopic, slice: QueueSlice): void {
  const { group, partition, configs: defaults, failedCount, kept } = slice;
  // A queue that has changed its mode since could not continue these jobs, so it reads them again.
  const isRead =
    slice.waiting !== undefined &&
    state.shares.has(group) &&
    slice.waiting.mode !== queueModeOf(state, group);
  const { nextOffset, pending, waiting } = isRead
    ? { nextOffset: startOf(slice, slice.waiting), pending: [], waiting: undefined }
    : slice;
  const starts = [{ partition, offset: nextOffset }];
  applyShareCommand(state, {
    type: 'StartShares',
    group,
    topic,
    starts,
    resetsSince: null,
    defaults,
  });
  const share = { group, topic: topic.name, partition, expectedAt: state.lastApplied, writeId: '' };
  const isFailed = ({ state: stage, label }: PendingRange): boolean =>
    stage === 'Dead' && label === FAILED_LABEL && hadFeature(state, 'failedRanges');
  const added = pending.filter((each) => !isFailed(each));
  const changes = { nextOffset, added, removed: [], failedCount, kept, forgotten: [] };
  const ofLevel10 = { forgottenRanges: [], waiting };
  applyShareCommand(state, {
    type: 'UpdateJobs',
    updates: [{ ...share, ...changes, ...ofLevel10 }],
  });
  const failed = pending.filter(isFailed).map(({ from, count }) => ({ from, count }));
  const stored = state.shares.get(share);
  if (stored !== undefined && failed.length > 0)
    state.shares.set(share, withFailedRanges(stored, [...failedRangesIn(stored), ...failed]));
}

/** Up to level 10, `fromOffset` covers the pending jobs too. */
function startOf({ pending, untimedReplaceTo }: QueueSlice, { fromOffset }: WaitingJobs): number {
  if (untimedReplaceTo === undefined) return fromOffset;
  return Math.min(fromOffset, pending[0]?.from ?? Infinity);
}

/** Only the slices of a backup from level 11 have `untimedReplaceTo`. The others are converted. */
function adoptQueues(state: MutableMetadata, topic: string, slices: readonly QueueSlice[]): void {
  if (!supports(state, 'timedReplacement')) return;
  for (const { group, partition, untimedReplaceTo } of slices) {
    const share = state.shares.get({ group, topic, partition });
    if (share === undefined || share.untimedReplaceTo !== undefined) continue;
    if (untimedReplaceTo === undefined) upgradeQueues(state, [share]);
    else if (untimedReplaceTo > 0) state.shares.set(share, { ...share, untimedReplaceTo });
  }
}

/** The usual limits apply, and a group that has changed its type since gets nothing. */
function restoreGroup(
  state: MutableMetadata,
  topic: MutableTopic,
  partition: number,
  { group, offset, text, isQueue }: StagedPartition['groups'][number],
): void {
  if (isQueue) {
    const starts = [{ partition, offset }];
    applyShareCommand(state, {
      type: 'StartShares',
      group,
      topic,
      starts,
      resetsSince: null,
      defaults: [],
    });
  } else if (!state.shares.has(group)) {
    const offsets = [{ topic: topic.name, topicId: topic.topicId, partition, offset, text }];
    const commits = [{ group, offsets, unchangedSince: state.lastApplied }];
    commitOffsets(state, { type: 'CommitPositions', commits });
  }
}
