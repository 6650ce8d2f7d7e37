/**
 * Records of shared cursors that were written to one client's connection, until they count as
 * delivered.
 *
 * Neither protocol has an acknowledgement. What is written may be lost in this node, on the way, or
 * in the buffers of a client that ends before it reads. So a record counts as delivered when one of
 * these shows it:
 * - Later commands: if a client never has more than n unanswered commands, it has read all but n
 *   replies when it sends one more. n is the most that this connection has had.
 * - The client has ended its side, and the connection was closed properly.
 * - The connection has stayed intact for `WHOLE_MS` since the operating system took the reply.
 *   Clients that wait for the next records cannot wait for ever for one that says nothing more.
 *
 * If the connection breaks earlier, its records are given back.
 */
import type { Clock, Timer } from '../../../base/clock.ts';
import type { Handed } from './handed.ts';

/** Shorter than the wait of a cursor (`CONFIRM_MS_MAX`) and that of the close of a segment. */
export const WHOLE_MS = 250;

/** Records whose replies were written at once. */
interface Group {
  /** Replies of the connection up to this number. */
  readonly end: number;
  readonly handed: readonly Handed[];
  /** When the operating system had taken them; null until then. */
  releasedAtMs: number | null;
}

export class Receipts {
  readonly #clock: Clock;
  /** In the order in which they were written. */
  #groups: Group[] = [];
  /** Most connections never get a record, and need not look at `#groups` for each command. */
  #hasHanded = false;
  #cameCount = 0;
  #repliedCount = 0;
  #unansweredMax = 1;
  #timer: Timer | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Several commands arrived together, so the client sent them before it could read the replies
   * that follow.
   */
  came(count: number): void {
    this.#cameCount += count;
    const unanswered = this.#cameCount - this.#repliedCount;
    this.#unansweredMax = Math.max(this.#unansweredMax, unanswered);
    if (this.#hasHanded && this.#groups.length > 0)
      this.#settleUpTo(this.#cameCount - this.#unansweredMax);
  }

  /**
   * Replies with these records are about to be written.
   * @returns a function to call when the operating system has taken them; undefined if that is not
   *   needed.
   */
  wrote(count: number, handed: readonly Handed[]): (() => void) | undefined {
    this.#repliedCount += count;
    if (handed.length === 0) return undefined;
    const group: Group = { end: this.#repliedCount, handed, releasedAtMs: null };
    this.#groups.push(group);
    this.#hasHanded = true;
    return () => {
      group.releasedAtMs = this.#clock.monotonicMs();
      this.#planTimer();
    };
  }

  /** @param isInOrder - Both sides had announced the end, and everything was sent. */
  closed(isInOrder: boolean): void {
    this.#timer?.cancel();
    this.#timer = null;
    const groups = this.#groups;
    this.#groups = [];
    for (const { handed, releasedAtMs } of groups) {
      for (const each of handed) each.settle(isInOrder && releasedAtMs !== null);
    }
  }

  #settleUpTo(readCount: number): void {
    this.#settleFirst(this.#groups.findIndex(({ end }) => end > readCount));
  }

  /** @param count - -1: all. */
  #settleFirst(count: number): void {
    const settled = this.#groups.splice(0, count < 0 ? this.#groups.length : count);
    for (const { handed } of settled) for (const each of handed) each.settle(true);
  }

  #planTimer(): void {
    const sinceMs = this.#groups[0]?.releasedAtMs ?? null;
    if (this.#timer !== null || sinceMs === null) return;
    const delayMs = Math.max(0, sinceMs + WHOLE_MS - this.#clock.monotonicMs());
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
