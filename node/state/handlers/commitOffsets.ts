/**
 * CommitPositions: the commits of many callers in one command. Each commit is decided separately,
 * in order, so that the outdated view of one caller does not fail the others in the batch. Within a
 * commit, either all offsets are set or none. A group is created with its first offset.
 * Offsets may go back, when a group reads again, but not because of a commit that was decided
 * before a newer one: once a commit with `unchangedSince` = i is applied, each of its offsets has
 * changed after i, and no other commit that was decided at i or earlier can set it any more.
 */
import type { ErrorCode } from '../../../base/errors.ts';
import type { LogIndex } from '../../../base/units.ts';
import { hadFeature } from '../earlierLevels.ts';
import type { ApplyResult, RefusedCommit } from '../applyResult.ts';
import type { CommandOf, OffsetToCommit, OffsetChange, StandaloneCommit } from '../commands.ts';
import { isFullFor } from '../groupQueries.ts';
import {
  MAX_GROWN_OFFSETS_BYTES,
  MAX_OFFSETS_PER_COMMAND,
  MAX_OFFSETS_PER_GROUP,
  maxOffsetMetadataAt,
} from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { isCoordinator } from '../queries.ts';
import { accept, refuse } from '../result.ts';
import type { GroupOffset } from '../types.ts';
import { isGroupName } from './names.ts';
import { discardSuperseded } from './supersededOffsets.ts';

export function commitOffsets(
  state: MutableMetadata,
  { commits }: CommandOf<'CommitPositions'>,
): ApplyResult {
  return commitAll(state, commits, refusalOf);
}

/** A coordinator that has been replaced does not know the members any more. */
export function commitAsCoordinator(
  state: MutableMetadata,
  { commits }: CommandOf<'CommitAsCoordinator' | 'CommitOffsets'>,
): ApplyResult {
  return commitAll<(typeof commits)[number]>(state, commits, (_, commit) =>
    isCoordinator(state, commit) ? refusalOf(state, commit) : { position: 0, code: 'FENCED' },
  );
}

type Refusal = Omit<RefusedCommit, 'index'>;

type AnyOffsetChange = Omit<OffsetToCommit, 'text' | 'leaderEpoch'> & Partial<OffsetToCommit>;

/** A commit of any kind. */
interface AnyCommit extends Omit<StandaloneCommit, 'offsets'> {
  /** Of a coordinator. */
  readonly epoch?: LogIndex;
  readonly offsets: readonly AnyOffsetChange[];
}

/** Commits everything that can be committed. The value lists what was refused, and why. */
function commitAll<Commit extends AnyCommit>(
  state: MutableMetadata,
  commits: readonly Commit[],
  refusalFor: (state: MutableMetadata, commit: Commit) => Refusal | null,
): ApplyResult {
  const count = commits.reduce((sum, { offsets }) => sum + offsets.length, 0);
  if (count > MAX_OFFSETS_PER_COMMAND) {
    return refuse(
      'TOO_LARGE',
      `Cannot commit ${count} offsets at once: the limit is ${MAX_OFFSETS_PER_COMMAND}`,
    );
  }
  const refused: RefusedCommit[] = [];
  for (const [index, commit] of commits.entries()) {
    const refusal = refusalFor(state, commit);
    if (refusal === null) apply(state, commit);
    else refused.push({ index, ...refusal });
  }
  return accept({ type: 'Positions', index: state.lastApplied, refused });
}

function apply(state: MutableMetadata, commit: AnyCommit): void {
  const { group } = commit;
  const changes: AnyOffsetChange[] = [];
  for (const committed of commit.offsets) {
    const { partition, offset: rawOffset, text = '', leaderEpoch = -1 } = committed;
    // Uses the topic's own string, so that the offsets of many groups share it.
    const topic = state.topics.get(committed.topic)?.name ?? committed.topic;
    if (rawOffset === null) state.removeOffsets(group, topic, partition);
    else if (isUnchanged(state, offsetIn(state, group, committed), commit)) {
      const changedAt = state.lastApplied;
      state.putOffset({ group, topic, partition }, { rawOffset, leaderEpoch, changedAt, text });
    } else continue; // a duplicate of an earlier commit
    changes.push(committed);
  }
  discardSuperseded(state, group, changes);
}

