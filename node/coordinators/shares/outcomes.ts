/**
 * How a job's status changes: with an acknowledgement, a timeout or a failover. The invariants are
 * in jobStatus.ts. Pure.
 */
import { assert } from '../../../base/assert.ts';
import { Backoff } from '../../../base/scheduling/backoff.ts';
import { type Random, between } from '../../../base/system/random.ts';
import { REASON_LENGTH_MAX, type ShareAck } from '../../../protocol/client/queues.ts';
import type { PendingRange } from '../../state/pendingRanges.ts';
import type { ShareConfigs } from '../groups/groupConfigs.ts';
import {
  type DeadStatus,
  type HeldRange,
  type JobStatus,
  type RunningStatus,
  type Suspicion,
  dueAtMsOf,
  isRunning,
} from './jobStatus.ts';
import type { ShareWindow } from './shareWindow.ts';
import type { Failure } from './storedErrors.ts';
import { statusOf, suspicionOf } from './storedRanges.ts';

type Running = HeldRange<RunningStatus>;
type Changed = HeldRange | HeldRange[] | null;

const AVAILABLE = { type: 'Available' } as const;
/** The next delivery count must fit into Kafka's int16. */
const INTERRUPTED_COUNT_MAX = 32_766;
/** By how much a delivery shrinks with each further attempt of its jobs. */
const SHRINK_FACTOR = 10;
/** A backoff is longer by up to this part, so that jobs that failed together do not retry so. */
const JITTER_RATIO = 0.2;
/** Each part of a released range has its own jitter. */
const JITTER_PART_COUNT = 16;
/**
 * What a new leader adds to a lock: clocks differ, and the worker may have been unable to renew.
 */
export const TAKEOVER_GRACE_MS = 5000;

/** The configs and the time of a decision. */
export interface ShareRules {
  readonly configs: ShareConfigs;
  readonly nowMs: number;
  readonly wallMs: number;
  readonly random: Random;
}

/**
 * The most jobs in a response that has this attempt of one. A worker may fail them all because of
 * one, so deliveries shrink until the last attempt is alone.
 */
export function deliverySizeMax(deliveryCount: number, { deliveryCountMax }: ShareConfigs): number {
  if (deliveryCount === 1) return Infinity;
  return SHRINK_FACTOR ** Math.max(0, deliveryCountMax - deliveryCount);
}

/** When a wait that starts now ends, on this node's clock and for the next leader. */
export function endOfWait(
  waitMs: number,
  { nowMs, wallMs }: ShareRules,
): { readonly dueMs: number; readonly untilMs: number } {
  return { dueMs: nowMs + waitMs, untilMs: Math.floor(wallMs + waitMs) };
}

/** A record that waits for its first delivery. */
export function undelivered(from: number, status: JobStatus = AVAILABLE): HeldRange {
  return { from, count: 1, deliveryCount: 0, status, suspicion: 'none', dueMs: -Infinity };
}

/**
 * Adds a record without a key that waits for its first delivery, to its neighbour if they match.
 */
export function putJoined(window: ShareWindow, range: HeldRange): void {
  const last = window.at(range.from - 1);
  const isJoined =
    last?.status.type === range.status.type &&
    last.deliveryCount === 0 &&
    last.key === undefined &&
    last.dueMs < Infinity &&
    dueAtMsOf(last.status, 0) === dueAtMsOf(range.status, 0);
  window.put(isJoined ? { ...last, count: last.count + range.count } : range);
}

/** Whether an acknowledgement is valid. One for settled records is: it may be a retry. */
export function holdsLock(
  window: ShareWindow,
  { from, count, lockId, outcome }: ShareAck,
): boolean {
  const to = from + count;
  let heldCount = 0;
  for (const range of window.overlapping(from, to)) {
    if (!isRunning(range) || range.status.type === 'Revoked' || range.status.lockId !== lockId)
      return false;
    heldCount += range.count;
  }
  return to <= window.nextOffset && (outcome !== 'renew' || heldCount > 0);
}

/** Returns the records after a valid acknowledgement; null once they are settled. */
export function afterOutcome(
  range: HeldRange,
  { outcome, delayMs = 0, reason, error }: Pick<ShareAck, 'outcome' | 'delayMs'> & Failure,
  rules: ShareRules,
): Changed {
  assert(isRunning(range), 'Only a locked record has an outcome');
  assert(range.deliveryCount > 0, 'A locked record has been delivered');
  if (outcome === 'accept') return null;
  if (outcome === 'renew') return renewed(range, rules);
  if (outcome === 'return') return returned(range);
  if (outcome === 'reject') return failed(range, 'rejected', { reason, error });
  if (outcome === 'release')
    return released({ ...range, suspicion: 'none' }, { reason, error }, rules);
  const { dueMs, untilMs } = endOfWait(delayMs, rules);
  return {
    ...returned(range),
    status: { type: 'Postponed', untilMs },
    suspicion: 'none',
    error: error ?? range.error,
    dueMs,
  };
}

/**
 * Applies an acknowledgement that is not valid as a whole to the records that its worker still
 * has, so that one lost job does not make its neighbours run again.
 */
export function afterPartialOutcome(
  range: HeldRange,
  ack: ShareAck & Failure,
  rules: ShareRules,
): Changed {
  if (!isRunning(range) || ack.outcome === 'renew' || range.status.lockId !== ack.lockId)
    return range;
  return range.status.type === 'Revoked'
    ? failed(range, 'rejected', { reason: range.status.reason, error: range.error })
    : afterOutcome(range, ack, rules);
}

