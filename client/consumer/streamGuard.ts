/**
 * Keeps streams from reading a consumer that commits automatically. A stream asks for the next
 * record while the last one is still in its buffer, and asking marks that one as done. A failed
 * write or a crash would then lose it.
 */
import { WalrusError } from '../../base/errors.ts';
import type { ClientWorld } from '../world.ts';

/**
 * A check costs far more than a record, so only a loop's first requests get one. The first shows a
 * stream behind a generator that filters; the second, one behind a generator that awaits first.
 */
const CHECKED_REQUESTS = 2;

export class StreamGuard {
  readonly #isCalledByStream: ClientWorld['isCalledByStream'];
  #checksLeft = 0;

  constructor(
    world: ClientWorld,
    { group, autoCommit }: { readonly group?: string; readonly autoCommit?: boolean },
  ) {
    const commitsAutomatically = group !== undefined && autoCommit !== false;
    this.#isCalledByStream = commitsAutomatically ? world.isCalledByStream : undefined;
  }

  /** Call it when a loop asks for its first record. Throws as `checkRequest`. */
  beginLoop(): void {
    this.#checksLeft = CHECKED_REQUESTS;
    this.checkRequest();
  }

  /**
   * Call it within the loop's request for another record, before the last one counts as done.
   * @throws {WalrusError} INVALID_CONFIG if a stream is asking.
   */
  checkRequest(): void {
    if (this.#checksLeft === 0) return;
    this.#checksLeft -= 1;
    if (this.#isCalledByStream?.() !== true) return;
    const message =
      'Cannot pipe a consumer that commits automatically: a stream reads ahead, so records would ' +
      'be committed before they are written. Await each write in a for await loop, or set ' +
      'autoCommit: false and commit the offsets that have been written';
    throw new WalrusError('INVALID_CONFIG', message);
  }
}
