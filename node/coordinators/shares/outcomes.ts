/** What becomes of locked records: after an acknowledgement, a timeout or a failover. Pure. */
import { assert } from '../../../base/assert.ts';
import { Backoff } from '../../../base/scheduling/backoff.ts';
import { ALONE_SUFFIX, REASON_LENGTH_MAX, type ShareAck } from '../../../protocol/client/queues.ts';
import type { PendingRange } from '../../state/shares.ts';
import type { ShareSettings } from '../groups/groupSettings.ts';
import { type HeldRange, type ShareWindow, isLocked } from './shareWindow.ts';

/** The label of waiting records whose worker has vanished. */
export const ABANDONED = 'abandoned';
/** The label of records that wait for the delivery delay. `retryAtMs` is when that started. */
export const DELAYED = 'delayed';
/** The label of records that wait for the end of a lock whose worker has lost its leader. */
const INTERRUPTED = 'interrupted';
/** Workers also vanish for other reasons, so the first time makes no suspect. */
const SUSPECT_DELIVERY_COUNT = 2;
/** The next delivery count must fit into Kafka's int16. */
const INTERRUPTED_COUNT_MAX = 32_766;
/** By how much a delivery shrinks with each further attempt of its jobs. */
const SHRINK_FACTOR = 10;
/**
 * What a new leader adds to a lock: clocks differ, and the worker may have been unable to renew.
 */
export const TAKEOVER_GRACE_MS = 5000;

/** The settings and the time of a decision. */
export interface ShareRules {
  readonly settings: ShareSettings;
  readonly nowMs: number;
  readonly wallMs: number;
}

/** Whether waiting records go one by one, since any of them may have killed their worker. */
export function isSuspect(
  { label, deliveryCount }: PendingRange,
  { deliveryCountMax }: ShareSettings,
): boolean {
  return (
    label === ABANDONED && deliveryCount >= Math.min(SUSPECT_DELIVERY_COUNT, deliveryCountMax - 1)
  );
}

/**
 * The most jobs in a response that has this attempt of one. A worker may fail them all because of
 * one, so deliveries shrink until the last attempt is alone.
 */
export function deliverySizeMax(
  deliveryCount: number,
  { deliveryCountMax }: ShareSettings,
): number {
  if (deliveryCount === 1) return Infinity;
  return SHRINK_FACTOR ** Math.max(0, deliveryCountMax - deliveryCount);
}

/** When a lock that starts now ends, on this node's clock and for the next leader. */
export function lockEnd({
  settings,
  nowMs,
  wallMs,
}: ShareRules): Pick<HeldRange, 'dueMs' | 'retryAtMs'> {
  return { dueMs: nowMs + settings.lockMs, retryAtMs: Math.floor(wallMs + settings.lockMs) };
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

/** Returns the records after an outcome; null once they are settled. */
export function afterOutcome(
  range: HeldRange,
  { outcome, reason }: Pick<ShareAck, 'outcome' | 'reason'>,
  rules: ShareRules,
): HeldRange | null {
  const { settings, nowMs, wallMs } = rules;
  assert(isLocked(range), 'Only a locked record has an outcome');
  assert(range.deliveryCount > 0, 'A locked record has been delivered');
  if (outcome === 'accept') return null;
  if (outcome === 'renew') return { ...range, ...lockEnd(rules) };
  if (outcome === 'return') return returned(range);
  if (outcome === 'reject' || range.deliveryCount >= settings.deliveryCountMax) {
    const label = outcome === 'reject' ? 'rejected' : 'exhausted';
    return {
      ...range,
      state: 'Dead',
      label,
      reason: reason.slice(0, REASON_LENGTH_MAX).toWellFormed(),
    };
  }
  const waitMs = backoffMsOf(range, settings);
  return {
    ...range,
    state: 'Waiting',
    label: '',
    dueMs: nowMs + waitMs,
    retryAtMs: Math.floor(wallMs + waitMs),
  };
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
  { backoffMs, backoffMsMax }: ShareSettings,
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
  { settings, nowMs, wallMs }: ShareRules,
  hasSession: (lockId: string) => boolean,
): HeldRange {
  const waitMsMax = stored.label === INTERRUPTED ? settings.lockMs : backoffMsOf(stored, settings);
  const leftMs =
    stored.state === 'Waiting'
      ? Math.min(stored.retryAtMs - wallMs, waitMsMax)
      : Math.min(Math.max(0, stored.retryAtMs - wallMs) + TAKEOVER_GRACE_MS, settings.lockMs);
  const isAlone = stored.label.endsWith(ALONE_SUFFIX);
  const range = { ...stored, dueMs: nowMs + leftMs, reason: '', isAlone };
  return stored.state === 'InSession' && !hasSession(stored.label) ? interrupted(range) : range;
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