/** Returns records whose worker has vanished: their lock has expired, or its session has ended. */
export function abandoned(range: Running, failure: Failure, rules: ShareRules): HeldRange[] {
  const suspicion =
    range.suspicion === 'none' ? firstSuspicionOf(range.deliveryCount, rules.configs) : 'suspect';
  return released({ ...range, suspicion }, failure, rules);
}

/**
 * Workers also vanish for other reasons, so the first time makes no suspect. But no job must fail
 * for another, so it does before a last attempt.
 */
function firstSuspicionOf(deliveryCount: number, { deliveryCountMax }: ShareConfigs): Suspicion {
  return deliveryCount + 1 >= deliveryCountMax ? 'suspect' : 'abandoned';
}

/** Returns records whose attempt has failed: they retry after their backoff, or are dead. */
function released(range: Running, failure: Failure, rules: ShareRules): HeldRange[] {
  if (range.status.type === 'Revoked')
    return [failed(range, 'rejected', { reason: range.status.reason, error: range.error })];
  if (range.deliveryCount >= rules.configs.deliveryCountMax)
    return [failed(range, 'exhausted', failure)];
  const backoffMs = backoffMsOf(range.deliveryCount, rules.configs);
  const jitterMsMax = Math.floor(JITTER_RATIO * backoffMs);
  const partCount = Math.ceil(range.count / (jitterMsMax === 0 ? 1 : JITTER_PART_COUNT));
  const end = range.from + range.count;
  const parts: HeldRange[] = [];
  for (let { from } = range; from < end; from += partCount) {
    const waitMs = backoffMs + (jitterMsMax === 0 ? 0 : between(rules.random, 0, jitterMsMax));
    const { dueMs, untilMs } = endOfWait(waitMs, rules);
    const part = { from, count: Math.min(partCount, end - from), error: failure.error, dueMs };
    parts.push({ ...range, ...part, status: { type: 'Backoff', untilMs } });
  }
  return parts;
}

/** Returns records that get no further attempt. */
export function failed(
  range: HeldRange,
  cause: DeadStatus['cause'],
  { reason, error }: Failure,
): HeldRange<DeadStatus> {
  const kept = reason.slice(0, REASON_LENGTH_MAX).toWellFormed();
  return { ...range, status: { type: 'Dead', cause, reason: kept }, error };
}

/**
 * Returns a running job that fails once its worker has stopped, or its lock has expired. The lock
 * cannot be renewed, and outlasts a Kafka session.
 */
export function revoked(range: Running, { reason, error }: Failure): HeldRange {
  return { ...range, status: { ...range.status, type: 'Revoked', reason }, error };
}

/**
 * A job whose leader has changed. Its worker may still run it, so no other gets it until the lock
 * ends. The delivery counts, but is never the last.
 */
export function interrupted(range: Running): HeldRange {
  const deliveryCount = Math.min(range.deliveryCount, INTERRUPTED_COUNT_MAX);
  const status = { type: 'Interrupted', untilMs: range.status.untilMs } as const;
  return { ...range, status, suspicion: 'none', deliveryCount };
}

function renewed(range: Running, rules: ShareRules): HeldRange {
  const { dueMs, untilMs } = endOfWait(rules.configs.lockMs, rules);
  return { ...range, status: { ...range.status, untilMs }, dueMs };
}

function returned(range: Running): HeldRange {
  return { ...range, status: AVAILABLE, deliveryCount: range.deliveryCount - 1, dueMs: -Infinity };
}

function backoffMsOf(deliveryCount: number, { backoffMs, backoffMsMax }: ShareConfigs): number {
  const backoff = new Backoff({ minMs: backoffMs, maxMs: Math.max(backoffMs, backoffMsMax) });
  return backoff.delayMs(deliveryCount - 1);
}

/**
 * Takes over a stored range. Its backoff or lock continues, and is never longer than a new one.
 * A Kafka client does not acknowledge to another leader, so its jobs are interrupted.
 */
export function restoredRange(
  stored: PendingRange,
  rules: ShareRules,
  hasSession: (lockId: string) => boolean,
): HeldRange {
  const { from, count, deliveryCount, key, worker, sinceMs, error } = stored;
  const status = statusOf(stored);
  const known = suspicionOf(stored);
  const suspicion = known === 'abandoned' ? firstSuspicionOf(deliveryCount, rules.configs) : known;
  const dueMs = rules.nowMs + leftMsOf(status, deliveryCount, rules);
  const range = { from, count, deliveryCount, key, worker, sinceMs, error, suspicion, dueMs };
  return status.type === 'InSession' && !hasSession(status.lockId)
    ? interrupted({ ...range, status })
    : { ...range, status };
}

function leftMsOf(status: JobStatus, deliveryCount: number, rules: ShareRules): number {
  const { configs, wallMs } = rules;
  const leftMs = dueAtMsOf(status, 0) - wallMs;
  switch (status.type) {
    case 'Available':
    case 'New':
    case 'Delayed':
      return -Infinity;
    case 'Scheduled':
    case 'Postponed':
      return leftMs;
    case 'Backoff':
      return Math.min(leftMs, (1 + JITTER_RATIO) * backoffMsOf(deliveryCount, configs));
    case 'Interrupted':
      return Math.min(leftMs, configs.lockMs);
    case 'Locked':
    case 'InSession':
    case 'Revoked':
      return Math.min(Math.max(0, leftMs) + TAKEOVER_GRACE_MS, configs.lockMs);
    case 'Behind':
    case 'Parked':
    case 'Blocking':
    case 'Dead':
      return Infinity;
  }
}
