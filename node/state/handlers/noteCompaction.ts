/** NoteCompaction: how far a partition is compacted. The cleaner decides what that is. */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { MAX_SETTLED_TIMES } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { segmentAt } from '../queries.ts';
import { done, refuse } from '../result.ts';
import { findTopic } from './findTopic.ts';

/** Replaces the progress, unless it has changed since the proposer read it. */
export function noteCompaction(
  state: MutableMetadata,
  command: CommandOf<'NoteCompaction'>,
): ApplyResult {
  const topic = findTopic(state, command.topic);
  if ('ok' in topic) return topic;
  const what = `Cannot record the compaction of ${topic.name}/${command.partition}`;
  const partition = topic.partitions[command.partition];
  if (partition === undefined) return refuse('PARTITION_NOT_FOUND', `${what}: it does not exist`);
  if ((partition.compaction?.changedAt ?? 0) !== command.expectedAt) {
    return refuse('CONFLICT', `${what}: another node has recorded it meanwhile`);
  }
  const { cleanOffset, settled } = command.progress;
  const open = segmentAt(state, partition.segments, partition.segments.length - 1);
  const isSound =
    cleanOffset <= open.baseOffset &&
    settled.length <= MAX_SETTLED_TIMES &&
    settled.every(({ offset }) => offset <= cleanOffset);
  if (!isSound) return refuse('MALFORMED', `${what}: its offsets or times are out of range`);
  partition.compaction = { ...command.progress, changedAt: state.lastApplied };
  return done();
}
