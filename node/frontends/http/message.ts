/** A body or a response in transit: its memory, and whether it still moves (docs/adr/0410). */
import { OWN_BYTES_MAX } from '../../../base/scheduling/transferMemory.ts';
import { REVIEW_MS, type TransferPace } from '../../../base/scheduling/transferPace.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import type { MessageMemory } from './messageMemory.ts';

/** A client that moves no byte for longer is disconnected, since it also holds a request's slot. */
export const HTTP_IDLE_MS_MAX = 30_000;

type Kind = 'body' | 'response' | 'event';

export class Message {
  readonly #kind: Kind;
  readonly #pool: MessageMemory;
  readonly #pace: TransferPace;
  #heldBytes = 0;
  #stopWaiting: (() => void) | null = null;

  constructor(kind: Kind, pool: MessageMemory, pace: TransferPace) {
    this.#kind = kind;
    this.#pool = pool;
    this.#pace = pace;
  }

  /** Holds at least `bytes`, if the client may have them now. */
  tryHold(bytes: number): boolean {
    if (bytes <= Math.max(this.#heldBytes, OWN_BYTES_MAX)) return true;
    const pace = this.#pace.predict(bytes);
    // An event can wait, so it leaves the part of new clients to responses, which cannot.
    const hasRoom = this.#pool.hasRoom(this.#kind === 'event' && pace !== 'prompt' ? 'slow' : pace);
    const isGranted = hasRoom || (this.#kind === 'body' && this.#pool.tryOverdraw(this));
    if (isGranted) this.hold(bytes);
    return isGranted;
  }

  /** Waits until it holds `bytes`, or is released. */
  wait(bytes: number, onGranted: () => void): void {
    const tryTake = (): boolean => {
      const isGranted = this.tryHold(bytes);
      if (isGranted) onGranted();
      return isGranted;
    };
    if (!tryTake()) this.#stopWaiting = this.#pool.wait(tryTake);
  }

  /** Holds exactly `bytes`, without asking. */
  hold(bytes: number): void {
    this.#pool.add(this, bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }

  /** Reviews the transfer. @returns the function to call when it has ended. */
  watch(clock: Clock, progress: () => number, onIdle?: () => void): () => void {
    const plan = (): Timer =>
      clock.setTimer(REVIEW_MS, () => {
        timer = plan();
        this.#pace.review(this.#heldBytes, progress());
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
