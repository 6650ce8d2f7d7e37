/**
 * Keeps heartbeats, commits and acknowledgements from waiting behind large transfers on a slow
 * link. A second connection is opened only once that happens, since nodes limit their connections.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { Api } from '../../protocol/client/codec.ts';
import type { Connection } from './connection.ts';

/** How often a request without a response is checked for being behind a transfer. */
const CHECK_MS = 500;

export class SideConnection {
  readonly #clock: Clock;
  readonly #main: Connection;
  readonly #open: () => Connection;
  #side: Connection | null = null;

  /** @param open - Opens another connection to the address of `main`. */
  constructor(clock: Clock, main: Connection, open: () => Connection) {
    this.#clock = clock;
    this.#main = main;
    this.#open = open;
  }

  /**
   * Sends a small request, on the second connection if there is one.
   * @param isRepeatable - It may be sent on both, and then takes effect twice, in any order.
   */
  request<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
    { timeoutMs, isRepeatable }: { readonly timeoutMs: number; readonly isRepeatable: boolean },
  ): Promise<Response> {
    if (this.#side?.isOpen === true) return this.#side.request(api, request, timeoutMs);
    const first = this.#main.request(api, request, timeoutMs);
    return new Promise((resolve, reject) => {
      const check = (): void => {
        if (!this.#main.isTransferring) {
          timer = this.#clock.setTimer(CHECK_MS, check);
          return;
        }
        if (this.#side?.isClosed !== false) this.#side = this.#open();
        // If the node rejects the connection, the outcome is that of the first one.
        if (isRepeatable)
          this.#side.request(api, request, timeoutMs).then(resolve, () => undefined);
      };
      let timer = this.#clock.setTimer(CHECK_MS, check);
      void first.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  close(): void {
    this.#side?.close();
  }
}
