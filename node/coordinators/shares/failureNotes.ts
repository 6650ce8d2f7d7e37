/** What a share partition has yet to store about its failed records. Pure. */
import { type OffsetRange, rangesOf, subtract, unite } from '../../state/offsetRanges.ts';
import {
  type FailedRecord,
  type RangeChanges,
  type ShareProgress,
  failedRangesIn,
  keptIn,
} from '../../state/shares.ts';
import type { DeadRecord } from './deadLetters.ts';

export const NO_FAILURES: RangeChanges = {
  failedCount: 0,
  kept: [],
  forgotten: [],
  forgottenRanges: [],
};

export class FailureNotes {
  #failedCount = 0;
  readonly #kept: FailedRecord[] = [];
  readonly #forgotten = new Set<number>();
  readonly #forgottenRanges: OffsetRange[] = [];

  /** @param isKept - Whether the records have no dead letters. */
  add(dead: readonly DeadRecord[], failedAtMs: number, isKept: boolean): void {
    this.#failedCount += dead.length;
    for (const { offset, range } of isKept ? dead : []) {
      const cause =
        range.status.cause === 'rejected' ? 'Rejected.' : 'The delivery limit was reached.';
      const reason = range.error ?? cause;
      this.#forgotten.delete(offset);
      this.#kept.push({ offset, deliveryCount: range.deliveryCount, failedAtMs, reason });
    }
  }

  /** The record is pending again, or given up. It need not be kept. */
  forget(offset: number): void {
    this.#forgotten.add(offset);
  }

  /** The same for records that have no reasons any more. */
  forgetRange(range: OffsetRange): void {
    this.#forgottenRanges.push(range);
  }

  /** Returns the notes, and starts new ones. */
  take(stored: ShareProgress): RangeChanges {
    if (this.#failedCount + this.#forgotten.size + this.#forgottenRanges.length === 0)
      return NO_FAILURES;
    const failedCount = this.#failedCount;
    const kept = this.#kept.splice(0);
    const forgotten = [...keptIn(stored), ...kept]
      .map(({ offset }) => offset)
      .filter((offset) => this.#forgotten.has(offset));
    const all = unite([...this.#forgottenRanges.splice(0), ...rangesOf([...this.#forgotten])]);
    const storedOnes = subtract(all, subtract(all, failedRangesIn(stored)));
    // A record that has failed again must stay, even if this very write moves it into the ranges.
    const forgottenRanges = subtract(storedOnes, rangesOf(kept.map(({ offset }) => offset)));
    this.#failedCount = 0;
    this.#forgotten.clear();
    return { failedCount, kept, forgotten, forgottenRanges };
  }
}
