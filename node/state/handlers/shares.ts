/** The commands of share groups, and AlterGroupConfigs. */
import { assert } from '../../../base/assert.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { ApplyResult } from '../applyResult.ts';
import { findAdvertisedLeader, getStatus } from '../availability.ts';
import type { CommandOf } from '../commands.ts';
import { groupRecordOf, hasGroup } from '../groupQueries.ts';
import { maxGroupsAt } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { withChanges } from '../pendingRanges.ts';
import { unsealedSegment } from '../queries.ts';
import { MODE_CONFIG, parseMode, queueModeOf } from '../queueModes.ts';
import { done, refuse } from '../result.ts';
import type { PendingRange } from '../pendingRanges.ts';
import {
  type ShareCommand,
  type ShareName,
  type ShareProgress,
  type ShareUpdate,
  type FailureChanges,
  type EarlyChanges,
  hasUnfinished,
  isCopied,
} from '../shares.ts';
import { fenced, wasCutOff } from './earlyLocks.ts';
import { isGroupName } from './names.ts';
import { withFailures } from './shareFailures.ts';

/** Applies one of them. */
export function applyShareCommand(state: MutableMetadata, command: ShareCommand): ApplyResult {
  if ('updates' in command) {
    for (const update of command.updates) updateShare(state, update);
    return done();
  }
  if (!isGroupName(command.group, state.featureLevel))
    return refuse('MALFORMED', 'The group id is invalid');
  if (command.type === 'StartShares') return startShares(state, command);
  if (command.type === 'AlterGroupConfigs') return alterGroupConfigs(state, command);
  const shares = state.shares.ofGroup(command.group).filter(({ topic }) => topic === command.topic);
  if (shares.some(({ changedAt }) => changedAt > command.unchangedSince))
    return inUse(command.group);
  removeShares(state, shares);
  return done();
}

/** Removes progress, and the groups that have nothing else. */
export function removeShares(state: MutableMetadata, shares: readonly ShareName[]): void {
  for (const name of shares) {
    putShare(state, name, null);
    if (!hasGroup(state, name.group)) state.groupRecords.delete(name.group);
  }
}

/** Locks can keep an advertised leader (Q5), so their end may need a new epoch. */
function putShare(
  state: MutableMetadata,
  name: ShareName,
  progress: ShareProgress | null,
  added?: readonly PendingRange[],
): void {
  const segment = unsealedSegment(state, name.topic, name.partition);
  const findLeader = (): number | null | undefined =>
    segment && findAdvertisedLeader(state, segment, (id) => getStatus(state.availability, id));
  const before = findLeader();
  state.shares.set(name, progress, added);
  if (findLeader() !== before) state.beginLeaderEpoch();
}

/** Removes the stamp of an idle group. */
function noteUse(state: MutableMetadata, group: string): void {
  if (groupRecordOf(state, group).idleSinceMs === null) return;
  if (hasGroup(state, group))
    state.updateGroup(group, { activeAt: state.lastApplied, idleSinceMs: null });
  else state.groupRecords.delete(group);
}

/** The refusal of a change that a worker has overtaken. */
export function inUse(group: string): ApplyResult {
  return refuse(
    'CONFLICT',
    `Cannot change group ${quoted(group)}: it is in use, stop its workers first`,
  );
}

function startShares(state: MutableMetadata, command: CommandOf<'StartShares'>): ApplyResult {
  const refusal = whyNotStarted(state, command);
  if (refusal !== null) return refusal;
  const {
    group,
    topic: { name: topic },
    starts,
    resetsSince,
    defaults,
  } = command;
  if (!state.shares.has(group) && defaults.length > 0) {
    const changes = [...defaults, ...(state.groupConfigs.get(group)?.entries ?? [])];
    const result = alterGroupConfigs(state, { group, changes, unchangedSince: state.lastApplied });
    if (!result.ok) return result;
  }
  for (const { partition, offset: nextOffset } of starts) {
    const name = { group, topic, partition };
    const present = state.shares.get(name);
    if (resetsSince === null && present !== undefined) continue;
    const untimedReplaceTo = present?.untimedReplaceTo;
    putShare(state, name, {
      ...name,
      changedAt: state.lastApplied,
      writeId: '',
      nextOffset,
      pending: [],
      ...(untimedReplaceTo !== undefined && { untimedReplaceTo }),
    });
  }
  noteUse(state, group);
  return done();
}

