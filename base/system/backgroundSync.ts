/**
 * Syncs a file that nobody waits for, such as a record of what is durable in other files. It has a
 * descriptor of its own, so it delays no commit of a `DiskQueue`.
 */
import type { WalrusError } from '../errors.ts';
import type { Clock, Timer } from './clock.ts';
import type { DiskFile } from './disk.ts';
import { failureOf } from './operationRunner.ts';

/** A power cut loses the writes of about this long. */
export const BACKGROUND_SYNC_MS = 1000;

export class BackgroundSync {
  readonly #file: DiskFile;
  readonly #clock: Clock;
  readonly #onFailure: (error: WalrusError) => void;
  /** Set from a request until its sync has ended, so a hung disk takes one thread at most. */
  #timer: Timer | null = null;
  #isRequested = false;
  #isClosed = false;

  /** @param file - `close` closes it. */
  constructor(file: DiskFile, clock: Clock, onFailure: (error: WalrusError) => void) {
    this.#file = file;
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  /** Call it after a write has completed. */
  request(): void {
    this.#isRequested = true;
    if (!this.#isClosed) this.#timer ??= this.#clock.setTimer(BACKGROUND_SYNC_MS, this.#sync);
  }

  readonly #sync = (): void => {
    this.#isRequested = false;
    const error = failureOf(() => this.#file.syncAsync(this.#onSynced));
    if (error) this.#onSynced(error);
  };

  readonly #onSynced = (error: WalrusError | null): void => {
    if (this.#isClosed) return;
    this.#timer = null;
    if (error) this.#onFailure(error);
    else if (this.#isRequested) this.request();
  };

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    failureOf(() => this.#file.close());
  }
}
