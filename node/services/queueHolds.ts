/**
 * Spares the owner of a topic the step of setting `queue.holds` for a queue, and rejects a
 * scheduled queue whose jobs retention could delete although nobody has decided that.
 */
import { supports } from '../../base/cluster/features.ts';
import { WalrusError } from '../../base/errors.ts';
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { quoted } from '../../base/text/quoting.ts';
import { type Guard, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { topicConfigsOf } from '../state/queries.ts';
import { findMissingHolds } from '../state/queueHolds.ts';
import { queueModeOf } from '../state/queueModes.ts';
import type { ShareName } from '../state/shares.ts';
import type { Metadata } from '../state/types.ts';
import type { Backend } from './backend.ts';

type Queue = Pick<ShareName, 'group' | 'topic'>;

/**
 * Call it before a queue starts or resets in a topic. A queue that consumes the topic already is
 * never rejected, because stopping its workers would only put more of its jobs at risk.
 * @throws {WalrusError} As `checkMaySchedule`.
 */
export async function checkMayStart(
  { router }: Backend,
  guard: Guard,
  principal: Principal,
  queue: Queue,
): Promise<void> {
  const isNew = (): boolean => router.metadata.shares.get({ ...queue, partition: 0 }) === undefined;
  if (!isNew() || guard.permits(principal, onTopic('AlterConfigs', queue.topic))) return;
  // Another node may have just changed the mode or the topic.
  await router.barrier();
  if (isNew() && queueModeOf(router.metadata, queue.group) === 'scheduled')
    checkMaySchedule(router.metadata, guard, principal, queue);
}

/**
 * @throws {WalrusError} NOT_AUTHORIZED, unless the topic keeps waiting jobs, the principal may make
 *   it do so, or its owner has ruled that out.
 */
export function checkMaySchedule(
  metadata: Metadata,
  guard: Guard,
  principal: Principal,
  { group, topic }: Queue,
): void {
  if (!supports(metadata, 'queueHolds') || !metadata.topics.has(topic)) return;
  const holds = topicConfigsOf(metadata, topic)['queue.holds'];
  const need = onTopic('AlterConfigs', topic);
  if (holds === 'all' || holds === 'none' || guard.permits(principal, need)) return;
  const { user } = principal.caller;
  const command = walrusCommand('topic alter', [topic], '--config queue.holds=all');
  throw new WalrusError(
    'NOT_AUTHORIZED',
    `Queue ${quoted(group)} cannot schedule jobs in topic ${topic}: retention could delete them before their time, and the user ${user} may not alter the topic. Its owner can run \`${command}\`, or accept such losses with queue.holds=none`,
    { details: { user, ...need } },
  );
}

/**
 * Raises the config to what a queue's mode needs, if the principal may and `none` is not set.
 * @throws {WalrusError} As `TopicAdmin.alter`.
 */
export async function grantHolds(
  { router, topics }: Backend,
  guard: Guard,
  principal: Principal,
  queue: Queue,
): Promise<void> {
  const holds = findMissingHolds(router.metadata, queue);
  if (holds === null || topicConfigsOf(router.metadata, queue.topic)['queue.holds'] === 'none')
    return;
  const need = onTopic('AlterConfigs', queue.topic);
  if (!guard.permits(principal, need)) return;
  const audited = guard.authorizeChange(principal, 'AlterTopic', need);
  await audited(() => topics.alter({ name: queue.topic, changes: { 'queue.holds': holds } }));
}
