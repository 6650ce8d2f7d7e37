/** Why a pending range waits. These are stored, so their texts never change. */
import type { PendingRange } from '../../state/pendingRanges.ts';

/** Its worker has vanished. */
export const ABANDONED = 'abandoned';
/** For the delivery delay. `retryAtMs` is when that started. */
export const DELAYED = 'delayed';
/** For the end of a lock whose worker has lost its leader. */
export const INTERRUPTED = 'interrupted';
/** For the time that its handler has chosen. */
export const POSTPONED = 'postponed';
/** For its first delivery in an ordered or scheduled queue, since `retryAtMs`. */
export const NEW = 'new';
/** The same for a job with a time, which is `retryAtMs`. */
export const SCHEDULED = 'scheduled';
/** For the job before it in its key. So do all later records of the key below `nextOffset` (Q7). */
export const BEHIND = 'behind';
/** It was redriven, and waits until no other job of its key runs or retries. */
export const PARKED = 'parked';
/** It has failed, and holds up its key until it is redriven or discarded. */
export const BLOCKING = 'blocking';

/** Ends the id of a lock whose job an operator has failed. It only keeps the job's key waiting. */
export const REVOKED_SUFFIX = '!';

export function isRevoked({ state, label }: PendingRange): boolean {
  return state === 'Locked' && label.endsWith(REVOKED_SUFFIX);
}

/** Whether a range waits for another job of its key. */
export function isBehindKey({ state, label }: PendingRange): boolean {
  return state === 'Waiting' && (label === BEHIND || label === PARKED);
}

export function isBlocking({ state, label }: PendingRange): boolean {
  return state === 'Waiting' && label === BLOCKING;
}
