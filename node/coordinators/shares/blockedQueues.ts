/** The queues with records that cannot continue although the cluster works. Pure. */
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import type { BlockedQueue } from '../../../protocol/admin/types.ts';
import { findExpiry } from '../../controller/retention/retention.ts';
import { topicConfigsOf, unsealedSegment } from '../../state/queries.ts';
import { findMissingHolds, mayHoldRetention } from '../../state/queueHolds.ts';
import { type ShareProgress, countRedrivable, startOffsetOf } from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';
import { shareConfigsOf } from '../groups/groupConfigs.ts';
import { isFullOfFailures } from './pendingLimit.ts';
import { isLocked } from './storedRanges.ts';
import { isMirrored } from '../../../base/cluster/mirrors.ts';

/** For each cause. */
const GROUP_COUNT_MAX = 5;

/** Returns one partition of each such queue. */
export function blockedQueuesOf(metadata: Metadata): BlockedQueue[] {
  const found = {
    FailureLimit: new Map<string, BlockedQueue>(),
    DeadLetters: new Map<string, BlockedQueue>(),
    Locks: new Map<string, BlockedQueue>(),
    Failures: new Map<string, BlockedQueue>(),
    Unprotected: new Map<string, BlockedQueue>(),
    Retention: new Map<string, BlockedQueue>(),
  };
  for (const share of metadata.shares.all()) {
    const { group, topic, partition, pending } = share;
    const kept = countRedrivable(share) > 0 ? 'Failures' : null;
    const full = isFullOfFailures(metadata, share) ? 'FailureLimit' : null;
    const cause = (pending.length === 0 ? null : causeOf(metadata, share)) ?? full ?? kept;
    for (const each of [cause, holdCauseOf(metadata, share)])
      if (each !== null && found[each].size < GROUP_COUNT_MAX)
        found[each].set(group, { group, topic, partition, cause: each });
  }
  return Object.values(found).flatMap((some) => [...some.values()]);
}

function holdCauseOf(metadata: Metadata, share: ShareProgress): BlockedQueue['cause'] | null {
  if (holdsRetention(metadata, share)) return 'Retention';
  return findMissingHolds(metadata, share) === null ? null : 'Unprotected';
}

/** Whether retention would delete more without a queue. The open segment tells the time. */
function holdsRetention(metadata: Metadata, share: ShareProgress): boolean {
  const topic = metadata.topics.get(share.topic);
  if (topic === undefined || !mayHoldRetention(metadata, share)) return false;
  const subject = {
    topic,
    partition: share.partition,
    configs: topicConfigsOf(metadata, share.topic),
  };
  const nowMs = unsealedSegment(metadata, share.topic, share.partition)?.openedAtMs ?? null;
  const wanted = findExpiry(metadata, subject, nowMs)?.command.logStartOffset ?? 0;
  return wanted > startOffsetOf(share);
}

function causeOf(
  metadata: Metadata,
  { group, topic, pending }: ShareProgress,
): BlockedQueue['cause'] | null {
  const { deadLetterTopic: target, lockCountMax } = shareConfigsOf(metadata, group);
  if (target !== '' && pending.flat().some(({ state }) => state === 'Dead')) {
    if (
      target === topic ||
      !metadata.topics.has(target) ||
      metadata.storageQuotas.findFull(target) !== undefined ||
      isMirrored(metadata.topics.get(target)?.mirror) ||
      isCompacted(topicConfigsOf(metadata, target))
    )
      return 'DeadLetters';
  }
  const lockCount = pending
    .flat()
    .filter(isLocked)
    .reduce((sum, { count }) => sum + count, 0);
  return lockCount >= lockCountMax ? 'Locks' : null;
}
