/** The time that was lost to one cause within a sliding window. */

/** Long enough for two outages of a flapping link. */
export const WINDOW_MS = 20_000;
/** The most that one outage counts, so that a crash or a single pause degrades no node. */
export const OUTAGE_MS_MAX = 1500;

export class LostTime {
  /** Oldest first, and at most one for each sample or report in the window. */
  readonly #losses: { readonly atMs: number; readonly lostMs: number }[] = [];

  add(lostMs: number, atMs: number): void {
    if (lostMs > 0) this.#losses.push({ atMs, lostMs });
  }

  totalMs(nowMs: number): number {
    while (nowMs - (this.#losses[0]?.atMs ?? nowMs) >= WINDOW_MS) this.#losses.shift();
    return Math.round(this.#losses.reduce((sum, { lostMs }) => sum + lostMs, 0));
  }
}
