/** What becomes of locked records: after an acknowledgement, a timeout or a failover. Pure. */
import { assert } from '../../../base/assert.ts';
import { Backoff } from '../../../base/scheduling/backoff.ts';
import { type Random, between } from '../../../base/system/random.ts';
import { ALONE_SUFFIX, REASON_LENGTH_MAX, type ShareAck } from '../../../protocol/client/queues.ts';
import type { PendingRange } from '../../state/pendingRanges.ts';
import type { ShareConfigs } from '../groups/groupConfigs.ts';
import {
  ABANDONED,
  INTERRUPTED,
  POSTPONED,
  REVOKED_SUFFIX,
  SCHEDULED,
  isBehindKey,
  isBlocking,
  isRevoked,
} from './labels.ts';
import type { HeldRange } from './heldRange.ts';
import { type ShareWindow, isLocked } from './shareWindow.ts';
import type { Failure } from './storedErrors.ts';

/** Workers also vanish for other reasons, so the first time makes no suspect. */
const SUSPECT_DELIVERY_COUNT = 2;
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

/** Whether waiting records go one by one, since any of them may have killed their worker. */
export function isSuspect(
  { label, deliveryCount }: PendingRange,
  { deliveryCountMax }: ShareConfigs,
): boolean {
  return (
    label === ABANDONED && deliveryCount >= Math.min(SUSPECT_DELIVERY_COUNT, deliveryCountMax - 1)
  );
}

/**
 * The most jobs in a response that has this attempt of one. A worker may fail them all because of
 * one, so deliveries shrink until the last attempt is alone.
 */
export function deliverySizeMax(deliveryCount: number, { deliveryCountMax }: ShareConfigs): number {
  if (deliveryCount === 1) return Infinity;
  return SHRINK_FACTOR ** Math.max(0, deliveryCountMax - deliveryCount);
}

/** When a lock that starts now ends. */
export function lockEnd(rules: ShareRules): Pick<HeldRange, 'dueMs' | 'retryAtMs'> {
  return dueIn(rules.configs.lockMs, rules);
}

/** A record that waits for its first delivery. */
export function undelivered(from: number): HeldRange {
  return {
    from,
    count: 1,
    state: 'Waiting',
    deliveryCount: 0,
    label: '',
    retryAtMs: 0,
    dueMs: -Infinity,
    reason: '',
  };
}

/**
 * Adds a record without a key that waits for its first delivery, to its neighbour if they match.
 */
export function putJoined(window: ShareWindow, range: HeldRange): void {
  const last = window.at(range.from - 1);
  const isJoined =
    last?.state === 'Waiting' &&
    last.deliveryCount === 0 &&
    last.key === undefined &&
    last.label === range.label &&
    last.retryAtMs === range.retryAtMs;
  window.put(isJoined ? { ...last, count: last.count + range.count } : range);
}

/** Returns the records after an outcome; null once they are settled. */
export function afterOutcome(
  range: HeldRange,
  { outcome, delayMs = 0, reason, error }: Pick<ShareAck, 'outcome' | 'delayMs'> & Failure,
  rules: ShareRules,
): HeldRange | HeldRange[] | null {
  assert(isLocked(range), 'Only a locked record has an outcome');
  assert(range.deliveryCount > 0, 'A locked record has been delivered');
  if (outcome === 'accept') return null;
  if (outcome === 'renew') return { ...range, ...lockEnd(rules) };
  if (outcome === 'return') return returned(range);
  if (outcome === 'reject') return failed(range, 'rejected', { reason, error });
  if (outcome === 'release') return released(range, { reason, error, label: '' }, rules);
  return {
    ...returned(range),
    label: POSTPONED,
    error: error ?? range.error,
    ...dueIn(delayMs, rules),
  };
}

/** Returns records whose attempt has failed: they retry after their backoff, or are dead. */
export function released(
  range: HeldRange,
  { label, ...failure }: Pick<HeldRange, 'label'> & Failure,
  rules: ShareRules,
): HeldRange[] {
  if (isRevoked(range)) return [failed(range, 'rejected', range)];
  if (range.deliveryCount >= rules.configs.deliveryCountMax)
    return [failed(range, 'exhausted', failure)];
  const backoffMs = backoffMsOf(range, rules.configs);
  const jitterMsMax = Math.floor(JITTER_RATIO * backoffMs);
  const partCount = Math.ceil(range.count / (jitterMsMax === 0 ? 1 : JITTER_PART_COUNT));
  const end = range.from + range.count;
  const parts: HeldRange[] = [];
  for (let { from } = range; from < end; from += partCount) {
    const waitMs = backoffMs + (jitterMsMax === 0 ? 0 : between(rules.random, 0, jitterMsMax));
    const part = { from, count: Math.min(partCount, end - from), label, error: failure.error };
    parts.push({ ...range, ...part, state: 'Waiting', ...dueIn(waitMs, rules) });
  }
  return parts;
}

