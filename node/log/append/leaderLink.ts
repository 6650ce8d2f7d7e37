/** How batches reach the leader of one segment: in this process, or on another node. */
import { supports } from '../../../base/cluster/features.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { inVersion } from '../../../protocol/client/codec.ts';
import { ORDERED_APPEND } from '../../../protocol/peer/forwarding.ts';
import type { BatchVerdict, OrderedAppend } from '../../../protocol/peer/forwarding.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { QueuedBatch } from './queuedBatch.ts';
import type { OnVerdict } from './leaderAppend.ts';

/** How much longer than a batch's timeout the leader may take, so that it can name the problem. */
const RESPONSE_EXTRA_MS = 500;
/** How long the response to a probe is awaited. */
const PROBE_TIMEOUT_MS = 500;

/** The leader keeps pipelined batches in order, even without sequence numbers. */
export interface LeaderLink {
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

type LinkParts = Pick<NodeParts, 'rpc' | 'metadata'>;

export class RemoteLink implements LeaderLink {
  readonly graceMs = RESPONSE_EXTRA_MS;
  readonly #parts: LinkParts;
  readonly #address: string;
  #isProbing = false;

  constructor(parts: LinkParts, address: string) {
    this.#parts = parts;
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

  send({ shared }: QueuedBatch, requestOf: () => OrderedAppend, done: OnVerdict): void {
    const request = requestOf();
    const timeoutMs = request.timeoutMs + RESPONSE_EXTRA_MS;
    const response = this.#call(request, timeoutMs);
    shared.retain(); // without a response, a socket may still be sending it
    response.then(
      (verdict) => {
        shared.release();
        done(verdict);
      },
      (error: unknown) => {
        if (!isWalrusError(error)) throw error;
        // Only this error proves that the leader has not seen the request.
        if (error.code === 'OVERLOADED') done({ type: 'CutOff', error });
      },
    );
  }

  probe(request: OrderedAppend, done: OnVerdict): void {
    if (this.#isProbing) return;
    this.#isProbing = true;
    this.#call(request, PROBE_TIMEOUT_MS).then(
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

  #call(request: OrderedAppend, timeoutMs: number): Promise<BatchVerdict> {
    const { rpc, metadata } = this.#parts;
    const hasHold = supports(metadata.state, 'leaderWaits');
    const api = hasHold ? ORDERED_APPEND : inVersion(ORDERED_APPEND, 0);
    return rpc.call(this.#address, api, request, timeoutMs);
  }
}
