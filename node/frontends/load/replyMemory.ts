/** Reserves memory for the pending `GET`s of a text connection, before they take their records. */
import { ResponseMemory, createFlow } from '../../log/read/responseMemory.ts';
import type { ResponseAccount, ResponseFlow } from '../../log/read/responseMemory.ts';

export class ReplyMemory {
  readonly #flow: ResponseFlow;
  readonly #memory: ResponseMemory;
  readonly #onGranted: () => void;
  /** What each pending reply has reserved. */
  #replyBytes = 0;
  #state: 'ready' | 'waiting' | 'granted' = 'ready';

  /** @param onGranted - Calls `tryReserve` again, if the command can still run. */
  constructor(account: ResponseAccount, onGranted: () => void) {
    this.#flow = createFlow(account);
    this.#memory = new ResponseMemory(this.#flow);
    this.#onGranted = onGranted;
  }

  /** @returns false if one more reply has to wait: for those that are pending, or for a grant. */
  tryReserve(pendingCount: number, replyBytes: number): boolean {
    if (this.#state === 'waiting') return false;
    if (this.#state === 'granted') {
      this.#state = 'ready';
      return true;
    }
    this.#replyBytes = replyBytes;
    if (this.#memory.tryHold((pendingCount + 1) * replyBytes)) return true;
    if (pendingCount === 0) void this.#wait();
    return false;
  }

  /** Replies have been written, and this many are left. */
  keep(pendingCount: number): void {
    if (this.#state === 'ready') this.#memory.shrink(pendingCount * this.#replyBytes);
  }

  close(): void {
    for (const cancel of this.#flow.cancels) cancel();
    this.#memory.shrink(0);
  }

  async #wait(): Promise<void> {
    this.#state = 'waiting';
    await this.#memory.reserveExactly(this.#replyBytes);
    this.#state = 'granted';
    this.#onGranted();
    this.#returnUnusedGrant();
  }

  #returnUnusedGrant(): void {
    if (this.#state !== 'granted') return;
    this.#state = 'ready';
    this.#memory.shrink(0);
  }
}
