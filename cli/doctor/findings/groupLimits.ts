/** Whether consumer groups approach a limit of the metadata. */
import type { Facts } from '../facts.ts';
import type { Finding } from '../finding.ts';

const WARNING_USAGE = 0.8;
const EVICTION =
  'At the limit, groups that have been idle for over seven days lose their offsets, and if there are none, new groups cannot commit; delete unused groups, or set groupRetention on the nodes';

const LIMITS = [
  { limit: 'groups', subject: 'The number of consumer groups', why: EVICTION },
  { limit: 'offsets', subject: 'The size of all committed offsets', why: EVICTION },
  {
    limit: 'members',
    subject: 'The size of all stored group members',
    why: 'Groups that do not fit rebalance when their coordinator changes; stop consumers that you do not need',
  },
] as const;

/** Warns of each limit that is 80% used. */
export function groupsNearLimit({ groupUsage }: Pick<Facts, 'groupUsage'>): Finding[] {
  if (groupUsage === undefined) return [];
  return LIMITS.filter(({ limit }) => groupUsage[limit] >= WARNING_USAGE).map(
    ({ limit, subject, why }) => ({
      severity: 'warning',
      what: `${subject} is at ${Math.floor(groupUsage[limit] * 100)}% of its limit`,
      why,
      command: 'walrus group list',
    }),
  );
}
