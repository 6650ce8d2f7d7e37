/** Requests from this node to others, independent of the transport. */
import type { BufferSource } from '../../base/binary/bufferPool.ts';
import type { PeerIdentity } from '../../base/system/network.ts';
import type { Api } from '../../protocol/client/codec.ts';

export type Handler<Request, Response> = (
  request: Request,
  from: PeerIdentity,
  buffers: BufferSource,
) => Promise<Response> | Response;

/** How long a request may take, and where its answer is kept; by default in new memory. */
export interface CallOptions {
  readonly timeoutMs: number;
  readonly buffers: BufferSource;
}

/**
 * Sends requests to other nodes, and answers theirs. A node may also call itself; such a request
 * stays in the process.
 */
export interface PeerRpc {
  /** Whether this node has a handler for the request. */
  serves?(api: { readonly apiKey: number }): boolean;
  /**
   * Sends a request to a peer address and waits for the answer.
   * @param options - At least its timeout, in milliseconds.
   * @throws {WalrusError} The peer's error; TIMED_OUT if it did not answer (outcome unknown);
   *   OVERLOADED if too many requests are waiting.
   */
  call<Request, Response>(
    address: string,
    api: Api<Request, Response>,
    request: Request,
    options: number | CallOptions,
  ): Promise<Response>;
  /**
   * Sets the one handler of a request. Views in the request are valid until its first await. What
   * the handler takes from `buffers` is reused once the answer has left.
   */
  handle<Request, Response>(api: Api<Request, Response>, handler: Handler<Request, Response>): void;
}
