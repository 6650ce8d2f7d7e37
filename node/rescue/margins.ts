/**
 * How far a recovery skips ahead (F1). The lost majority may have continued without the survivor,
 * and nothing on its disk says how far. So each counter skips more than they can have used.
 */
import { DEFAULT_OFFSET_GAP } from '../../base/cluster/offsetGap.ts';
import { nextOffsetAfter } from '../state/readerOffsets.ts';

/** What a generation that the survivor has missed may have taken: rounding, a skip, and use. */
const MARGINS_PER_GENERATION = 3;

const MARGINS = {
  /** 115 days of one segment per second. Not more: they are Kafka's 31-bit leader epochs. */
  segmentId: 10 ** 7,
  topicId: 10 ** 9,
  producerId: 10 ** 12,
  /** The ids of group members contain a log index. */
  logIndex: 10 ** 10,
} as const;

/**
 * Returns the next value of a counter: a round number, at least the margin above the known value.
 * @param skipped - How many generations lie between the survivor's and the new one.
 */
export function skipAhead(counter: keyof typeof MARGINS, known: number, skipped: number): number {
  const margin = MARGINS[counter];
  return (Math.ceil(known / margin) + 1 + MARGINS_PER_GENERATION * skipped) * margin;
}

/** How far offsets skip. */
export interface OffsetMargin {
  /** As for `skipAhead`. */
  readonly skipped: number;
  readonly offsetGap?: number | undefined;
}

/** The same for offsets, whose margin the user can choose. @param used - As `nextOffsetAfter`. */
export function skipOffsets(
  end: number,
  used: readonly number[],
  { skipped, offsetGap = DEFAULT_OFFSET_GAP }: OffsetMargin,
): number {
  return nextOffsetAfter(end, used, offsetGap) + MARGINS_PER_GENERATION * skipped * offsetGap;
}

/** Whether a segment id is so far above another that a recovery may lie between them. */
export function isOfLaterGeneration(id: number, other: number): boolean {
  return id - other >= MARGINS.segmentId / 2;
}

/** Whether a log index is so far above another that only a recovery can have got there. */
export function isAfterRecovery(index: number, other: number): boolean {
  return index - other >= MARGINS.logIndex / 2;
}