function whyNotStarted(
  state: MutableMetadata,
  { group, topic: { name, topicId }, starts, resetsSince }: CommandOf<'StartShares'>,
): ApplyResult | null {
  const what = `Cannot start group ${quoted(group)} in topic ${name}`;
  const topic = state.topics.get(name);
  if (topic?.topicId !== topicId) return refuse('TOPIC_NOT_FOUND', `${what}: it does not exist`);
  if (starts.some(({ partition }) => partition >= topic.partitions.length)) {
    return refuse('PARTITION_NOT_FOUND', `${what}: it has ${topic.partitions.length} partitions`);
  }
  const present = starts.flatMap(
    ({ partition }) => state.shares.get({ group, topic: name, partition }) ?? [],
  );
  if (present.some(({ changedAt }) => changedAt > (resetsSince ?? Infinity))) return inUse(group);
  const newCount = starts.length - present.length;
  const max = maxGroupsAt(state);
  if (newCount === 0 || state.shares.count + newCount <= max) return null;
  return refuse(
    'LIMIT_REACHED',
    `${what}: share groups can have ${max} partitions in all; delete unused ones with \`walrus queue delete\``,
  );
}

/** Q4: an update counts only if its proposer has seen every earlier one. */
function updateShare(
  state: MutableMetadata,
  update: (ShareUpdate | (ShareUpdate & FailureChanges)) & Pick<EarlyChanges, 'waiting' | 'early'>,
): void {
  const present = state.shares.get(update);
  if (present === undefined) return;
  if (present.changedAt !== update.expectedAt) return;
  const { early } = update;
  if (early !== undefined && wasCutOff(state, early)) {
    state.shares.set(present, fenced(state, present)); // or its proposer would keep retrying
    return;
  }
  const pending = withChanges(present.pending, update);
  if (pending !== null) {
    const { writeId, nextOffset, waiting, added } = update;
    const changed = { changedAt: state.lastApplied, writeId, nextOffset, pending };
    const next = {
      ...present,
      ...changed,
      ...(waiting !== undefined && { waiting }),
      ...(early !== undefined && { earlyIn: early.segmentId }),
    };
    putShare(state, next, 'kept' in update ? withFailures(state, next, update) : next, added);
  }
  noteUse(state, update.group);
}

function alterGroupConfigs(
  state: MutableMetadata,
  { group, changes, unchangedSince }: Omit<CommandOf<'AlterGroupConfigs'>, 'type'>,
): ApplyResult {
  const what = `Cannot change the configs of group ${quoted(group)}`;
  const present = state.groupConfigs.get(group);
  if ((present?.changedAt ?? 0) > unchangedSince)
    return refuse('CONFLICT', `${what}: they were changed concurrently`);
  const values = new Map(
    [...(present?.entries ?? []), ...changes].map(({ name, value }) => [name, value]),
  );
  const mode = queueModeOf(state, group);
  const isModeChanged = parseMode(values.get(MODE_CONFIG)) !== mode;
  if (isModeChanged && state.shares.ofGroup(group).some(hasUnfinished)) {
    return refuse(
      'INVALID_CONFIG',
      `${what}: it is ${mode}, and keeps that mode while it has running, retrying or waiting jobs: pause it, and let them finish or fail them (docs/bullmq.md)`,
    );
  }
  const entries = [...values]
    .flatMap(([name, value]) => (value === null ? [] : { name, value }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  if (entries.length === 0) state.groupConfigs.delete(group);
  else if (present === undefined && state.groupConfigs.size >= maxGroupsAt(state)) {
    return refuse('LIMIT_REACHED', `${what}: ${state.groupConfigs.size} groups have configs`);
  } else state.groupConfigs.set(group, { changedAt: state.lastApplied, entries });
  if (isModeChanged) fenceLeaders(state, group);
  noteUse(state, group);
  return done();
}

/** What a leader has decided in the former mode, and not stored yet, must not be stored (Q4). */
function fenceLeaders(state: MutableMetadata, group: string): void {
  for (const { waiting, ...share } of state.shares.ofGroup(group)) {
    assert((waiting?.count ?? 0) === 0, 'A queue changes its mode only while no job waits');
    const writeId = isCopied(share) ? share.writeId : '';
    state.shares.set(share, { ...share, changedAt: state.lastApplied, writeId });
  }
}
