/**
 * How much of the grace for starved nodes this node's lease needs (docs/adr/0205). An extension
 * delays the node's replacement even if its process is gone, so it requests only what its
 * heartbeats take. Without starvation it requests none: a lossy network must not delay failovers.
 */

/**
 * A lease counts from when its heartbeat was sent, and must last until the next response. That is
 * two round trips, and the third allows for a slower one.
 */
const ROUND_TRIPS_PER_LEASE = 3;
const HALF_LIFE_MS = 10_000;

export class LeaseNeed {
  readonly #leaseMs: number;
  /** The slowest recent round trip, as of `#notedMs`. It decays from then on. */
  #roundTripMs = 0;
  #notedMs = 0;

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs;
  }

  /** A heartbeat has got its response. */
  note(roundTripMs: number, nowMs: number): void {
    this.#roundTripMs = Math.max(roundTripMs, this.#slowestMs(nowMs));
    this.#notedMs = nowMs;
  }

  /** The extension to request now, from 0 to `graceMs`. */
  extensionMs(graceMs: number, nowMs: number): number {
    const neededMs = Math.ceil(ROUND_TRIPS_PER_LEASE * this.#slowestMs(nowMs) - this.#leaseMs);
    return Math.min(Math.max(0, neededMs), graceMs);
  }

  #slowestMs(nowMs: number): number {
    return this.#roundTripMs * 0.5 ** ((nowMs - this.#notedMs) / HALF_LIFE_MS);
  }
}
