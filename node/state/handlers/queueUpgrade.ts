/** The step to feature level 11, after which a queue keeps all that level 10 has promised it. */
import { changedConfigs } from '../../../base/configs/storedConfigs.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { unsealedSegment } from '../queries.ts';
import { findMissingHolds } from '../queueHolds.ts';
import { queueModeOf } from '../queueModes.ts';
import { type ShareProgress, isCopied } from '../shares.ts';
import type { Metadata } from '../types.ts';

/** Converts share partitions of level 10, and their topics. The order does not matter. */
export function upgradeQueues(state: MutableMetadata, shares: readonly ShareProgress[]): void {
  for (const share of shares) {
    const holds = findMissingHolds(state, share);
    const topic = state.topics.get(share.topic);
    if (holds !== null && topic !== undefined)
      state.putTopic({
        ...topic,
        configs: changedConfigs(topic.configs, { 'queue.holds': holds }),
      });
    if (queueModeOf(state, share.group) !== 'scheduled') continue;
    // This replaces the leader, which may have read further under the former rule (Q4).
    const writeId = isCopied(share) ? share.writeId : '';
    state.shares.set(share, {
      ...upgradedSchedule(state, share),
      changedAt: state.lastApplied,
      writeId,
    });
  }
}

/** What a scheduled queue has read at level 10 keeps its meaning, and so do sealed segments. */
export function upgradedSchedule(state: Metadata, share: ShareProgress): ShareProgress {
  const { topic, partition, pending, nextOffset, waiting } = share;
  const sealedTo = unsealedSegment(state, topic, partition)?.baseOffset ?? 0;
  // Level 10 reads the log from the first pending job with a key, to see whether that is replaced.
  const firstKeyed = pending.flat().find(({ key }) => key !== undefined)?.from ?? Infinity;
  return {
    ...share,
    untimedReplaceTo: Math.max(sealedTo, nextOffset, waiting?.countedTo ?? 0),
    ...(waiting && {
      waiting: { ...waiting, fromOffset: Math.min(waiting.fromOffset, firstKeyed) },
    }),
  };
}
