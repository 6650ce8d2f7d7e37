/**
 * Pending proposals. They are first queued, then in the log at an index, then settled. Each settles
 * exactly once: with the result when its own entry is applied, or with TIMED_OUT when the outcome
 * is unknown.
 */
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import { logIndex } from '../../../base/units.ts';
import type { LogIndex, Term } from '../../../base/units.ts';
import type { ServerId } from '../types.ts';
import { commandTooLarge, overloaded } from './failures.ts';
import type { RaftDriverSettings } from './options.ts';

/** The caller of a proposal. */
export interface Waiter {
  resolve(applied: { readonly index: LogIndex; readonly result: unknown }): void;
  reject(error: WalrusError): void;
}

interface Queued {
  readonly command: Uint8Array;
  readonly waiter: Waiter;
  /** A decision of the leader, such as a seal, as opposed to a request of a client. */
  readonly isUrgent: boolean;
  readonly awaitedBy: ServerId | undefined;
}

interface Appended {
  readonly term: Term;
  readonly waiter: Waiter;
}

export class PendingProposals {
  #queue: Queued[] = [];
  #queuedBytes = 0;
  /** By index; indices ascend in the order of insertion. */
  readonly #appended = new Map<LogIndex, Appended>();

  get queuedCount(): number {
    return this.#queue.length;
  }

  /** Returns why a command must be rejected, or null. Urgent ones have as much capacity again. */
  checkLimits(
    command: Uint8Array,
    isUrgent: boolean,
    limits: RaftDriverSettings,
  ): WalrusError | null {
    const { commandBytesMax } = limits;
    if (command.length > commandBytesMax) return commandTooLarge(command.length, commandBytesMax);
    const factor = isUrgent ? 2 : 1;
    const count = this.#queue.length + this.#appended.size;
    const sizeBytes = this.#queuedBytes + command.length;
    const isFull =
      count >= factor * limits.proposalsMax || sizeBytes > factor * limits.proposalBytesMax;
    return isFull ? overloaded('propose: too many proposals are waiting') : null;
  }

  enqueue(queued: Queued): void {
    this.#queue.push(queued);
    this.#queuedBytes += queued.command.length;
  }

  /** Takes the next batch from the queue. It has at least one proposal if there is any. */
  takeBatch(bytesMax: number): Queued[] {
    if (this.#queuedBytes > bytesMax)
      this.#queue.sort((a, b) => Number(b.isUrgent) - Number(a.isUrgent));
    let count = 0;
    let sizeBytes = 0;
    for (const { command } of this.#queue) {
      if (count > 0 && sizeBytes + command.length > bytesMax) break;
      sizeBytes += command.length;
      count += 1;
    }
    this.#queuedBytes -= sizeBytes;
    return this.#queue.splice(0, count);
  }

  /** Records the place of a proposal in the log. */
  appended(index: LogIndex, term: Term, waiter: Waiter): void {
    this.#appended.get(index)?.waiter.reject(unknownOutcome());
    this.#appended.set(index, { term, waiter });
  }

  /** Records the place of a batch in the log. */
  batchAppended(firstIndex: LogIndex, term: Term, batch: readonly Queued[]): void {
    for (let i = 0; i < batch.length; i += 1) {
      const { waiter } = assertDefined(batch[i], 'A batch has no holes');
      this.appended(logIndex(firstIndex + i), term, waiter);
    }
  }

  /** Settles the proposal at an index that was applied, if there is one of that term. */
  applied(index: LogIndex, term: Term, result: unknown): void {
    const pending = this.#appended.get(index);
    if (pending === undefined) return;
    this.#appended.delete(index);
    if (pending.term === term) pending.waiter.resolve({ index, result });
    else pending.waiter.reject(unknownOutcome());
  }

  /**
   * Settles everything. Proposals in the log have an unknown outcome; those in the queue never took
   * effect.
   */
  failAll(queuedError: () => WalrusError): void {
    const queue = this.#queue;
    const appended = [...this.#appended.values()];
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#appended.clear();
    for (const { waiter } of appended) waiter.reject(unknownOutcome());
    for (const { waiter } of queue) waiter.reject(queuedError());
  }
}

/** The servers that need to apply a batch at once; undefined if all do. */
export function awaitersOf(batch: readonly Queued[]): ReadonlySet<ServerId> | undefined {
  const ids = batch.map(({ awaitedBy }) => awaitedBy);
  return ids.every((id) => id !== undefined) ? new Set(ids) : undefined;
}

/** The error for a proposal in the log of a leader that no longer leads. */
export function unknownOutcome(): WalrusError {
  return new WalrusError(
    'TIMED_OUT',
    'It is unknown whether the change took effect, because the leader has changed: check before you repeat it',
  );
}
