/**
 * Ends the join phase of a rebalance. The first rebalance of an empty group is delayed while
 * members keep arriving, so that consumers that start together rebalance once.
 */
import type { Clock } from '../../../../base/clock.ts';
import { Deadline } from './deadline.ts';

/** The initial rebalance delay. It is extended if a member joins meanwhile. */
export const INITIAL_DELAY_MS = 1000;

export class JoinTimer {
  readonly #deadline: Deadline;
  readonly #onDue: () => void;
  /** By how much the initial delay may still be extended; null outside it. */
  #remainingMs: number | null = null;
  #hasNewMember = false;

  /** @param isExcused - As for `Deadline`. */
  constructor(clock: Clock, onDue: () => void, isExcused: () => boolean) {
    this.#onDue = onDue;
    this.#deadline = new Deadline(clock, () => this.#fired(), isExcused);
  }

  /** Whether the join phase must stay open even if all known members have joined. */
  get isInitialDelay(): boolean {
    return this.#remainingMs !== null;
  }

  set(rebalanceTimeoutMs: number): void {
    this.#deadline.set(rebalanceTimeoutMs);
  }

  startInitialDelay(rebalanceTimeoutMs: number): void {
    this.#hasNewMember = false;
    this.#remainingMs = Math.max(0, rebalanceTimeoutMs - INITIAL_DELAY_MS);
    this.#deadline.set(INITIAL_DELAY_MS);
  }

  noteNewMember(): void {
    this.#hasNewMember = true;
  }

  clear(): void {
    this.#deadline.clear();
    this.#remainingMs = null;
  }

  #fired(): void {
    const delayMs = Math.min(INITIAL_DELAY_MS, this.#remainingMs ?? 0);
    if (!this.#hasNewMember || this.#remainingMs === null || delayMs === 0) {
      this.#onDue();
      return;
    }
    this.#hasNewMember = false;
    this.#remainingMs -= delayMs;
    this.#deadline.set(delayMs);
  }
}
