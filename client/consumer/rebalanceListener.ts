/**
 * Calls a program's rebalance callbacks, one at a time and in order. Each partition that was passed
 * to `onAssigned` is later passed to either `onRevoked` or `onLost`. Heartbeats and rebalances
 * continue meanwhile.
 */
import type { Clock, Timer } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import { keyOf, nameOf } from './readPartition.ts';
import type { Cursor } from './cursor.ts';
import type { Reading } from './reading.ts';

/** How long a partition that another member awaits may be kept for callbacks. */
const REVOKE_MS_MAX = 30_000;

/** If a callback throws, the loop throws that error. None is called with an empty list. */
export interface RebalanceCallbacks<Subject> {
  /** Awaited before the first record of these partitions. It may `seek` and `pause`. */
  onAssigned?(partitions: readonly TopicPartition[], subscription: Subject): unknown;
  /** Awaited for up to 30 s after their last record, and on `close`. It may `commit`. */
  onRevoked?(partitions: readonly TopicPartition[], subscription: Subject): unknown;
  /** Others may own them already, so nothing can be committed. Default: `onRevoked`. */
  onLost?(partitions: readonly TopicPartition[], subscription: Subject): unknown;
}

type Event = keyof RebalanceCallbacks<unknown>;

export class RebalanceListener {
  readonly #clock: Clock;
  readonly #reading: Reading;
  readonly #callbacks: RebalanceCallbacks<unknown>;
  readonly #subject: unknown;
  readonly #owned = new Set<string>();
  #queue = Promise.resolve();
  /** Of the first callback that failed. */
  failure: Error | null = null;
  isInCallback = false;

  constructor(
    { clock, reading }: { readonly clock: Clock; readonly reading: Reading },
    callbacks: RebalanceCallbacks<unknown>,
    subject: unknown,
  ) {
    this.#clock = clock;
    this.#reading = reading;
    this.#callbacks = callbacks;
    this.#subject = subject;
  }

  get #isUsed(): boolean {
    return ['onAssigned', 'onRevoked', 'onLost'].some((event) => event in this.#callbacks);
  }

  /** Holds the partitions back until the callback has ended. */
  assigned(cursors: readonly Cursor[]): void {
    if (!this.#isUsed) return;
    const { ahead } = this.#reading;
    const names = cursors.map(({ read }) => nameOf(read));
    for (const name of names) {
      this.#owned.add(keyOf(name));
      ahead.pauses.hold(name, 1);
    }
    void this.#call('onAssigned', names).then(() => {
      for (const name of names) ahead.pauses.hold(name, -1);
      ahead.fetchNow();
    });
  }

  /** Resolves when all callbacks so far have ended, or have taken too long. */
  async revoked(cursors: readonly Cursor[]): Promise<void> {
    if (!this.#isUsed) return;
    let timer: Timer | undefined;
    const isLate = await Promise.race([
      this.#call('onRevoked', this.#disown(cursors)).then(() => false),
      new Promise<boolean>((resolve) => {
        timer = this.#clock.setTimer(REVOKE_MS_MAX, () => resolve(true));
      }),
    ]);
    timer?.cancel();
    if (!isLate) return;
    this.#fail(new WalrusError('TIMED_OUT', `A rebalance callback took over ${REVOKE_MS_MAX} ms`));
  }

  lost(cursors: readonly Cursor[]): void {
    void this.#call('onLost' in this.#callbacks ? 'onLost' : 'onRevoked', this.#disown(cursors));
  }

  #disown(cursors: readonly Cursor[]): TopicPartition[] {
    return cursors.flatMap(({ read }) => (this.#owned.delete(keyOf(read)) ? nameOf(read) : []));
  }

  #call(event: Event, names: readonly TopicPartition[]): Promise<void> {
    if (names.length === 0) return this.#queue;
    this.#queue = this.#queue.then(async () => {
      this.isInCallback = true;
      try {
        await this.#callbacks[event]?.([...names], this.#subject);
      } catch (error) {
        this.#fail((error ?? new Error(`${event} failed`)) as Error);
      }
      this.isInCallback = false;
    });
    return this.#queue;
  }

  #fail(error: Error): void {
    this.failure ??= error;
    this.#reading.fail(error);
  }
}
