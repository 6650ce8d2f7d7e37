/** Spares the owner of a topic the step of setting `queue.holds` for a queue. */
import { type Guard, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { topicConfigsOf } from '../state/queries.ts';
import { findMissingHolds } from '../state/queueHolds.ts';
import type { ShareName } from '../state/shares.ts';
import type { Backend } from './backend.ts';

/**
 * Raises the config to what a queue's mode needs, if the principal may and `none` is not set.
 * @throws {WalrusError} As `TopicAdmin.alter`.
 */
export async function grantHolds(
  { router, topics }: Backend,
  guard: Guard,
  principal: Principal,
  queue: Pick<ShareName, 'group' | 'topic'>,
): Promise<void> {
  const holds = findMissingHolds(router.metadata, queue);
  if (holds === null || topicConfigsOf(router.metadata, queue.topic)['queue.holds'] === 'none')
    return;
  const need = onTopic('AlterConfigs', queue.topic);
  if (!guard.permits(principal, need)) return;
  const audited = guard.authorizeChange(principal, 'AlterTopic', need);
  await audited(() => topics.alter({ name: queue.topic, changes: { 'queue.holds': holds } }));
}
