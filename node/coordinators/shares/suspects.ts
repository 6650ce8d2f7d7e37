/**
 * A worker runs nothing beside a job that may kill it. So a queue runs one such suspect at a time,
 * and its other workers stay free for the other jobs. Pure.
 */
import type { PendingRange } from '../../state/pendingRanges.ts';
import type { ShareName } from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';
import type { HeldRange } from './jobStatus.ts';
import type { ShareRules } from './outcomes.ts';
import type { ShareWindow } from './shareWindow.ts';
import { isLocked, suspicionOf } from './storedRanges.ts';

/** After this time, a library worker takes other jobs again, so the next suspect may start. */
const TURN_MS_MAX = 600_000;

/** When the latest suspect of a page was locked. Pages never change. */
const lockTimes = new WeakMap<readonly PendingRange[], number>();

/** Whether a suspect may start, as far as its own partition is concerned. */
export function maySuspectStart(
  { deliveryCount }: HeldRange,
  window: ShareWindow,
  { configs: { deliveryCountMax }, wallMs }: ShareRules,
): boolean {
  const isLastAttempt = deliveryCount + 1 >= deliveryCountMax;
  // A worker may run several deliveries at once, so last attempts wait for each other in any case.
  const isInTheWay = (other: HeldRange): boolean =>
    wallMs - (other.sinceMs ?? 0) < TURN_MS_MAX ||
    (isLastAttempt && other.deliveryCount >= deliveryCountMax);
  return !window.locked.values().some((each) => each.suspicion === 'suspect' && isInTheWay(each));
}

/** Leaders that decide in the same moment may both start one. The next then waits for both. */
export function runsSuspectElsewhere(
  { shares }: Metadata,
  { group, topic, partition }: ShareName,
  wallMs: number,
): boolean {
  return shares
    .ofGroup(group)
    .some(
      (other) =>
        other.topic === topic &&
        other.partition !== partition &&
        other.pending.some(
          (page) => wallMs - lockTimes.getOrInsertComputed(page, lockTimeOf) < TURN_MS_MAX,
        ),
    );
}

function lockTimeOf(page: readonly PendingRange[]): number {
  return page
    .filter((range) => isLocked(range) && suspicionOf(range) === 'suspect')
    .reduce((latest, { sinceMs = 0 }) => Math.max(latest, sinceMs), -Infinity);
}
