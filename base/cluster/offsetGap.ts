/**
 * The offsets that a partition skips after a restore, a forced recovery or a failover. The original
 * may have continued past the last record that is known here, and consumers may have followed it.
 */
import { checkArgument, wholeNumber } from '../arguments.ts';

/** Also the maximum: 115 days of a million records per second in one partition. */
export const DEFAULT_OFFSET_GAP = 10 ** 13;

/** Not 0, because it is the hole that aborts the transactions that were open (T4). */
export const MIN_OFFSET_GAP = 1;

/** What an option or field `offsetGap` may be. */
export const OFFSET_GAP = wholeNumber(MIN_OFFSET_GAP, DEFAULT_OFFSET_GAP);

/** Describes the flag, option or field. */
export const OFFSET_GAP_HELP =
  'How many offsets each partition skips. Choose more than any partition can have lost, or offsets are reused. The default, 10^13, stalls Spark with `maxOffsetsPerTrigger`.';

/** Reads 1000000, 1,000,000, 1_000_000, 1e6 or 10^6. @returns undefined unless it is a gap. */
export function readOffsetGap(text: string): number | undefined {
  const plain = text.trim().replace(/^10\^/, '1e');
  if (!/^(?:\d+|\d{1,3}(?:[,_]\d{3})+|\d+(?:\.\d+)?e\+?\d+)$/i.test(plain)) return undefined;
  const gap = Number(plain.replace(/[,_]/g, ''));
  return OFFSET_GAP.accepts(gap) ? gap : undefined;
}

/** Checks the field of a request, which may be absent. @throws {WalrusError} INVALID_CONFIG */
export function checkOffsetGap(gap: unknown): void {
  if (gap !== undefined) checkArgument('offsetGap', gap, OFFSET_GAP);
}

/**
 * Returns the offset of a partition's next record. A chosen gap is exact. The default is rounded
 * up to a multiple of itself, which released metadata commands depend on.
 */
export function offsetAfterGap(knownEnd: number, gap = DEFAULT_OFFSET_GAP): number {
  return gap === DEFAULT_OFFSET_GAP ? (Math.ceil(knownEnd / gap) + 1) * gap : knownEnd + gap;
}

/** Explains a gap in a report. @param option - How its reader chooses another gap. */
export function offsetGapTradeOff(gap = DEFAULT_OFFSET_GAP, option = '--offset-gap N'): string {
  if (gap === DEFAULT_OFFSET_GAP)
    return (
      'Each partition skips at least 10^13 offsets, so that no offset is reused. ' +
      'Ordinary consumers cross the gap, but it stalls Spark with maxOffsetsPerTrigger, and frameworks that track each offset run out of memory. ' +
      `For those, choose a smaller gap with ${option}: more offsets than any partition can have lost.`
    );
  return (
    `Each partition skips ${gap.toLocaleString('en-US')} ${gap === 1 ? 'offset' : 'offsets'}. ` +
    'If a partition has lost more than that, new records reuse offsets, and a consumer that had read the lost records can miss new ones without an error. ' +
    'The default of 10^13 rules that out, but stalls Spark with maxOffsetsPerTrigger.'
  );
}
