/** What commits and queues need to know about a client's producers, except transactional ones. */
import type { WalrusError } from '../../base/errors.ts';

interface RecordSender {
  /** Sends what is buffered, and resolves once that is stored or has failed; null if nothing is. */
  settle(): Promise<unknown> | null;
  /** The failure of a buffered record that no call has thrown yet. */
  unreported(): WalrusError | null;
}

export class SentRecords {
  readonly #senders = new Set<RecordSender>();
  /**
   * The last failure of a buffered record that the program was told of. Each report is a new
   * object. `deliver` does not count, because its caller knows which record has failed.
   */
  lastReport: { readonly error: WalrusError } | null = null;
  /** The same, from the moment of the failure, whether the program was told or not. */
  lastFailure: { readonly error: WalrusError } | null = null;

  /** @returns the function that removes it. */
  add(sender: RecordSender): () => void {
    this.#senders.add(sender);
    return () => this.#senders.delete(sender);
  }

  fail(error: WalrusError): void {
    this.lastFailure = { error };
  }

  report(error: WalrusError): void {
    this.lastReport = { error };
  }

  /** Whether an exception is the failure of a buffered record, which any call may have sent. */
  isLastReport(error: unknown): boolean {
    return this.lastReport !== null && this.lastReport.error === error;
  }

  get unreported(): WalrusError | null {
    return [...this.#senders].map((each) => each.unreported()).find(Boolean) ?? null;
  }

  /** As in `RecordSender`, for all of them. */
  settle(): Promise<unknown> | null {
    const settling = [...this.#senders].flatMap((each) => each.settle() ?? []);
    return settling.length === 0 ? null : Promise.all(settling);
  }
}