/** Returns records that get no further attempt. */
export function failed(
  range: HeldRange,
  label: 'rejected' | 'exhausted',
  { reason, error }: Failure,
): HeldRange {
  const kept = reason.slice(0, REASON_LENGTH_MAX).toWellFormed();
  return { ...range, state: 'Dead', label, reason: kept, error };
}

/**
 * Returns a running job that fails once its worker has stopped, or its lock has expired. The lock
 * cannot be renewed, and outlasts a Kafka session.
 */
export function revoked(range: HeldRange, failure: Failure): HeldRange {
  assert(isLocked(range), 'Only a running job is revoked');
  const label = range.label + REVOKED_SUFFIX;
  return { ...failed(range, 'rejected', failure), state: 'Locked', label };
}

/**
 * Applies an acknowledgement that is not valid as a whole to the records that its worker still
 * has, so that one lost job does not make its neighbours run again.
 */
export function afterPartialOutcome(
  range: HeldRange,
  ack: ShareAck & Failure,
  rules: ShareRules,
): HeldRange | HeldRange[] | null {
  if (!isLocked(range) || ack.outcome === 'renew') return range;
  if (range.label === ack.lockId + REVOKED_SUFFIX) return failed(range, 'rejected', range);
  return range.label === ack.lockId ? afterOutcome(range, ack, rules) : range;
}

/** When a wait that starts now ends, on this node's clock and for the next leader. */
export function dueIn(
  waitMs: number,
  { nowMs, wallMs }: ShareRules,
): Pick<HeldRange, 'dueMs' | 'retryAtMs'> {
  return { dueMs: nowMs + waitMs, retryAtMs: Math.floor(wallMs + waitMs) };
}

/**
 * A job whose leader has changed. Its worker may still run it, so no other gets it until the lock
 * ends. The delivery counts, but is never the last.
 */
export function interrupted(range: HeldRange): HeldRange {
  const deliveryCount = Math.min(range.deliveryCount, INTERRUPTED_COUNT_MAX);
  return { ...range, state: 'Waiting', label: INTERRUPTED, deliveryCount };
}

function returned(range: HeldRange): HeldRange {
  return {
    ...range,
    state: 'Waiting',
    label: range.label.endsWith(ALONE_SUFFIX) ? ABANDONED : '',
    deliveryCount: range.deliveryCount - 1,
    retryAtMs: 0,
    dueMs: -Infinity,
  };
}

function backoffMsOf(
  { deliveryCount }: PendingRange,
  { backoffMs, backoffMsMax }: ShareConfigs,
): number {
  const backoff = new Backoff({ minMs: backoffMs, maxMs: Math.max(backoffMs, backoffMsMax) });
  return backoff.delayMs(deliveryCount - 1);
}

/**
 * Takes over a stored range. Its backoff or lock continues, and is never longer than a new one.
 * A Kafka client does not acknowledge to another leader, so its jobs are interrupted.
 */
export function restoredRange(
  stored: PendingRange,
  { configs, nowMs, wallMs }: ShareRules,
  hasSession: (lockId: string) => boolean,
): HeldRange {
  const leftMs =
    stored.state === 'Waiting'
      ? waitLeftMsOf(stored, configs, wallMs)
      : Math.min(Math.max(0, stored.retryAtMs - wallMs) + TAKEOVER_GRACE_MS, configs.lockMs);
  const isAlone = stored.label.endsWith(ALONE_SUFFIX);
  const range = { ...stored, dueMs: nowMs + leftMs, reason: stored.error ?? '', isAlone };
  return stored.state === 'InSession' && !hasSession(stored.label) ? interrupted(range) : range;
}

function waitLeftMsOf(stored: PendingRange, configs: ShareConfigs, wallMs: number): number {
  const { label, retryAtMs } = stored;
  if (isBehindKey(stored) || isBlocking(stored)) return Infinity;
  if (label === POSTPONED || label === SCHEDULED) return retryAtMs - wallMs;
  const longestMs =
    label === INTERRUPTED ? configs.lockMs : (1 + JITTER_RATIO) * backoffMsOf(stored, configs);
  return Math.min(retryAtMs - wallMs, longestMs);
}

/** Whether an acknowledgement is valid. One for settled records is: it may be a retry. */
export function holdsLock(
  window: ShareWindow,
  { from, count, lockId, outcome }: ShareAck,
): boolean {
  const to = from + count;
  let heldCount = 0;
  for (const range of window.overlapping(from, to)) {
    if (!isLocked(range) || range.label !== lockId) return false;
    heldCount += range.count;
  }
  return to <= window.nextOffset && (outcome !== 'renew' || heldCount > 0);
}
