/** Estimates a record's append time from its timestamp. */
import type { SegmentRecord } from '../../state/types.ts';

/** How far the clock of a producer may be ahead. */
const SKEW_MS_MAX = 60_000;

/**
 * Clamps a timestamp to its segment's lifetime: producers may import old records or have a wrong
 * clock.
 * @param timestampMs - In ms since 1970; -1 for none.
 * @returns null if the time is unknown.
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
