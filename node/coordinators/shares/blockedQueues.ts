/** The queues with records that cannot continue although the cluster works. Pure. */
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import type { BlockedQueue } from '../../../protocol/admin/types.ts';
import { settingsOf } from '../../state/queries.ts';
import { type ShareProgress, countRedrivable } from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';
import { shareSettingsOf } from '../groups/groupSettings.ts';
import { isFullOfFailures } from './pendingLimit.ts';
import { isLocked } from './shareWindow.ts';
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
  };
  for (const share of metadata.shares.all()) {
    const { group, topic, partition, pending } = share;
    const kept = countRedrivable(share) > 0 ? 'Failures' : null;
    const full = isFullOfFailures(metadata, share) ? 'FailureLimit' : null;
    const cause = (pending.length === 0 ? null : causeOf(metadata, share)) ?? full ?? kept;
    if (cause !== null && found[cause].size < GROUP_COUNT_MAX)
      found[cause].set(group, { group, topic, partition, cause });
  }
  return Object.values(found).flatMap((some) => [...some.values()]);
}

function causeOf(
  metadata: Metadata,
  { group, topic, pending }: ShareProgress,
): BlockedQueue['cause'] | null {
  const { deadLetterTopic: target, lockCountMax } = shareSettingsOf(metadata, group);
  if (target !== '' && pending.some(({ state }) => state === 'Dead')) {
    if (
      target === topic ||
      !metadata.topics.has(target) ||
      metadata.storageQuotas.findFull(target) !== undefined ||
      isMirrored(metadata.topics.get(target)?.mirror) ||
      isCompacted(settingsOf(metadata, target))
    )
      return 'DeadLetters';
  }
  const lockCount = pending.filter(isLocked).reduce((sum, { count }) => sum + count, 0);
  return lockCount >= lockCountMax ? 'Locks' : null;
}
