/**
 * Lets changes that wait together share one metadata command, in the order of their arrival.
 *
 * Only a few commands are in flight. However busy the clients are, a node adds no more than those
 * to the log in one round, so seals and leases do not queue behind them.
 */
import { assert } from '../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { MAX_COMMAND_PAYLOAD_BYTES } from '../state/limits.ts';

/** How many items may wait. More get OVERLOADED. */
export const WAITING_COUNT_MAX = 100_000;

export interface ProposalBatcherOptions<Item, Result> {
  /** Names the items in an error: "offset commits". */
  readonly what: string;
  readonly inFlightCountMax: number;
  /** The most that the `count`s of a command's items may add up to. */
  readonly countMax: number;
  /** What an item takes of a command. `sizeBytes` is an upper bound. */
  readonly measure: (item: Item) => { readonly count: number; readonly sizeBytes: number };
  /** Delays each proposal, so that more items can join it. Without it, they go out at once. */
  readonly defer?: (flush: () => void) => void;
  /** Returns one result for each item. A WalrusError fails them all. */
  readonly propose: (items: readonly Item[]) => Promise<readonly Result[]>;
}

interface Waiting<Item, Result> {
  /** null: the item was withdrawn, and its caller knows. */
  readonly read: () => Item | null;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: WalrusError) => void;
}

interface Batch<Item, Result> {
  readonly items: Item[];
  readonly callers: Waiting<Item, Result>[];
}

export class ProposalBatcher<Item, Result> {
  readonly #options: ProposalBatcherOptions<Item, Result>;
  readonly #waiting: Waiting<Item, Result>[] = [];
  #inFlightCount = 0;
  #isFlushDue = false;

  constructor(options: ProposalBatcherOptions<Item, Result>) {
    this.#options = options;
  }

  /**
   * @throws {WalrusError} OVERLOADED; the failure of the proposal, after which the outcome may be
   *   unknown.
   */
  submit(item: Item): Promise<Result> {
    return new Promise((resolve, reject) => this.#enqueue({ read: () => item, resolve, reject }));
  }

  /**
   * As `submit`, for an item that changes while it waits.
   * @param latest - Called just before a proposal. If it returns null, so does this method.
   */
  submitLatest(latest: () => Item | null): Promise<Result | null> {
    return new Promise((resolve, reject) => {
      const read = (): Item | null => {
        const item = latest();
        if (item === null) resolve(null);
        return item;
      };
      this.#enqueue({ read, resolve, reject });
    });
  }

  #enqueue(waiting: Waiting<Item, Result>): void {
    if (this.#waiting.length >= WAITING_COUNT_MAX) {
      const message = `${WAITING_COUNT_MAX} ${this.#options.what} are already queued`;
      throw new WalrusError('OVERLOADED', message);
    }
    this.#waiting.push(waiting);
    this.#scheduleFlush();
  }

  #scheduleFlush(): void {
    if (this.#isFlushDue || this.#waiting.length === 0) return;
    this.#isFlushDue = true;
    const { defer } = this.#options;
    if (defer === undefined) this.#flush();
    else defer(() => this.#flush());
  }

  #flush(): void {
    while (this.#inFlightCount < this.#options.inFlightCountMax && this.#waiting.length > 0) {
      const batch = this.#take();
      if (batch.items.length > 0) void this.#propose(batch);
    }
    this.#isFlushDue = false;
  }

  /**
   * The oldest items that fit into a command. One that is too large goes alone, and fails alone.
   */
  #take(): Batch<Item, Result> {
    const { measure, countMax } = this.#options;
    const batch: Batch<Item, Result> = { items: [], callers: [] };
    let totalCount = 0;
    let totalBytes = 0;
    let takenCount = 0;
    for (const waiting of this.#waiting) {
      const item = waiting.read();
      if (item !== null) {
        const { count, sizeBytes } = measure(item);
        totalCount += count;
        totalBytes += sizeBytes;
        const fits = totalCount <= countMax && totalBytes <= MAX_COMMAND_PAYLOAD_BYTES;
        if (!fits && batch.items.length > 0) break;
        batch.items.push(item);
        batch.callers.push(waiting);
      }
      takenCount += 1;
    }
    this.#waiting.splice(0, takenCount);
    return batch;
  }

  async #propose({ items, callers }: Batch<Item, Result>): Promise<void> {
    this.#inFlightCount += 1;
    try {
      const results = await this.#options.propose(items);
      assert(results.length === items.length, 'Each item has a result');
      for (const [at, result] of results.entries()) callers[at]?.resolve(result);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      for (const { reject } of callers) reject(error);
    }
    this.#inFlightCount -= 1;
    this.#scheduleFlush();
  }
}
