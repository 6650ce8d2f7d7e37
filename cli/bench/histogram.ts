/** Counts latencies in a fixed amount of memory. Pure. */

/** Latencies in ms. `max` is exact, the others are at most 0.5 % too high. */
export interface Percentiles {
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

/** The upper end of the first bucket. */
const SMALLEST_MS = 0.001;
/** Each bucket ends this much higher than the one before. */
const GROWTH = 1.005;
/** Enough for more than a day. */
const BUCKETS_COUNT = 5200;

export class Histogram {
  readonly #counts = new Float64Array(BUCKETS_COUNT);
  #total = 0;
  #maxMs = 0;

  /** Counts a latency `count` times. */
  add(latencyMs: number, count = 1): void {
    const steps = Math.log(Math.max(latencyMs, SMALLEST_MS) / SMALLEST_MS) / Math.log(GROWTH);
    const bucket = Math.min(Math.ceil(steps), BUCKETS_COUNT - 1);
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + count;
    this.#total += count;
    this.#maxMs = Math.max(this.#maxMs, latencyMs);
  }

  /**
   * Returns a copy that is corrected for coordinated omission. A client that waits for an answer
   * leaves out the requests that it would have sent meanwhile. Each of them would have waited one
   * interval less than the one before, and the copy has these latencies, too.
   * @param intervalMs - The usual time between two requests of a client, above 0.
   * @see HdrHistogram's `copyCorrectedForCoordinatedOmission`, wrk's `stats_correct`
   */
  corrected(intervalMs: number): Histogram {
    const copy = new Histogram();
    for (const [bucket, count] of this.#counts.entries()) {
      if (count === 0) continue;
      const latencyMs = this.#upperMs(bucket);
      copy.add(latencyMs, count);
      for (let ms = latencyMs - intervalMs; ms >= intervalMs; ms -= intervalMs) copy.add(ms, count);
    }
    return copy;
  }

  /** Returns the percentiles, rounded to microseconds; null if nothing was counted. */
  percentiles(): Percentiles | null {
    if (this.#total === 0) return null;
    const at = (share: number): number => Math.round(this.#valueAt(share) * 1000) / 1000;
    return { p50: at(0.5), p90: at(0.9), p99: at(0.99), p999: at(0.999), max: at(1) };
  }

  #valueAt(share: number): number {
    let seen = 0;
    for (const [bucket, count] of this.#counts.entries()) {
      seen += count;
      if (seen >= share * this.#total) return this.#upperMs(bucket);
    }
    return this.#maxMs;
  }

  #upperMs(bucket: number): number {
    return Math.min(SMALLEST_MS * GROWTH ** bucket, this.#maxMs);
  }
}
