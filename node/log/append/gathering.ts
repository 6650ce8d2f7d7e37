/**
 * Lets the next batch of PUTs wait a moment for the clients that were just answered.
 *
 * Clients that wait for each response would otherwise form two halves that take turns. Each half
 * would wait for the other's batch, and each batch costs messages and syncs. So a batch waits for
 * the connections that have lately sent their next PUT promptly. It waits for no others.
 */
import type { Clock, Timer } from '../../../base/system/clock.ts';

/** The longest wait, counted from the responses, apart from the time that they take themselves. */
export const GATHER_MS_MAX = 5;
/** A timer of one millisecond may fire at once. */
const TIMER_MS_MIN = 2;
/** What it takes to write a response and to read the next PUT, and the most for all of them. */
const TURN_AROUND_MS = 0.03;
export const TURN_AROUNDS_MS_MAX = 10;
/** A connection is waited for after so many prompt PUTs in a row. */
export const PROMPT_COUNT_MIN = 3;

/** How one connection sends its PUTs. Only `Gathering` uses the fields. */
export class PutPattern {
  /** The wait after its last response, until it sends its next PUT. */
  round: Round | null = null;
  promptCount = 0;
}

/** The wait after one batch. */
interface Round {
  readonly dueMs: number;
  missingCount: number;
}

export class Gathering {
  readonly #clock: Clock;
  readonly #onOver: () => void;
  #round: Round | null = null;
  #timer: Timer | null = null;

  /** @param onOver - Called when the time of a wait is over. */
  constructor(clock: Clock, onOver: () => void) {
    this.#clock = clock;
    this.#onOver = onOver;
  }

  /** These connections have got their responses to a batch that left at `startMs`. */
  answered(owners: readonly { readonly pattern: PutPattern }[], startMs: number): void {
    this.end();
    const nowMs = this.#clock.monotonicMs();
    // A PUT that misses a batch waits for that one and then for its own.
    const worthMs = Math.min(2 * (nowMs - startMs), GATHER_MS_MAX);
    const turnsMs = Math.min(TURN_AROUND_MS * connectionsOf(owners), TURN_AROUNDS_MS_MAX);
    const round = { dueMs: nowMs + worthMs + turnsMs, missingCount: 0 };
    for (const { pattern } of owners) {
      if (pattern.round !== round && pattern.promptCount >= PROMPT_COUNT_MIN)
        round.missingCount += 1;
      pattern.round = round;
    }
    this.#round = round;
  }

  /** A connection has sent a PUT. */
  came(pattern: PutPattern): void {
    const { round } = pattern;
    if (round !== null && pattern.promptCount >= PROMPT_COUNT_MIN) round.missingCount -= 1;
    const isPrompt = round !== null && this.#clock.monotonicMs() <= round.dueMs;
    pattern.promptCount = isPrompt ? Math.min(pattern.promptCount + 1, PROMPT_COUNT_MIN) : 0;
    pattern.round = null;
  }

  /** Whether `waits` has begun a wait, and somebody is still missing. */
  get isWaiting(): boolean {
    return this.#timer !== null && this.#round?.missingCount !== 0;
  }

  /** Whether the batch should wait. If so, `came` or `onOver` follows. */
  waits(): boolean {
    const round = this.#round;
    if (round === null || round.missingCount === 0) return false;
    const leftMs = round.dueMs - this.#clock.monotonicMs();
    if (leftMs <= 0) return false;
    this.#timer ??= this.#clock.setTimer(Math.max(TIMER_MS_MIN, Math.ceil(leftMs)), () => {
      this.end();
      this.#onOver();
    });
    return true;
  }

  /** The batch leaves, or fails. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#round = null;
  }
}

/** PUTs of one connection that follow each other are answered in one write. */
function connectionsOf(owners: readonly { readonly pattern: PutPattern }[]): number {
  let count = 0;
  for (let i = 0; i < owners.length; i += 1)
    if (i === 0 || owners[i]?.pattern !== owners[i - 1]?.pattern) count += 1;
  return count;
}
