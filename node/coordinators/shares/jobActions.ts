/** What an operator can do to one job. Pure. */
import { hasFailed, isBehindKey, isRunning } from './jobStatus.ts';
import { failed, putJoined, revoked, undelivered } from './outcomes.ts';
import type { ShareWindow } from './shareWindow.ts';
import type { Failure } from './storedErrors.ts';

/**
 * Has a record delivered as new. One that is dead must settle first.
 * @param hasSpace - Whether another record may become pending.
 * @returns whether the record will be delivered.
 */
export function requeueJob(window: ShareWindow, offset: number, hasSpace: boolean): boolean {
  if (offset >= window.nextOffset) return true;
  const pending = window.at(offset);
  if (pending === undefined) {
    if (hasSpace) putJoined(window, undelivered(offset));
    return hasSpace;
  }
  if (pending.status.type !== 'Blocking') return !hasFailed(pending);
  window.put({ ...undelivered(offset), key: pending.key });
  return true;
}

/**
 * Fails a job that runs, retries or is due. A running job that holds up its key does so until its
 * worker has stopped (Q7, Q8).
 * @returns within how many ms it fails; 0 if it has, now or before; null if it is no such job.
 */
export function failJob(
  window: ShareWindow,
  offset: number,
  failure: Failure,
  nowMs: number,
): number | null {
  const range = window.at(offset);
  if (range === undefined || isBehindKey(range)) return null;
  if (range.key !== undefined && isRunning(range)) {
    if (!hasFailed(range)) window.put(revoked(range, failure));
    return Math.max(1, Math.ceil(range.dueMs - nowMs));
  }
  if (!hasFailed(range))
    window.edit(offset, offset + 1, (part) => failed(part, 'rejected', failure));
  return 0;
}
