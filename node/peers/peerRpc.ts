/**
 * Requests between nodes over the peer transport, which may lose, repeat, delay and reorder them.
 * Every request has a timeout, only its first answer counts, and a repeated request is served
 * again, because all requests are idempotent. This file also distributes incoming messages by their
 * kind.
 *
 * Callers give the timeouts of a healthy cluster, and this file adds the grace for starved nodes.
 */
import { copyBytes } from '../../base/binary/copy.ts';
import { assert } from '../../base/assert.ts';
import { NEW_BUFFERS } from '../../base/binary/bufferPool.ts';
import type { BufferPool, BufferSource } from '../../base/binary/bufferPool.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError, messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { OpenRequests } from '../../base/net/openRequests.ts';
import type { PeerIdentity, PeerTransport } from '../../base/system/network.ts';
import type { Random } from '../../base/system/random.ts';
import { ResponseBuffers } from '../../base/binary/responseBuffers.ts';
import { type AnyApi, type Api, inVersion } from '../../protocol/client/codec.ts';
import { splitBundle } from '../../protocol/peer/bundle.ts';
import { MESSAGE_KIND, messageKindOf } from '../../protocol/peer/envelope.ts';
import { REPORT_HEALTH } from '../../protocol/peer/health.ts';
import { FENCE_SEGMENT, PRODUCER_SNAPSHOT } from '../../protocol/peer/replicas.ts';
import { CLOSE_SEGMENT, HEARTBEAT, PROPOSE_OWN } from '../../protocol/peer/requests.ts';
import {
  decodeRpcRequest,
  decodeRpcRequestHeader,
  decodeRpcResponse,
  encodeRpcFailure,
  encodeRpcRequest,
  encodeRpcResponse,
  rpcCorrelationIdOf,
} from '../../protocol/peer/rpc.ts';
import type { RpcRequestHeader } from '../../protocol/peer/rpc.ts';
import { REQUEST_GRACE } from '../../protocol/peer/starvation.ts';
import type { Bundler } from './bundler.ts';
import type { GraceScope } from './starvation.ts';
import type { CallOptions, Handler, PeerRpc } from './types.ts';

/** How many requests of this node may wait for their answers. */
export const OUTSTANDING_COUNT_MAX = 16_384;
/**
 * The requests that sessions and handovers wait for, and offset commits, whose response then shares
 * a write with Raft's commit index.
 */
const URGENT: ReadonlySet<number> = new Set(
  [HEARTBEAT, REQUEST_GRACE, REPORT_HEALTH, CLOSE_SEGMENT, PRODUCER_SNAPSHOT, PROPOSE_OWN].map(
    ({ apiKey }) => apiKey,
  ),
);
/**
 * A partition has no leader until these succeed, so they get the grace of any starved node. Other
 * requests get only this node's own: one that is well works around a starved peer.
 */
const INDISPENSABLE: ReadonlySet<number> = new Set(
  [HEARTBEAT, FENCE_SEGMENT].map(({ apiKey }) => apiKey),
);
const CORRELATION_COUNT = 2 ** 32;

interface Outstanding {
  readonly api: AnyApi;
  readonly timer: Timer;
  readonly buffers: BufferSource;
  resolve(response: unknown): void;
  reject(error: WalrusError): void;
}

interface Served {
  readonly api: AnyApi;
  readonly handler: Handler<unknown, unknown>;
}

export interface PeerRpcOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly transport: PeerTransport;
  /** For the messages that are not urgent. */
  readonly bundler: Bundler;
  readonly buffers: BufferPool;
  /** The address of this node, for requests to itself. */
  readonly self: PeerIdentity;
  /** The grace for a request to an address: of this node only, or of the most starved one. */
  graceMsOf(address: string, scope: GraceScope): number;
}

/** Handles messages that are neither requests nor answers. */
export interface OtherMessages {
  raft(from: PeerIdentity, message: Uint8Array): void;
  replication(from: PeerIdentity, message: Uint8Array): void;
  probe(from: PeerIdentity, message: Uint8Array): void;
}

