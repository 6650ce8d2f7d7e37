/**
 * Keeps the acceptance of jobs behind the records that the same client has sent. Nothing says which
 * job a record stems from, so a job is in doubt if any buffered record has failed since it started.
 */
import type { WalrusError } from '../../base/errors.ts';
import type { SentRecords } from '../producer/sentRecords.ts';
import type { Claim } from './job.ts';

/** Gets a job whose wait is over, with the failure that puts it in doubt, or null. */
type OnSettled = (claim: Claim, failure: WalrusError | null) => void;

export class AcceptBarrier {
  /** The jobs that wait. They stay locked, so the queue's limit of locks bounds them. */
  readonly claims = new Set<Claim>();
  readonly #sent: SentRecords;
  readonly #onSettled: OnSettled;

  constructor(sent: SentRecords, onSettled: OnSettled) {
    this.#sent = sent;
    this.#onSettled = onSettled;
  }

  /** Adds a job whose handler has returned. If no record is buffered, it settles at once. */
  add(claim: Claim): void {
    if (this.claims.add(claim).size === 1) void this.#drain();
  }

  /** Jobs that end during a wait share the next one, so that their records share batches. */
  async #drain(): Promise<void> {
    while (this.claims.size > 0) {
      const claims = [...this.claims];
      const settling = this.#sent.settle();
      if (settling !== null) await settling;
      const { lastFailure } = this.#sent;
      for (const claim of claims) {
        this.claims.delete(claim);
        const isSafe = lastFailure === null || lastFailure === claim.earlierFailure;
        this.#onSettled(claim, isSafe ? null : lastFailure.error);
      }
    }
  }
}
