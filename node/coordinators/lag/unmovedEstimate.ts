/**
 * How long a committed offset has been the same, also if it last moved before this node started.
 * The metadata has no commit times, and a restart must not make a stuck group look healthy.
 */
import { groupRecordOf } from '../../state/groupQueries.ts';
import type { Metadata } from '../../state/types.ts';
import type { Unmoved } from './offsetMoves.ts';

/** A consumer that works through a backlog has rejoined and committed by then. */
export const FIRST_COMMIT_MS_MAX = 60_000;

interface Evidence {
  readonly metadata: Metadata;
  readonly group: string;
  /** The age of the oldest unread record; 0 if it is unknown. */
  readonly behindMs: number;
  readonly nowMs: number;
}

export function estimateUnmovedMs(
  { forMs, isExact }: Unmoved,
  { metadata, group, behindMs, nowMs }: Evidence,
): number {
  if (isExact) return forMs;
  const idleMs = nowMs - (groupRecordOf(metadata, group).idleSinceMs ?? nowMs);
  return Math.max(forMs, idleMs, forMs >= FIRST_COMMIT_MS_MAX ? behindMs : 0);
}
