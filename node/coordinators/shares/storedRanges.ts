/**
 * Translates between a job's status and the three fields that store it. The texts never change.
 *
 * | state     | label                                  | retryAtMs                  |
 * |-----------|----------------------------------------|----------------------------|
 * | Waiting   | '', abandoned, suspect (from level 11) | the end of a backoff, or 0 |
 * | Waiting   | a word of `WAITING_LABELS`             | its status's time, or 0    |
 * | Locked    | the lock's id; with `!` once revoked   | the end of the lock        |
 * | InSession | the lock's id                          | the end of the lock        |
 * | Dead      | rejected, exhausted                    | unused                     |
 */
import { supports } from '../../../base/cluster/features.ts';
import { ALONE_SUFFIX } from '../../../protocol/client/queues.ts';
import type { PendingRange } from '../../state/pendingRanges.ts';
import type { Metadata } from '../../state/types.ts';
import {
  type HeldRange,
  type JobStatus,
  type Suspicion,
  type WaitingStatus,
  dueAtMsOf,
  stateOf,
} from './jobStatus.ts';

type Cluster = Pick<Metadata, 'featureLevel'>;

const REVOKED_SUFFIX = '!';
const WAITING_LABELS = {
  New: 'new',
  Scheduled: 'scheduled',
  Delayed: 'delayed',
  Postponed: 'postponed',
  Interrupted: 'interrupted',
  Behind: 'behind',
  Parked: 'parked',
  Blocking: 'blocking',
} as const;

/** Whether a worker has the records of a stored range. */
export function isLocked({ state }: PendingRange): boolean {
  return state === 'Locked' || state === 'InSession';
}

export function statusOf(stored: PendingRange): JobStatus {
  const { state, label, retryAtMs: untilMs, error: reason = '' } = stored;
  if (state === 'Waiting') return waitingStatusOf(stored);
  if (state === 'Dead')
    return { type: 'Dead', cause: label === 'rejected' ? 'rejected' : 'exhausted', reason };
  if (state === 'Locked' && label.endsWith(REVOKED_SUFFIX))
    return { type: 'Revoked', lockId: label.slice(0, -REVOKED_SUFFIX.length), untilMs, reason };
  return { type: state, lockId: label, untilMs };
}

function waitingStatusOf({ label, retryAtMs }: PendingRange): WaitingStatus {
  switch (label) {
    case WAITING_LABELS.New:
      return { type: 'New', sinceMs: retryAtMs };
    case WAITING_LABELS.Scheduled:
      return { type: 'Scheduled', atMs: retryAtMs };
    case WAITING_LABELS.Delayed:
      return { type: 'Delayed', startMs: retryAtMs };
    case WAITING_LABELS.Postponed:
      return { type: 'Postponed', untilMs: retryAtMs };
    case WAITING_LABELS.Interrupted:
      return { type: 'Interrupted', untilMs: retryAtMs };
    case WAITING_LABELS.Behind:
      return { type: 'Behind' };
    case WAITING_LABELS.Parked:
      return { type: 'Parked' };
    case WAITING_LABELS.Blocking:
      return { type: 'Blocking' };
    default:
      return retryAtMs === 0 ? { type: 'Available' } : { type: 'Backoff', untilMs: retryAtMs };
  }
}

/** A lock does not store that its job was abandoned once, so a new leader counts that again. */
export function suspicionOf({ state, label }: PendingRange): Suspicion {
  if (state === 'Locked') return label.endsWith(ALONE_SUFFIX) ? 'suspect' : 'none';
  return state === 'Waiting' && (label === 'abandoned' || label === 'suspect') ? label : 'none';
}

export function toStored(range: HeldRange, cluster: Cluster): PendingRange {
  const { from, count, deliveryCount, key, worker, sinceMs, error, status } = range;
  const state = stateOf(range);
  const label = labelOf(range, cluster);
  const retryAtMs = dueAtMsOf(status, 0);
  return { from, count, state, deliveryCount, label, retryAtMs, key, worker, sinceMs, error };
}

function labelOf({ status, suspicion }: HeldRange, cluster: Cluster): string {
  if (status.type === 'Revoked') return status.lockId + REVOKED_SUFFIX;
  if (status.type === 'Locked' || status.type === 'InSession') return status.lockId;
  if (status.type === 'Dead') return status.cause;
  if (status.type !== 'Available' && status.type !== 'Backoff') return WAITING_LABELS[status.type];
  if (suspicion === 'none') return '';
  return supports(cluster, 'suspectJobs') ? suspicion : 'abandoned';
}
