/**
 * The time that is lost because a peer's packets are late. It is measured with reports, which wait
 * behind no records. A link is compared with its own best, so that a distant region is no fault.
 */
import { WORSE_FACTOR, limitOfMost } from './verdict.ts';

/** A round trip that is longer than between any two regions. */
const FAR_MS = 450;
/** A delay that any network may add. */
const NOISE_MS = 25;
/** A busy node answers some reports in time, so the fastest of this many counts. */
const RECENT_COUNT = 8;
/** A network delays most reports alike. The delay of an overloaded node varies by more. */
const JITTER_SHARE_MAX = 0.125;

interface Comparison {
  /** The time between two reports, which is the most that one can lose. */
  readonly intervalMs: number;
  /**
   * If the peer leads the metadata, the usual round trip to the other nodes; otherwise Infinity.
   * Each lease takes two round trips of the leader, so it must not be remote from all others.
   */
  readonly followersMs: number;
}

export class RoundTrips {
  /** The late ones in a row, oldest first. */
  #lateMs: number[] = [];
  #bestMs = Infinity;

  get bestMs(): number {
    return this.#bestMs;
  }

  get isLate(): boolean {
    return this.#lateMs.length > 0;
  }

  /** @returns the time that counts as lost: the excess delay in one direction. */
  add(tookMs: number, { intervalMs, followersMs }: Comparison): number {
    this.#bestMs = Math.min(this.#bestMs, tookMs);
    const allowedMs = WORSE_FACTOR * Math.min(this.#bestMs, Math.max(followersMs, NOISE_MS));
    const isLate = tookMs >= Math.min(allowedMs + NOISE_MS, FAR_MS);
    this.#lateMs = isLate ? [...this.#lateMs, tookMs].slice(-RECENT_COUNT) : [];
    if (this.#lateMs.length < RECENT_COUNT) return 0;
    const delayMs = Math.min(...this.#lateMs);
    if (limitOfMost(this.#lateMs) - delayMs > JITTER_SHARE_MAX * delayMs) return 0;
    return delayMs >= FAR_MS ? intervalMs : Math.max(0, delayMs - allowedMs) / 2;
  }
}
