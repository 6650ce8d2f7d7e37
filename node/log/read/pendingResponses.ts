/** Tells whether a response has left the node, or never will. */

type Listener = (isSent: boolean) => void;

/** The responses of one connection that have a listener and no outcome. */
export class PendingResponses {
  readonly #listeners = new Map<object, Listener[]>();
  #hasClientLeft = false;

  get hasClientLeft(): boolean {
    return this.#hasClientLeft;
  }

  /** Calls the listener once; at once if the client has left. */
  watch(response: object, listener: Listener): void {
    if (this.#hasClientLeft) listener(false);
    else if (this.#listeners.has(response)) this.#listeners.get(response)?.push(listener);
    else this.#listeners.set(response, [listener]);
  }

  settle(response: object, isSent: boolean): void {
    const listeners = this.#listeners.get(response);
    if (listeners === undefined) return;
    this.#listeners.delete(response);
    for (const listener of listeners) listener(isSent);
  }

  settleAll(isSent: boolean): void {
    for (const response of this.#listeners.keys()) this.settle(response, isSent);
  }

  /** Also for a client that has closed only its own side, since a write to it still succeeds. */
  noteClientLeft(): void {
    this.#hasClientLeft = true;
    this.settleAll(false);
  }
}
