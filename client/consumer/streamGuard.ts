/**
 * Keeps streams from reading a consumer that commits automatically. A stream asks for the next
 * record while the last one is still in its buffer, and asking marks that one as done. A failed
 * write or a crash would then lose it.
 */
import { WalrusError } from '../../base/errors.ts';
import type { ClientWorld } from '../world.ts';

/**
 * Behind a generator that filters, only the request after a record that has passed shows the
 * stream. But a check costs about 15 µs, far more than a record. So a loop starts with this many
 * checks, and earns more over time: all requests of a slow loop are checked, and a sample of a fast
 * one's.
 */
const CHECK_COUNT_MAX = 1000;
const CHECKS_PER_MS = 1;

export class StreamGuard {
  readonly #isCalledByStream: ClientWorld['isCalledByStream'];
  readonly #clock: ClientWorld['clock'];
  #checksLeft = 0;
  #earnedAtMs = 0;

  constructor(
    world: ClientWorld,
    { group, autoCommit }: { readonly group?: string; readonly autoCommit?: boolean },
  ) {
    this.#clock = world.clock;
    const commitsAutomatically = group !== undefined && autoCommit !== false;
    this.#isCalledByStream = commitsAutomatically ? world.isCalledByStream : undefined;
  }

  /** Call it when a loop asks for its first record. Throws as `checkRequest`. */
  beginLoop(): void {
    this.#checksLeft = CHECK_COUNT_MAX;
    this.checkRequest();
  }

  /** Adds the checks that were earned since the last batch. */
  beginBatch(): void {
    const nowMs = this.#clock.monotonicMs();
    const earned = (nowMs - this.#earnedAtMs) * CHECKS_PER_MS;
    this.#checksLeft = Math.min(this.#checksLeft + earned, CHECK_COUNT_MAX);
    this.#earnedAtMs = nowMs;
  }

  /**
   * Call it within the loop's request for another record, before the last one counts as done.
   * @throws {WalrusError} INVALID_CONFIG if a stream is asking.
   */
  checkRequest(): void {
    if (this.#checksLeft < 1) return;
    this.#checksLeft -= 1;
    if (this.#isCalledByStream?.() !== true) return;
    const message =
      'Cannot pipe a consumer that commits automatically: a stream reads ahead, so records would ' +
      'be committed before they are written. Await each write in run() or a for await loop, ' +
      'or set autoCommit: false and commit the offsets that have been written';
    throw new WalrusError('INVALID_CONFIG', message);
  }
}
