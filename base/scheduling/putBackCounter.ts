/** Notices a program whose loops keep ending at the same record, which it then gets again. */

/** A retry or two after an error is normal. */
const WARNING_COUNT = 3;

/** The warning for a commit that leaves out a record that was put back. */
export function uncommittedWarning(place: string): string {
  return (
    `A loop has ended at ${place} and put it back, so it is not committed. ` +
    'If it is processed, call commit() before you leave the loop'
  );
}

export class PutBackCounter {
  readonly #warn: (message: string) => void;
  #place = '';
  #count = 0;

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /**
   * Counts a loop that has put a record back. Warns once for each record.
   * @param place - Names the record: "offset 5 of orders/0".
   */
  count(place: string): void {
    this.#count = place === this.#place ? this.#count + 1 : 1;
    this.#place = place;
    if (this.#count !== WARNING_COUNT) return;
    this.#warn(
      `${WARNING_COUNT} loops in a row have ended at ${place}, and each has put it back. ` +
        'If it is processed, call commit() before you leave the loop, or stay in one loop',
    );
  }
}
