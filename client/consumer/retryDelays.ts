/** Slows down a program that keeps returning to the same record. Other partitions continue. */
import { Backoff } from '../../base/scheduling/backoff.ts';
import type { Offset } from '../../base/units.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import type { ClientWorld } from '../world.ts';
import type { FetchAhead } from './fetchAhead.ts';
import { keyOf, nameOf } from './readPartition.ts';
import { throttle } from './throttle.ts';

/** Between the attempts at a record. */
export const RETRY_BACKOFF = new Backoff({ minMs: 100, maxMs: 10_000 });

interface Retry {
  readonly offset: Offset;
  /** How many delays it has had. */
  readonly count: number;
  endDelay: (() => void) | null;
}

export class RetryDelays {
  readonly #world: ClientWorld;
  readonly #ahead: FetchAhead;
  /** The last one of each partition. */
  readonly #retries = new Map<string, Retry>();
  #isStopped = false;

  constructor(world: ClientWorld, ahead: FetchAhead) {
    this.#world = world;
    this.#ahead = ahead;
  }

  /** Reading returns to an offset. The first time has no delay: it may follow a mere `break`. */
  note(name: TopicPartition, offset: Offset): void {
    const last = this.#retries.get(keyOf(name));
    last?.endDelay?.();
    const count = last?.offset === offset ? last.count + 1 : 0;
    const retry: Retry = { offset, count, endDelay: null };
    this.#retries.set(keyOf(name), retry);
    if (count === 0 || this.#isStopped) return;
    const { clock, random } = this.#world;
    const release = throttle(clock, this.#ahead, nameOf(name));
    const timer = clock.setTimer(RETRY_BACKOFF.jitteredMs(count - 1, random), () =>
      retry.endDelay?.(),
    );
    retry.endDelay = () => {
      retry.endDelay = null;
      timer.cancel();
      release();
    };
  }

  /** The program has moved on from the record. */
  forget(name: TopicPartition): void {
    this.#retries.get(keyOf(name))?.endDelay?.();
    this.#retries.delete(keyOf(name));
  }

  /** Leaves no timer behind. */
  stop(): void {
    this.#isStopped = true;
    for (const { endDelay } of this.#retries.values()) endDelay?.();
  }
}
