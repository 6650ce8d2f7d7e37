/** ImportQueue: adds the source's failed, retrying and waiting jobs to a copied start offset. */
import { quoted } from '../../../base/text/quoting.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { findTopic } from '../handlers/findTopic.ts';
import { withFailedRanges, withFailures } from '../handlers/shareFailures.ts';
import { applyShareCommand } from '../handlers/shares.ts';
import type { MutableMetadata, MutableTopic } from '../mutableMetadata.ts';
import { toPages, unlocked } from '../pendingRanges.ts';
import { queueModeOf } from '../queueModes.ts';
import { type Refusal, done, refuse } from '../result.ts';
import {
  MIRROR_WRITE_ID,
  type ShareProgress,
  failedRangesIn,
  isCopied,
  isWellFormed,
  keptIn,
  startOffsetOf,
} from '../shares.ts';
import { type QueuePart, hasHistory } from './queueParts.ts';

export function importQueue(
  state: MutableMetadata,
  { topic: named, part }: CommandOf<'ImportQueue'>,
): ApplyResult {
  const topic = findTopic(state, named);
  if ('ok' in topic) return topic;
  const { group, partition, configs: changes } = part.slice;
  const what = `Cannot import queue ${quoted(group)} in ${topic.name}/${partition}`;
  if (topic.mirror?.state !== 'Mirroring')
    return refuse('CONFLICT', `${what}: the topic is not being mirrored`);
  const present = state.shares.get({ group, topic: topic.name, partition });
  if (present === undefined || !isCopied(present))
    return refuse('CONFLICT', `${what}: it has no copied offset here`);
  const refusal = whyNotContinued(state, present, part);
  if (refusal !== null) return refuse(refusal.code, `${what}: ${refusal.message}`);
  const next = withPart(state, present, part);
  if (!isWellFormed(next) || startOffsetOf(next) !== part.startOffset)
    return refuse('MALFORMED', `${what}: its ranges are out of order`);
  if (changes.length > 0) {
    const unchangedSince = state.lastApplied;
    const result = applyShareCommand(state, {
      type: 'AlterGroupConfigs',
      group,
      changes,
      unchangedSince,
    });
    if (!result.ok) return result;
  }
  state.shares.set(next, next);
  return done();
}

function whyNotContinued(
  state: MutableMetadata,
  present: ShareProgress,
  { isFirst, startOffset, slice: { waiting } }: QueuePart,
): Refusal | null {
  if (!isFirst && startOffsetOf(present) !== startOffset)
    return refuse('CONFLICT', 'it has moved at the source');
  const mode = queueModeOf(state, present.group);
  if (waiting === undefined || waiting.mode === mode) return null;
  return refuse('INVALID_CONFIG', `it is ${waiting.mode} at the source, and ${mode} here`);
}

function withPart(state: MutableMetadata, present: ShareProgress, part: QueuePart): ShareProgress {
  const { group, partition, nextOffset, pending, waiting, failedCount, kept } = part.slice;
  const { untimedReplaceTo } = part.slice;
  const earlier = part.isFirst ? null : present;
  const progress: ShareProgress = {
    group,
    topic: present.topic,
    partition,
    changedAt: state.lastApplied,
    writeId: MIRROR_WRITE_ID,
    nextOffset,
    pending: toPages(pending.map(unlocked)),
    ...(waiting !== undefined && { waiting }),
    ...(untimedReplaceTo !== undefined && { untimedReplaceTo }),
  };
  if (failedCount === 0) return progress;
  // The count is the partition's, so a repeated part does not add to it.
  const before = { ...progress, failures: { count: 0, kept: keptIn(earlier) } };
  const ranges = [...failedRangesIn(earlier), ...part.failedRanges];
  return withFailures(state, withFailedRanges(before, ranges), {
    failedCount,
    kept,
    forgotten: [],
  });
}

/** At a cutover, the leaders take imported jobs over: they may be due before a worker comes. */
export function adoptImported(state: MutableMetadata, { name, partitions }: MutableTopic): void {
  for (const partition of partitions.keys()) {
    for (const share of state.shares.ofPartition({ topic: name, partition })) {
      if (isCopied(share) && hasHistory(share))
        state.shares.set(share, { ...share, changedAt: state.lastApplied, writeId: '' });
    }
  }
}
