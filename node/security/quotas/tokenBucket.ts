/**
 * A rate: what is taken beyond it is a debt, which time pays back. Pure; the caller has the clock.
 */

/** How long what is not taken is saved up, for short bursts. */
const SAVED_MS = 1000;
/**
 * The longest debt, and so the longest wait. Beyond it a client would take the node for dead, so a
 * limit that is too low for what comes at once does not hold exactly.
 */
export const DEBT_MS_MAX = 10_000;

export class TokenBucket {
  /** Everything that was taken is paid for at this time. */
  #paidAtMs = Number.NEGATIVE_INFINITY;
  readonly #debtMsMax: number;

  constructor(debtMsMax = DEBT_MS_MAX) {
    this.#debtMsMax = debtMsMax;
  }

  /**
   * Takes an amount, whether it is there or not.
   * @returns how long to wait before the next one; 0 without a debt.
   */
  take(amount: number, perSecond: number, nowMs: number): number {
    const fromMs = Math.max(this.#paidAtMs, nowMs - SAVED_MS);
    this.#paidAtMs = Math.min(fromMs + (1000 * amount) / perSecond, nowMs + this.#debtMsMax);
    return Math.max(0, this.#paidAtMs - nowMs);
  }
}
