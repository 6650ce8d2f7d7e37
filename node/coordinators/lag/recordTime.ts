/** When a record came into the log, as far as its timestamp can be believed. */
import type { SegmentRecord } from '../../state/types.ts';

/** How far the clock of a producer may be ahead. */
const SKEW_MS_MAX = 60_000;

/**
 * Producers set the timestamps, and may import old records or have a wrong clock. But a record is
 * no older in the log than its segment, and not newer than the segment's end.
 * @param timestampMs - In ms since 1970; -1 for none.
 * @returns null if nobody knows.
 */
export function appendedAtMs(
  timestampMs: number,
  { openedAtMs, sealedAtMs }: Pick<SegmentRecord, 'openedAtMs' | 'sealedAtMs'>,
  nowMs: number,
): number | null {
  if (timestampMs < 0) return null;
  if (sealedAtMs !== null) return Math.max(openedAtMs, Math.min(timestampMs, sealedAtMs));
  return timestampMs > nowMs + SKEW_MS_MAX ? null : Math.max(openedAtMs, timestampMs);
}
