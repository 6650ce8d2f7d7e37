/** A body or a response in transit: its memory, and whether it still moves (docs/adr/0410). */
import { assert } from '../../../base/assert.ts';
import { OWN_BYTES_MAX, type TransferMemory } from '../../../base/scheduling/transferMemory.ts';
import { REVIEW_MS, type TransferPace } from '../../../base/scheduling/transferPace.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';

/** A client that moves no byte for longer is disconnected, since it also holds a request's slot. */
export const HTTP_IDLE_MS_MAX = 30_000;

export class Message {
  readonly #pool: TransferMemory;
  readonly #pace: TransferPace;
  #heldBytes = 0;
  #stopWaiting: (() => void) | null = null;

  constructor(pool: TransferMemory, pace: TransferPace) {
    this.#pool = pool;
    this.#pace = pace;
  }

  /** Holds at least `bytes`, if the client may have them now. */
  tryHold(bytes: number): boolean {
    if (bytes <= Math.max(this.#heldBytes, OWN_BYTES_MAX)) return true;
    if (!this.#pool.tryTake(this.#pace, bytes - this.#heldBytes, this.#heldBytes)) return false;
    this.#heldBytes = bytes;
    return true;
  }

  /** Waits until it holds `bytes`, or is released. */
  wait(bytes: number, onGranted: () => void): void {
    assert(this.#heldBytes === 0, 'A message holds no memory while it waits for some');
    this.#stopWaiting = this.#pool.wait(this.#pace, bytes, () => {
      this.#heldBytes = bytes;
      onGranted();
    });
  }

  /** Holds exactly `bytes`, without asking. */
  hold(bytes: number): void {
    this.#pool.add(this.#pace, bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }

  /** Reviews the transfer. @returns the function to call when it has ended. */
  watch(clock: Clock, progress: () => number, onIdle?: () => void): () => void {
    const plan = (): Timer =>
      clock.setTimer(REVIEW_MS, () => {
        timer = plan();
        this.#pace.review(this.#heldBytes, progress());
        this.#pool.reclassify(this.#pace);
        if (this.#pace.idleMs >= HTTP_IDLE_MS_MAX) onIdle?.();
      });
    let timer = plan();
    return () => {
      timer.cancel();
      this.#pace.finish(this.#heldBytes);
    };
  }

  release(): void {
    this.#stopWaiting?.();
    this.hold(0);
  }
}
