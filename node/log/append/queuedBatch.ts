/** A batch from its arrival at a node until its producer gets the result. */
import { SharedBytes, type BufferPool } from '../../../base/binary/bufferPool.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { toldAtEnd } from '../../../base/scheduling/lastingFailure.ts';
import type { OrderedAppend, StoredBatch } from '../../../protocol/peer/forwarding.ts';
import { producerIdOf } from '../../../protocol/recordBatch.ts';

/** Called once. After TIMED_OUT the batch may be stored; after any other error it is not. */
export type AppendDone = (error: WalrusError | null, stored: StoredBatch | null) => void;

export interface Append {
  /** One validated batch. It is copied. */
  readonly batch: Uint8Array;
  readonly acks: OrderedAppend['acks'];
  readonly timeoutMs: number;
  /** How much of the timeout it may wait for a leader; by default, all of it. */
  readonly leaderWaitMs?: number | undefined;
  /** It comes from a Kafka client. */
  readonly isKafka?: boolean;
  readonly done: AppendDone;
}

interface Arrival {
  readonly pool: BufferPool;
  readonly nowMs: number;
  readonly onStored: () => void;
}

export class QueuedBatch {
  /** The one copy that the queue, the replicator and the sockets use. */
  shared: SharedBytes;
  readonly acks: OrderedAppend['acks'];
  readonly producerId: number;
  readonly arrivedMs: number;
  readonly isKafka: boolean;
  deadlineMs: number;
  /** An attempt without a verdict may have stored it. */
  isInDoubt = false;
  /** A metadata barrier has begun and ended since it arrived. */
  isFresh = false;
  /** When its last attempt began; -1 before the first. */
  sentMs = -1;
  readonly timeoutMs: number;
  readonly #leaderWaitMs: number;
  readonly #pool: BufferPool;
  readonly #done: AppendDone;
  readonly #onStored: () => void;

  constructor(
    { batch, acks, timeoutMs, leaderWaitMs = timeoutMs, isKafka, done }: Append,
    { pool, nowMs, onStored }: Arrival,
  ) {
    this.#pool = pool;
    this.shared = new SharedBytes(pool, batch);
    this.#done = done;
    this.#onStored = onStored;
    this.timeoutMs = timeoutMs;
    this.#leaderWaitMs = Math.min(leaderWaitMs, timeoutMs);
    this.acks = acks;
    this.producerId = producerIdOf(batch, 0);
    this.arrivedMs = nowMs;
    this.isKafka = isKafka === true;
    this.deadlineMs = nowMs + timeoutMs;
  }

  get bytes(): Uint8Array {
    return this.shared.bytes;
  }

  /** Its producer may have sent it again by then, so it waits no longer for a leader (O10). */
  get leaderDeadlineMs(): number {
    return this.deadlineMs - this.timeoutMs + this.#leaderWaitMs;
  }

  /** A leader changes a batch in place, and an earlier attempt's bytes may still be in a socket. */
  beginAttempt(nowMs: number): void {
    const { shared } = this;
    if (shared.hasOtherUsers) {
      this.shared = new SharedBytes(this.#pool, shared.bytes);
      shared.release();
    }
    this.sentMs = nowMs;
  }

  /** Whether the log recognises a duplicate of it. */
  get isIdempotent(): boolean {
    return this.producerId >= 0;
  }

  /**
   * Restarts the timeout from when a batch ahead was stored, if a retry is not safe. Kafka, too,
   * counts no time while a request waits for its turn.
   */
  noteProgress(atMs: number): void {
    if (!this.isIdempotent) this.deadlineMs = Math.max(this.deadlineMs, atMs + this.timeoutMs);
  }

  succeed(stored: StoredBatch): void {
    this.shared.release();
    this.#onStored();
    this.#done(null, stored);
  }

  fail(error: WalrusError): void {
    this.shared.release();
    this.#done(toldAtEnd(error, this.isInDoubt), null);
  }
}