function textOf(committed: AnyOffsetChange): string {
  return committed.text ?? '';
}

/** The first offset that cannot be committed. Checked before any offset is set. */
function refusalOf(state: MutableMetadata, commit: AnyCommit): Refusal | null {
  const { group, offsets } = commit;
  if (!isGroupName(group, state.featureLevel)) return { position: 0, code: 'MALFORMED' };
  let remaining = remainingCapacity(state, group);
  for (const [position, asked] of offsets.entries()) {
    const current = offsetIn(state, group, asked);
    const code = problemOf(state, asked);
    if (code !== null) return { position, code };
    const isRepeat = isSame(current, asked);
    if (!isRepeat && !isUnchanged(state, current, commit)) return { position, code: 'CONFLICT' };
    if (isOvergrown(state, current, asked)) return { position, code: 'LIMIT_REACHED' };
    if (current !== undefined || asked.offset === null) continue;
    if (remaining === 0) return { position, code: 'LIMIT_REACHED' };
    remaining -= 1;
  }
  return null;
}

/** The commands without a leader epoch compare only the offset. */
function isSame(current: GroupOffset | undefined, asked: AnyOffsetChange): boolean {
  if (current === undefined) return asked.offset === null;
  const isRestSame = current.text === asked.text && current.leaderEpoch === asked.leaderEpoch;
  return current.rawOffset === asked.offset && (asked.leaderEpoch === undefined || isRestSame);
}

function isOvergrown(
  { featureLevel, offsetsBytes }: MutableMetadata,
  current: GroupOffset | undefined,
  asked: AnyOffsetChange,
): boolean {
  if (!hadFeature({ featureLevel }, 'storedGroups') || offsetsBytes < MAX_GROWN_OFFSETS_BYTES)
    return false;
  return textOf(asked).length > (current?.text.length ?? 0);
}

function offsetIn(
  { groups }: MutableMetadata,
  group: string,
  { topic, partition }: Pick<OffsetChange, 'topic' | 'partition'>,
): GroupOffset | undefined {
  return groups.get(group)?.get(topic)?.get(partition);
}

function problemOf(state: MutableMetadata, committed: AnyOffsetChange): ErrorCode | null {
  if (committed.offset === null) return null; // it may be deleted in any case
  if (textOf(committed).length > maxOffsetMetadataAt(state)) return 'TOO_LARGE';
  const topic = state.topics.get(committed.topic);
  if (topic === undefined) return 'TOPIC_NOT_FOUND';
  if (committed.topicId !== undefined && committed.topicId !== topic.topicId) {
    return 'TOPIC_NOT_FOUND';
  }
  return topic.partitions[committed.partition] === undefined ? 'PARTITION_NOT_FOUND' : null;
}

/** A missing offset counts as changed when offsets were last removed. */
function isUnchanged(
  state: MutableMetadata,
  committed: GroupOffset | undefined,
  { unchangedSince, epoch }: AnyCommit,
): boolean {
  const changedAt = committed?.changedAt ?? state.offsetsRemovedAt;
  const isBySameCoordinator = epoch !== undefined && changedAt === state.lastApplied;
  return unchangedSince === undefined || changedAt <= unchangedSince || isBySameCoordinator;
}

/** How many more offsets a group may have. */
function remainingCapacity(state: MutableMetadata, group: string): number {
  if (isFullFor(state, group)) return 0;
  const topics = state.groups.get(group);
  if (topics === undefined) return MAX_OFFSETS_PER_GROUP;
  let count = 0;
  for (const offsets of topics.values()) count += offsets.size;
  return MAX_OFFSETS_PER_GROUP - count;
}

/** Why offsets could not be committed now, whatever the group has; null if they could. */
export function whyNotCommitted(
  state: MutableMetadata,
  group: string,
  offsets: readonly AnyOffsetChange[],
): ErrorCode | null {
  return refusalOf(state, { group, offsets })?.code ?? null;
}
