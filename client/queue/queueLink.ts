/** Sends a worker's requests. Any node serves them, but the one with the locks is a hop closer. */
import { type WalrusError, isWalrusError } from '../../base/errors.ts';
import type { NodeId } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { Api } from '../../protocol/client/codec.ts';
import type { Connection } from '../net/connection.ts';
import type { SenderContext } from '../producer/partitionSender.ts';

/** Longer than a node retries during a failover. */
const RESPONSE_MS_MAX = 15_000;

export class QueueLink {
  readonly #context: SenderContext;
  #address: string | undefined;

  constructor(context: SenderContext) {
    this.#context = context;
  }

  prefer(nodeId: number): void {
    this.#address = this.#context.metadata.addressOf(nodeId as NodeId) ?? this.#address;
  }

  /**
   * Makes one attempt. After a failure, the next goes to another node. An acknowledgement, which
   * may be repeated, does not wait behind jobs that are arriving: their locks could expire.
   */
  async send<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
  ): Promise<Response | WalrusError> {
    const { pool } = this.#context;
    const connection = this.#connection();
    try {
      if (api.apiKey !== APIS.Acknowledge.apiKey)
        return await connection.request(api, request, RESPONSE_MS_MAX);
      const options = { timeoutMs: RESPONSE_MS_MAX, isRepeatable: true };
      return await pool.sideOf(connection).request(api, request, options);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#address = pool.isClosed ? undefined : pool.besides(connection.address)?.address;
      return error;
    }
  }

  /** Waits for no connection to the preferred node, which this client may be unable to reach. */
  #connection(): Connection {
    const { pool } = this.#context;
    const preferred =
      this.#address === undefined || pool.isResting(this.#address) ? null : pool.to(this.#address);
    return preferred?.isOpen === true ? preferred : pool.any();
  }
}
