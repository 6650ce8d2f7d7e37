/**
 * The median of the last samples. Unlike an average, it ignores a spike of any height, and shows a
 * lasting change at its full size, so nothing is moved for a load that is half measured.
 */

export const WINDOW_SAMPLES = 11;
/** A change shows after this many samples. */
export const MAJORITY_SAMPLES = (WINDOW_SAMPLES + 1) / 2;

const sorted = new Float64Array(WINDOW_SAMPLES);

export class MovingMedian {
  readonly #samples = new Array<number>(WINDOW_SAMPLES).fill(0);
  #position = 0;
  #sum = 0;
  #value = 0;

  get value(): number {
    return this.#value;
  }

  get isEmpty(): boolean {
    return this.#samples.every((sample) => sample === 0);
  }

  /** Adds to the current sample. */
  add(amount: number): void {
    this.#sum += amount;
  }

  endSample(): void {
    this.#samples[this.#position] = this.#sum;
    this.#position = (this.#position + 1) % WINDOW_SAMPLES;
    this.#sum = 0;
    sorted.set(this.#samples);
    this.#value = sorted.sort()[MAJORITY_SAMPLES - 1] ?? 0;
  }
}
