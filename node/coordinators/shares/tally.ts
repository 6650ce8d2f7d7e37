/** Sorts the stored jobs of a share partition by what they wait for. Pure. */
import type { QueuePartition } from '../../../protocol/client/queues.ts';
import type { PendingRange } from '../../state/pendingRanges.ts';
import type { ShareProgress } from '../../state/shares.ts';
import type { ShareConfigs } from '../groups/groupConfigs.ts';
import { type JobStatus, dueAtMsOf } from './jobStatus.ts';
import { statusOf } from './storedRanges.ts';

type Counts = Pick<
  QueuePartition,
  | 'locked'
  | 'retrying'
  | 'awaitingDeadLetter'
  | 'waiting'
  | 'blockedKeys'
  | 'overdueMs'
  | 'runningMs'
>;

type Tally = { -readonly [Name in keyof Counts]: number } & {
  /** The jobs that a worker could take. */
  due: number;
  total: number;
};

/** How operators see each status. */
export const STAGES = {
  Available: 'retrying',
  Backoff: 'retrying',
  Postponed: 'retrying',
  Interrupted: 'retrying',
  New: 'new',
  Scheduled: 'scheduled',
  Delayed: 'scheduled',
  Behind: 'behind',
  Parked: 'behind',
  Blocking: 'blocking',
  Locked: 'running',
  InSession: 'running',
  Revoked: 'running',
  Dead: 'dead',
} as const satisfies Record<JobStatus['type'], string>;

export function tallyOf(share: ShareProgress, configs: ShareConfigs, wallMs: number): Tally {
  const inLog = share.waiting?.count ?? 0;
  const nowMs = Math.floor(wallMs);
  const tally = {
    locked: 0,
    retrying: 0,
    awaitingDeadLetter: 0,
    blockedKeys: 0,
    due: 0,
    waiting: inLog,
    total: inLog,
    overdueMs: 0,
    runningMs: 0,
  };
  for (const range of share.pending.flat()) add(tally, range, configs, nowMs);
  return tally;
}

function add(tally: Tally, range: PendingRange, configs: ShareConfigs, nowMs: number): void {
  const { count, sinceMs = nowMs } = range;
  const status = statusOf(range);
  const stage = STAGES[status.type];
  const atMs = dueAtMsOf(status, configs.delayMs);
  tally.total += count;
  if (stage === 'running') {
    tally.locked += count;
    tally.runningMs = Math.max(tally.runningMs, nowMs - sinceMs);
  } else if (stage === 'dead') tally.awaitingDeadLetter += count;
  else if (stage === 'blocking') tally.blockedKeys += count;
  else if (stage === 'behind') tally.waiting += count;
  else {
    if (stage === 'retrying') tally.retrying += count;
    if (atMs <= nowMs || stage === 'new') tally.due += count;
    else if (stage === 'scheduled') tally.waiting += count;
    if (atMs > 0) tally.overdueMs = Math.max(tally.overdueMs, nowMs - atMs);
  }
}
