/**
 * The link to a segment that this process leads: a call of its leader, with no request, slot or
 * timer. Nothing is lost or reordered on the way, and a batch that the leader cannot take yet stays
 * in its queue (O1, O2).
 */
import { isWalrusError, type WalrusError } from '../../../base/errors.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { SegmentRecord } from '../../state/types.ts';
import {
  admissionOf,
  appendAsLeader,
  barrierError,
  timeoutError,
  verdictOf,
} from './leaderAppend.ts';
import type { OnVerdict } from './leaderAppend.ts';
import type { LeaderLink } from './leaderLink.ts';
import type { QueuedBatch } from './queuedBatch.ts';

type Context = ServerContext<
  'background' | 'markers' | 'metadata' | 'rpc' | 'segments' | 'session'
>;

/** What the link needs of its queue. */
export interface WaitingBatches {
  readonly waiting: readonly QueuedBatch[];
  advance(): void;
}

export class LocalLink implements LeaderLink {
  readonly graceMs = 0;
  readonly #context: Context;
  readonly #segment: SegmentRecord;
  readonly #queue: WaitingBatches;
  /** What `send` tells the next batch, instead of appending it. */
  #rejection: WalrusError | null = null;
  #isRefreshing = false;

  constructor(context: Context, segment: SegmentRecord, queue: WaitingBatches) {
    this.#context = context;
    this.#segment = segment;
    this.#queue = queue;
  }

  admits({ bytes, isFresh }: QueuedBatch): boolean {
    const admission =
      this.#rejection ?? admissionOf(this.#context, this.#segment.segmentId, bytes, isFresh);
    if (typeof admission !== 'string') this.#rejection = admission;
    else if (admission === 'Refresh' && !this.#isRefreshing) void this.#refresh();
    return admission !== 'Opening' && admission !== 'Refresh';
  }

  send(batch: QueuedBatch, _requestOf: unknown, done: OnVerdict): void {
    const rejection = this.#rejection;
    this.#rejection = null;
    if (rejection === null) appendAsLeader(this.#context, this.#segment, batch, done);
    else done(verdictOf(rejection));
  }

  timeoutError(segment: SegmentRecord, { timeoutMs }: QueuedBatch): WalrusError {
    return timeoutError(this.#context, segment, timeoutMs);
  }

  /** One barrier serves all the batches that wait when it begins. */
  async #refresh(): Promise<void> {
    const waiting = [...this.#queue.waiting];
    this.#isRefreshing = true;
    try {
      await this.#context.metadata.barrier();
      for (const batch of waiting) batch.isFresh = true;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#rejection = barrierError(error);
    }
    this.#isRefreshing = false;
    this.#queue.advance();
  }
}
