/**
 * Runs the transactions of one transactional id, one at a time. A commit and an abort both start a
 * new epoch, so a delayed request never reaches the next transaction.
 */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { Claim, CommitTransactionRequest } from '../../protocol/client/transactions.ts';
import type { ProducerIdentity } from '../../protocol/producerPipeline.ts';
import type { Compression } from '../../protocol/recordBatch.ts';
import { abortable } from '../abort.ts';
import type { AbortOptions } from '../abort.ts';
import { leavesDoubt } from '../admin/adminRequests.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import type { TransactionInput } from './input.ts';
import { TransactionWrites } from './transaction.ts';
import type { OpenProducer, Transaction } from './transaction.ts';

/**
 * An id that was idle for this long is renewed first. The cluster keeps it for an hour at least.
 */
const IDLE_MS_MAX = 10 * 60_000;
/** The limit for one attempt, so that a silent node does not take the time of a failover. */
const ATTEMPT_MS = 5000;
/** How long to try to start an epoch, and the least time to try a commit. */
const RETRY_MS = 30_000;

export interface Run<Result> extends AbortOptions {
  readonly compression?: Compression;
  readonly work: (transaction: Transaction) => Result | Promise<Result>;
  readonly timeoutMs: number;
  readonly source: TransactionInput | null;
}

export class Transactor {
  readonly #context: SenderContext;
  readonly #transactionalId: string;
  readonly #open: OpenProducer;
  #producer: ProducerIdentity | null = null;
  /** Set while the next transaction can use the producer's epoch. */
  #unused: { readonly timeoutMs: number; readonly sinceMs: number } | null = null;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(context: SenderContext, transactionalId: string, open: OpenProducer) {
    this.#context = context;
    this.#transactionalId = transactionalId;
    this.#open = open;
  }

  run<Result>(run: Run<Result>): Promise<Result> {
    const start = (): Promise<Result> => this.#queue.then(() => this.#run(run));
    const span = { transactionalId: this.#transactionalId };
    const done = this.#context.world.tracer?.trace('transaction', span, start) ?? start();
    this.#queue = done.catch(() => undefined); // its caller gets the error
    return done;
  }

  async #run<Result>(run: Run<Result>): Promise<Result> {
    const { work, timeoutMs, source, compression = 'none' } = run;
    const claim = await this.#begin(timeoutMs).catch((error: unknown) => {
      source?.reading.rewind();
      return asAborted(error);
    });
    const writes = new TransactionWrites(claim, this.#open, compression);
    let hasReturned = false;
    try {
      const { transactionalId } = claim;
      const transaction: Transaction = { transactionalId, send: (...args) => writes.send(...args) };
      const coverLoop = source?.reading.beginTransaction();
      const result = await abortable(run, () => Promise.resolve(work(transaction)));
      hasReturned = true;
      await this.#finish(writes, run, coverLoop).catch(asAborted);
      writes.end();
      return result;
    } catch (error) {
      writes.end();
      this.#unused = null;
      // The callback may throw the error of another transaction.
      if (hasReturned && isInDoubt(error)) source?.reading.fail(error);
      else {
        source?.reading.rewind();
        // If this fails, the next transaction or the timeout aborts.
        await this.#init(timeoutMs).catch(unlessBug);
      }
      throw error;
    }
  }

  async #begin(timeoutMs: number): Promise<Claim> {
    const idleMs = this.#nowMs - (this.#unused?.sinceMs ?? -Infinity);
    const isReady = this.#unused?.timeoutMs === timeoutMs && idleMs < IDLE_MS_MAX;
    const producer = (isReady ? this.#producer : null) ?? (await this.#init(timeoutMs));
    return { transactionalId: this.#transactionalId, ...producer };
  }

  async #finish(
    writes: TransactionWrites,
    { timeoutMs, source, signal }: Omit<Run<unknown>, 'work'>,
    coverLoop: (() => void) | undefined,
  ): Promise<void> {
    coverLoop?.();
    await abortable({ signal }, () => writes.flush());
    const progress = (await source?.stage(writes.claim)) ?? [];
    if (writes.isEmpty && progress.length === 0) return;
    signal?.throwIfAborted();
    const request = { ...writes.claim, written: writes.written.list() };
    this.#ready(await this.#commit(request, timeoutMs), timeoutMs);
    for (const { cursor, readTo } of progress) {
      cursor.settled = Math.max(cursor.settled, readTo) as typeof readTo;
      cursor.mustCommitStart = false;
    }
  }

  async #commit(request: CommitTransactionRequest, withinMs: number): Promise<ProducerIdentity> {
    const doubts: WalrusError[] = [];
    const retry = (error: WalrusError): CommitTransactionRequest => {
      if (leavesDoubt(error)) doubts.push(error);
      return request;
    };
    try {
      return await this.#persist(Math.max(withinMs, RETRY_MS), (timeoutMs) =>
        this.#context.pool.call(APIS.CommitTransaction, request, { timeoutMs, retry }),
      );
    } catch (cause) {
      if (!isWalrusError(cause) || (doubts.length === 0 && !cause.retriable)) throw cause;
      const message = `The transaction is either committed or aborted, but the outcome is unknown: ${cause.message}`;
      throw new WalrusError('TIMED_OUT', message, { details: { outcome: 'unknown' }, cause });
    }
  }

  /** Starts an epoch, which aborts what is open. Only the first call fences other producers. */
  async #init(timeoutMs: number): Promise<ProducerIdentity> {
    const request = { transactionalId: this.#transactionalId, timeoutMs, producer: this.#producer };
    try {
      const producer = await this.#persist(RETRY_MS, (attemptMs) =>
        this.#context.pool.call(APIS.InitTransactions, request, { timeoutMs: attemptMs }),
      );
      return this.#ready(producer, timeoutMs);
    } catch (error) {
      const hasExpired = isWalrusError(error, 'TRANSACTIONAL_ID_NOT_FOUND');
      if (!hasExpired || request.producer === null) throw error;
      this.#producer = null;
      return await this.#init(timeoutMs);
    }
  }

  #ready(producer: ProducerIdentity, timeoutMs: number): ProducerIdentity {
    this.#unused = { timeoutMs, sinceMs: this.#nowMs };
    return (this.#producer = producer);
  }

  async #persist<Answer>(
    withinMs: number,
    attempt: (timeoutMs: number) => Promise<Answer>,
  ): Promise<Answer> {
    const untilMs = this.#nowMs + withinMs;
    for (;;) {
      const startMs = this.#nowMs;
      try {
        return await attempt(ATTEMPT_MS);
      } catch (error) {
        // The pool gives up early only if no retry can help.
        const isRetryUseless =
          this.#context.pool.isClosed || this.#nowMs - startMs < ATTEMPT_MS / 5;
        if (!isWalrusError(error) || !error.retriable || isRetryUseless || this.#nowMs >= untilMs) {
          throw error;
        }
      }
    }
  }

  get #nowMs(): number {
    return this.#context.world.clock.monotonicMs();
  }
}

function isInDoubt(error: unknown): error is WalrusError {
  return isWalrusError(error) && error.details['outcome'] === 'unknown';
}

function asAborted(cause: unknown): never {
  if (!isWalrusError(cause) || cause.details['outcome'] === 'unknown') throw cause;
  const details = { ...cause.details, outcome: 'aborted' };
  const message = `The transaction is aborted: ${cause.message}`;
  throw new WalrusError(cause.code, message, { details, cause });
}

function unlessBug(error: unknown): void {
  if (!isWalrusError(error)) throw error;
}