export class TransportPeerRpc implements PeerRpc {
  readonly #options: PeerRpcOptions;
  readonly #outstanding = new OpenRequests<Outstanding>();
  readonly #served = new Map<number, Served>();
  #other: OtherMessages | null = null;
  /**
   * Starts at a random number, so that an answer to an earlier process at this address is not taken
   * for one to this process.
   */
  #nextCorrelationId: number;
  #isOpen = false;

  constructor(options: PeerRpcOptions) {
    this.#options = options;
    this.#nextCorrelationId = options.random.uint32();
    options.transport.onMessage((from, message) => this.#receive(from, message));
  }

  /** Sets the receiver of raft and replication messages. */
  onOtherMessages(other: OtherMessages): void {
    this.#other = other;
  }

  /** All handlers are registered. From now on, a request without one is unknown to this version. */
  open(): void {
    this.#isOpen = true;
  }

  handle<Request, Response>(
    api: Api<Request, Response>,
    handler: Handler<Request, Response>,
  ): void {
    assert(!this.#served.has(api.apiKey), `${api.name} has one handler`);
    this.#served.set(api.apiKey, { api, handler: handler as Handler<unknown, unknown> });
  }

  serves({ apiKey }: { readonly apiKey: number }): boolean {
    return this.#served.has(apiKey);
  }

  async call<Request, Response>(
    address: string,
    api: Api<Request, Response>,
    request: Request,
    options: number | CallOptions,
  ): Promise<Response> {
    const { timeoutMs, buffers } =
      typeof options === 'number' ? { timeoutMs: options, buffers: NEW_BUFFERS } : options;
    if (address === this.#options.self.address) return await this.#callSelf(api, request);
    if (this.#outstanding.size >= OUTSTANDING_COUNT_MAX && api.apiKey !== HEARTBEAT.apiKey) {
      const waiting = `${this.#outstanding.size} requests to other nodes are waiting`;
      throw new WalrusError('OVERLOADED', `Cannot send ${api.name} to ${address}: ${waiting}`);
    }
    const correlationId = this.#nextCorrelationId;
    this.#nextCorrelationId = (correlationId + 1) % CORRELATION_COUNT;
    const scope = INDISPENSABLE.has(api.apiKey) ? 'cluster' : 'own';
    const waitMs = timeoutMs + this.#options.graceMsOf(address, scope);
    const answer = new Promise<unknown>((resolve, reject) => {
      const timer = this.#options.clock.setTimer(waitMs, () => {
        this.#outstanding.take(correlationId);
        reject(this.#timedOut(address, api));
      });
      this.#outstanding.add(correlationId, { api, timer, buffers, resolve, reject });
    });
    const parts = encodeRpcRequest(api, correlationId, request);
    if (!this.#send(address, api, parts)) this.#dropped(correlationId, address);
    return (await answer) as Response;
  }

  /**
   * The request may have been sent before the connection was lost. So the outcome is unknown,
   * whatever the problem of the connection is.
   */
  #timedOut(address: string, { name }: AnyApi): WalrusError {
    const cause = this.#options.transport.problemOf?.(address) ?? undefined;
    const why =
      cause === undefined ? `${address} did not respond to ${name} in time` : cause.message;
    return new WalrusError('TIMED_OUT', `The outcome is unknown: ${why}`, { cause });
  }

  async #callSelf<Request, Response>(
    api: Api<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const served = this.#served.get(api.apiKey);
    assert(served !== undefined, `${api.name} is served by every node`);
    return (await served.handler(request, this.#options.self, NEW_BUFFERS)) as Response;
  }

  /** Urgent requests take no pooled buffers, so they have nothing to release. */
  #send(address: string, api: AnyApi, parts: readonly Uint8Array[], release?: () => void): boolean {
    const { transport, bundler } = this.#options;
    if (URGENT.has(api.apiKey)) return transport.sendUrgent(address, parts);
    return bundler.send(address, parts, release);
  }

  /** The queue to the peer is full: the request has not been sent. */
  #dropped(correlationId: number, address: string): void {
    const outstanding = this.#outstanding.take(correlationId);
    if (outstanding === undefined) return;
    outstanding.timer.cancel();
    outstanding.reject(
      new WalrusError('OVERLOADED', `Cannot send to ${address}: its queue is full`),
    );
  }

  #receive(from: PeerIdentity, message: Uint8Array): void {
    try {
      this.#dispatch(from, message);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const { code } = error;
      this.#options.logger.log('warn', 'cannot decode a peer message', {
        peerNodeId: from.nodeId,
        code,
        why: error.message,
      });
    }
  }

  #dispatch(from: PeerIdentity, message: Uint8Array): void {
    switch (messageKindOf(message)) {
      case MESSAGE_KIND.RAFT:
        this.#other?.raft(from, message);
        break;
      case MESSAGE_KIND.REPLICATION:
        this.#other?.replication(from, message);
        break;
      case MESSAGE_KIND.PROBE:
        this.#other?.probe(from, message);
        break;
      case MESSAGE_KIND.RPC_REQUEST:
        this.#serve(from, message);
        break;
      case MESSAGE_KIND.RPC_RESPONSE:
        this.#answered(message);
        break;
      case MESSAGE_KIND.BUNDLE:
        for (const each of splitBundle(message)) this.#receive(from, each);
        break;
      case MESSAGE_KIND.RECEIPT: // the transport handles these
        break;
    }
  }

  #answered(message: Uint8Array): void {
    const correlationId = rpcCorrelationIdOf(message);
    const outstanding = this.#outstanding.get(correlationId);
    if (outstanding === undefined) return; // a repeated answer, or one after the time-out
    // A copy, because the receiver uses the answer after this turn, when the buffer is reused.
    const copy = outstanding.buffers.take(message.length).subarray(0, message.length);
    copyBytes(copy, message);
    const response: unknown = decodeRpcResponse(outstanding.api, copy);
    this.#outstanding.take(correlationId);
    outstanding.timer.cancel();
    if (response instanceof WalrusError) outstanding.reject(response);
    else outstanding.resolve(response);
  }

  #serve(from: PeerIdentity, message: Uint8Array): void {
    const header = decodeRpcRequestHeader(message);
    const served = this.#served.get(header.apiKey);
    if (served === undefined) {
      const error = this.#whyNotServed(header.apiKey);
      this.#options.bundler.send(from.address, encodeRpcFailure(header.correlationId, error));
      return;
    }
    void this.#serveWith(served, header, { from, message });
  }

  /**
   * Nothing is served before the node has opened its disk. The sender has to try again, or to ask
   * another node.
   */
  #whyNotServed(apiKey: number): WalrusError {
    if (!this.#isOpen) {
      return new WalrusError(
        'METADATA_UNAVAILABLE',
        'This node is starting: use another one, or retry later',
      );
    }
    return new WalrusError('UNKNOWN_COMMAND', `This node does not serve requests ${apiKey}`);
  }

  /** Runs the handler up to its first await in this turn, while the message is valid. */
  async #serveWith(
    { api, handler }: Served,
    header: RpcRequestHeader,
    { from, message }: { from: PeerIdentity; message: Uint8Array },
  ): Promise<void> {
    const buffers = new ResponseBuffers(this.#options.buffers);
    const release = (): void => buffers.release();
    try {
      const request: unknown = decodeRpcRequest(api, header, message);
      const response: unknown = await handler(request, from, buffers);
      const spoken = header.apiVersion === api.maxVersion ? api : inVersion(api, header.apiVersion);
      const parts = encodeRpcResponse(spoken, header.correlationId, response);
      if (!this.#send(from.address, api, parts, release)) release();
    } catch (error) {
      release();
      if (!isWalrusError(error)) throw error;
      this.#options.logger.log('debug', 'a peer request failed', {
        api: api.name,
        peerNodeId: from.nodeId,
        why: messageOf(error),
      });
      this.#send(from.address, api, encodeRpcFailure(header.correlationId, error));
    }
  }
}
