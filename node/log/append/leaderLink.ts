/** How batches reach the leader of one segment: in this process, or on another node. */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { ORDERED_APPEND } from '../../../protocol/peer/forwarding.ts';
import type { OrderedAppend, BatchVerdict } from '../../../protocol/peer/forwarding.ts';
import type { PeerRpc } from '../../peers/types.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { QueuedBatch } from './queuedBatch.ts';
import { verdictOf } from './leaderAppend.ts';
import type { OnVerdict } from './leaderAppend.ts';
import { assert } from '../../../base/assert.ts';

/** How much longer than a batch's timeout the leader may take, so that it can name the problem. */
const RESPONSE_EXTRA_MS = 500;
/** How long the response to a probe is awaited. */
const PROBE_TIMEOUT_MS = 500;

export interface LeaderLink {
  /** Whether the leader keeps pipelined batches in order, even without sequence numbers. */
  readonly keepsOrder: boolean;
  /** How long after a batch's deadline its verdict is awaited. */
  readonly graceMs: number;
  /** Whether the batch can be sent now. If so, `send` must follow at once. */
  admits(batch: QueuedBatch): boolean;
  /**
   * Sends a batch. There is no verdict if the request or its response is lost.
   * @param requestOf - Returns the request for this batch, during the call.
   */
  send(batch: QueuedBatch, requestOf: () => OrderedAppend, done: OnVerdict): void;
  /** Requests a verdict again, unless a probe is in flight. Absent if none can be lost. */
  probe?(request: OrderedAppend, done: OnVerdict): void;
  /** What the producer is told when its batch is given up without a verdict. */
  timeoutError(segment: SegmentRecord, batch: QueuedBatch): WalrusError;
}

export class RemoteLink implements LeaderLink {
  /** False once the leader turns out to run 0.2.0 or earlier, which only knows Produce. */
  keepsOrder = true;
  readonly graceMs = RESPONSE_EXTRA_MS;
  readonly #rpc: PeerRpc;
  readonly #address: string;
  #isProbing = false;

  constructor(rpc: PeerRpc, address: string) {
    this.#rpc = rpc;
    this.#address = address;
  }

  /** The leader holds what it cannot append yet. */
  admits(): boolean {
    return true;
  }

  timeoutError({ topic, partition, leader }: SegmentRecord): WalrusError {
    const why = `node ${leader.nodeId} did not respond as the leader of ${topic}/${partition}`;
    return new WalrusError('TIMED_OUT', `The outcome is unknown: ${why}`);
  }

  send(
    { shared, isIdempotent }: QueuedBatch,
    requestOf: () => OrderedAppend,
    done: OnVerdict,
  ): void {
    const request = requestOf();
    const { keepsOrder } = this;
    const timeoutMs = request.timeoutMs + RESPONSE_EXTRA_MS;
    const response = keepsOrder
      ? this.#rpc.call(this.#address, ORDERED_APPEND, request, timeoutMs)
      : this.#produce(request, timeoutMs);
    shared.retain(); // without a response, a socket may still be sending it
    response.then(
      (verdict) => {
        shared.release();
        if (verdict !== null) done(verdict);
      },
      (error: unknown) => {
        if (!isWalrusError(error)) throw error;
        if (keepsOrder) this.#failed(error, done);
        else done(isIdempotent ? { type: 'Failed', error } : verdictOf(error));
      },
    );
  }

  /** Only two errors prove that the leader has not seen a request. */
  #failed(error: WalrusError, done: OnVerdict): void {
    if (error.code === 'OVERLOADED') done({ type: 'CutOff', error });
    if (error.code !== 'UNKNOWN_COMMAND') return;
    this.keepsOrder = false;
    const message = `${this.#address} runs an earlier version`;
    done({ type: 'CutOff', error: new WalrusError('NOT_LEADER', message) });
  }

  async #produce(request: OrderedAppend, timeoutMs: number): Promise<BatchVerdict | null> {
    const { acks } = request;
    assert(acks !== 'mirror' && acks !== 'majority', 'Their levels exclude nodes of 0.2.0');
    const produce = { ...request, acks, batches: request.batch };
    const { batches } = await this.#rpc.call(this.#address, APIS.Produce, produce, timeoutMs);
    return batches[0] === undefined ? null : { type: 'Stored', ...batches[0], appendTimeMs: -1 };
  }

  probe(request: OrderedAppend, done: OnVerdict): void {
    if (this.#isProbing || !this.keepsOrder) return;
    this.#isProbing = true;
    this.#rpc.call(this.#address, ORDERED_APPEND, request, PROBE_TIMEOUT_MS).then(
      (verdict) => {
        this.#isProbing = false;
        done(verdict);
      },
      (error: unknown) => {
        this.#isProbing = false;
        if (!isWalrusError(error)) throw error;
      },
    );
  }
}
