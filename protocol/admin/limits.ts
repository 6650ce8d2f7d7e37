/**
 * The metadata limits that a cluster can grow into, and what to do about each
 * (docs/reference/limits.md).
 */

/** `walrus doctor` and the alert warn from this share of a limit on. */
export const LIMIT_WARNING_RATIO = 0.8;

const FREE_SEGMENTS =
  'delete old records (`walrus topic delete-records`) or shorten the retention (`walrus topic alter`)';
const MORE_MEMORY =
  'give the smallest node more memory if the limit is below its documented maximum';
const NO_ROLLOVER = 'segments stop rolling over, and decommissions wait';
const EVICTION = {
  effect:
    'groups idle for over seven days lose their offsets; without such groups, new groups cannot commit',
  remedy: `delete unused groups (\`walrus group delete\`), set \`groupRetention\` on the nodes, or ${MORE_MEMORY}`,
  command: 'walrus group list',
};

const WAITING_REMEDY =
  'cancel or run jobs, or give the smallest node more memory if the limit is below its documented maximum';
const RESOLVE_FAILED = 'redrive or discard them (`walrus queue failed`)';
const DELETE_SCHEMAS = 'delete versions that no record uses (`walrus schema delete --permanent`)';

/** By the value of the metric's label. `command` shows what uses the limit. */
export const LIMITS = {
  nodes: {
    unit: 'nodes',
    effect: 'no further node can join',
    remedy: 'use larger nodes and remove others (`walrus node decommission`)',
    command: 'walrus node list',
  },
  disks: {
    unit: 'current and retired disks',
    effect: 'no node can join or replace its disk',
    remedy:
      'stop whatever keeps replacing disks, and plan a move to a new cluster: this count never falls',
    command: 'walrus cluster status',
  },
  topics: {
    unit: 'topics',
    effect: 'no topic can be created',
    remedy: 'delete unused topics (`walrus topic delete`)',
    command: 'walrus topic list',
  },
  partitions: {
    unit: 'partitions',
    effect: 'no topic or partition can be created',
    remedy:
      'delete unused topics (`walrus topic delete`), add nodes, or give the smallest node a larger heap (`walrus docs limits#memory`)',
    command: 'walrus topic list',
  },
  segments: {
    unit: 'segments',
    effect: `no topic or partition can be created, ${NO_ROLLOVER}`,
    remedy: `${FREE_SEGMENTS}, delete topics, or ${MORE_MEMORY}; a deleted segment counts while a node with a replica is down`,
    command: 'walrus topic list',
  },
  partition_segments: {
    unit: 'segments in one partition',
    effect: `its ${NO_ROLLOVER}`,
    remedy: FREE_SEGMENTS,
    command: 'walrus topic list',
  },
  groups: { unit: 'groups with committed offsets', ...EVICTION },
  offset_bytes: { unit: 'bytes of committed offsets', ...EVICTION },
  group_offsets: {
    unit: 'committed offsets in one group',
    effect: 'the group cannot commit to further partitions',
    remedy:
      'read further topics with another group, or delete unused topics (`walrus topic delete`)',
    command: 'walrus group list',
  },
  active_groups: {
    unit: 'groups with a coordinator',
    effect: 'consumers cannot join further groups',
    remedy: 'stop the consumers of groups that you do not need',
    command: 'walrus group list',
  },
  member_bytes: {
    unit: 'bytes of stored group members',
    effect: 'further groups rebalance when their coordinator changes',
    remedy: 'stop consumers that you do not need',
    command: 'walrus group list',
  },
  share_partitions: {
    unit: 'partitions of queues',
    effect:
      'queues idle for over seven days are deleted; without such queues, no new one can start',
    remedy: `delete unused queues (\`walrus queue delete\`), or ${MORE_MEMORY}`,
    command: 'walrus queue list',
  },
  unfinished_records: {
    unit: 'delivered but unfinished records in one partition of a queue',
    effect: 'it delivers only retries',
    remedy:
      'fix what makes its jobs fail, or lower its backoff or delivery limit (`walrus queue alter`)',
    command: 'walrus queue list',
  },
  unfinished_ranges: {
    unit: 'ranges of unfinished records in all queues',
    effect: 'each partition of a queue can have only 10 such records',
    remedy:
      'fix what makes jobs fail, or give the smallest node more memory if the limit is below its documented maximum',
    command: 'walrus queue list',
  },
  topic_waiting_jobs: {
    unit: 'waiting jobs in the scheduled queues of one topic',
    effect: 'the topic rejects new jobs with a time',
    remedy: WAITING_REMEDY,
    command: 'walrus queue list',
  },
  waiting_jobs: {
    unit: 'waiting jobs in all scheduled queues',
    effect: 'topics that have such jobs reject new ones with a time',
    remedy: WAITING_REMEDY,
    command: 'walrus queue list',
  },
  partition_failed_ranges: {
    unit: 'ranges of failed records in one partition of a queue',
    effect: 'it delivers only retries',
    remedy: RESOLVE_FAILED,
    command: 'walrus queue list',
  },
  failed_ranges: {
    unit: 'ranges of failed records in all queues',
    effect: 'partitions that have such ranges deliver only retries',
    remedy: RESOLVE_FAILED,
    command: 'walrus queue list',
  },
  transactional_ids: {
    unit: 'transactional ids with an unfinished transaction',
    effect: 'producers with a new id cannot start',
    remedy: `abort abandoned transactions (\`walrus transaction abort\`), or ${MORE_MEMORY}`,
    command: 'walrus transaction list',
  },
  users: {
    unit: 'users',
    effect: 'no user can be created',
    remedy: 'delete unused users (`walrus user delete`)',
    command: 'walrus user list',
  },
  quotas: {
    unit: 'users with quotas',
    effect: 'no further user can get a quota',
    remedy: "set a common quota for `'*'`, and reset others to `default` (`walrus quota set`)",
    command: 'walrus quota list',
  },
  acls: {
    unit: 'ACLs',
    effect: 'no ACL can be added',
    remedy: 'remove ACLs (`walrus acl remove`); one ACL for a prefix can replace many',
    command: 'walrus acl list',
  },
  schema_bytes: {
    unit: 'bytes of compressed schemas',
    effect: 'no schema can be registered',
    remedy: `${DELETE_SCHEMAS}, or give the smallest node more memory if the limit is below its documented maximum`,
    command: 'walrus schema list',
  },
  user_schema_bytes: {
    unit: 'bytes of compressed schemas of one user',
    effect: 'that user can register no schema',
    remedy: `${DELETE_SCHEMAS}, or register further ones as an administrator`,
    command: 'walrus schema list',
  },
  subject_versions: {
    unit: 'versions in one subject',
    effect: 'the subject takes no new version',
    remedy: DELETE_SCHEMAS,
    command: 'walrus schema list',
  },
} as const;

export type LimitName = keyof typeof LIMITS;

export interface LimitUsage {
  readonly used: number;
  readonly max: number;
  /** For a limit per partition, group, subject or user: the one that uses the most. */
  readonly largest?: string;
}
