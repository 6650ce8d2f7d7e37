/** Estimates when a shrinking number of bytes reaches zero. */

/** Bounds the samples in a window, however often somebody asks. */
const SAMPLE_INTERVAL_MS_MIN = 500;

export class Countdown {
  readonly #windowMs: number;
  /** Oldest first, and none older than the window. */
  #samples: readonly { readonly atMs: number; readonly bytes: number }[] = [];

  /** @param windowMs - The time over which the rate is measured. */
  constructor(windowMs: number) {
    this.#windowMs = windowMs;
  }

  /** Notes what is left now. */
  note(nowMs: number, bytes: number): void {
    if (nowMs - (this.#samples.at(-1)?.atMs ?? -Infinity) < SAMPLE_INTERVAL_MS_MIN) return;
    const recent = this.#samples.filter(({ atMs }) => nowMs - atMs <= this.#windowMs);
    // The rate counts from the peak: until then, the work was still growing.
    const isPeak = bytes > (recent[0]?.bytes ?? 0);
    this.#samples = [...(isPeak ? [] : recent), { atMs: nowMs, bytes }];
  }

  /** The time left at the present rate; null while nothing is known. */
  get remainingMs(): number | null {
    const first = this.#samples[0];
    const last = this.#samples.at(-1);
    if (first === undefined || last === undefined) return null;
    const gone = first.bytes - last.bytes;
    return gone <= 0 ? null : Math.round((last.bytes / gone) * (last.atMs - first.atMs));
  }
}
