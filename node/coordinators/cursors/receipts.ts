/**
 * Decides when the shared-cursor records written to a connection count as delivered.
 *
 * Neither protocol has acknowledgements, and a reply can be lost on this node, on the network or in
 * the client's buffers. Any of these counts as evidence of delivery:
 * - Later commands. A client that pipelines at most n commands has read all but n replies when it
 *   sends another. n is the deepest pipeline seen on the connection.
 * - The client closes the connection cleanly.
 * - The connection stays up for `ASSUME_DELIVERED_MS` after the kernel accepted the reply. This
 *   keeps a silent client from blocking the others.
 *
 * If the connection breaks first, its records are released for redelivery.
 */
import type { Clock, Timer } from '../../../base/system/clock.ts';
import type { CursorRecord } from './cursorRecord.ts';

/** Shorter than `CONFIRM_MS_MAX`, and than the time that a rollover waits for deliveries. */
export const ASSUME_DELIVERED_MS = 250;

/** Records whose replies were written at once. */
interface Group {
  /** Replies of the connection up to this number. */
  readonly end: number;
  /** Without the values, which a slow client would keep in memory. */
  readonly settles: readonly CursorRecord['settle'][];
  /** When the operating system had taken them; null until then. */
  releasedAtMs: number | null;
}

export class Receipts {
  readonly #clock: Clock;
  /** In the order in which they were written. */
  #groups: Group[] = [];
  /** Most connections never get a record, and need not poll at `#groups` for each command. */
  #hasHanded = false;
  #receivedCount = 0;
  #repliedCount = 0;
  #outstandingMax = 1;
  #timer: Timer | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Several commands arrived together, so the client sent them before it could read the replies
   * that follow.
   */
  came(count: number): void {
    this.#receivedCount += count;
    const outstanding = this.#receivedCount - this.#repliedCount;
    this.#outstandingMax = Math.max(this.#outstandingMax, outstanding);
    if (this.#hasHanded && this.#groups.length > 0)
      this.#settleUpTo(this.#receivedCount - this.#outstandingMax);
  }

  /**
   * Replies with these records are about to be written.
   * @returns a function to call when the operating system has taken them; undefined if that is not
   *   needed.
   */
  wrote(count: number, handed: readonly CursorRecord[]): (() => void) | undefined {
    this.#repliedCount += count;
    if (handed.length === 0) return undefined;
    const settles = handed.map(({ settle }) => settle);
    const group: Group = { end: this.#repliedCount, settles, releasedAtMs: null };
    this.#groups.push(group);
    this.#hasHanded = true;
    return () => {
      group.releasedAtMs = this.#clock.monotonicMs();
      this.#planTimer();
    };
  }

  /** @param isClean - The close was clean: both sides ended, and everything was sent. */
  closed(isClean: boolean): void {
    this.#timer?.cancel();
    this.#timer = null;
    const groups = this.#groups;
    this.#groups = [];
    for (const { settles, releasedAtMs } of groups) {
      for (const settle of settles) settle(isClean && releasedAtMs !== null);
    }
  }

  #settleUpTo(readCount: number): void {
    this.#settleFirst(this.#groups.findIndex(({ end }) => end > readCount));
  }

  /** @param count - -1: all. */
  #settleFirst(count: number): void {
    const settled = this.#groups.splice(0, count < 0 ? this.#groups.length : count);
    for (const { settles } of settled) for (const settle of settles) settle(true);
  }

  #planTimer(): void {
    const sinceMs = this.#groups[0]?.releasedAtMs ?? null;
    if (this.#timer !== null || sinceMs === null) return;
    const delayMs = Math.max(0, sinceMs + ASSUME_DELIVERED_MS - this.#clock.monotonicMs());
    this.#timer = this.#clock.setTimer(delayMs, () => {
      this.#timer = null;
      // Compare with the time that the timer was set for, because the clock may be slightly behind
      // it.
      this.#settleFirst(
        this.#groups.findIndex(
          ({ releasedAtMs }) => releasedAtMs === null || releasedAtMs > sinceMs,
        ),
      );
      this.#planTimer();
    });
  }
}
