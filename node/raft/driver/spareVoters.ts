/**
 * While offset commits stream in, voters that the quorum does not need get them together, which
 * saves most of their messages and syncs (docs/adr/0280).
 */
import type { Clock } from '../../../base/system/clock.ts';

/** How far such a voter lags, and so the most that a stall of a needed one delays a commit. */
const HOLD_MS_MAX = 10;

export class SpareVoters {
  readonly #clock: Clock;
  readonly #sendHeld: () => void;
  #proposedMs = -Infinity;
  #isHolding = false;

  constructor(clock: Clock, sendHeld: () => void) {
    this.#clock = clock;
    this.#sendHeld = sendHeld;
  }

  /** Notes a proposal. @returns whether it may be held back, in which case `sendHeld` follows. */
  hold(): boolean {
    const previousMs = this.#proposedMs;
    this.#proposedMs = this.#clock.monotonicMs();
    if (this.#proposedMs - previousMs >= HOLD_MS_MAX) return false;
    if (this.#isHolding) return true;
    this.#isHolding = true;
    this.#clock.setTimer(HOLD_MS_MAX, () => {
      this.#isHolding = false;
      this.#sendHeld();
    });
    return true;
  }
}
