/**
 * Keeps the batches of each partition in order while another thread works on some of them. Their
 * requests' memory budget bounds how many are held.
 */
import type { WalrusError } from '../../../base/errors.ts';
import { TURN_COST_MAX, TURN_MS } from '../../../base/scheduling/workTurns.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { topicNotFound } from '../router.ts';
import type { PartitionName } from '../router.ts';
import type { Append } from './queuedBatch.ts';
import { releasedError } from './stall.ts';

type Context = ServerContext<'metadata'>;

/** Where batches are to go, and from which kind of client they come. */
export type Route = PartitionName & Pick<Append, 'isKafka'>;

interface Work<Result> {
  readonly work: Promise<Result>;
  /**
   * Whether passing the result on may take long. Partitions then take turns, between the event
   * loop's other work, because the bound on reading sockets no longer covers it.
   */
  readonly isCostly?: (result: Result) => boolean;
}

export class HeldBatches {
  readonly #context: Context;
  /** By partition: resolves once its latest batches have been passed on. */
  readonly #tails = new Map<string, Promise<void>>();
  #stopError: WalrusError | null = null;
  #releaseCount = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  get isIdle(): boolean {
    return this.#tails.size === 0;
  }

  /** Whether a partition's next batches have to wait here, even if they need no work. */
  has(name: PartitionName): boolean {
    return !this.isIdle && this.#tails.has(keyOf(name));
  }

  /** Calls `next` with the work's result, in the order of a partition's calls. */
  hold<Result>(
    route: Route,
    { work, isCostly }: Work<Result>,
    next: (result: Result | WalrusError) => void,
  ): void {
    const { clock, turns } = this.#context;
    const key = keyOf(route);
    const topicId = this.#topicIdOf(route);
    const releaseCount = this.#releaseCount;
    const tail = Promise.all([work, this.#tails.get(key)])
      .then(async ([result]) => {
        const turn = isCostly?.(result) === true ? turns.wait(true) : null;
        if (turn !== null) await turn;
        if (this.#tails.get(key) === tail) this.#tails.delete(key);
        const isReleased = route.isKafka === true && this.#releaseCount !== releaseCount;
        const startMs = clock.monotonicMs();
        if (this.#topicIdOf(route) !== topicId) next(topicNotFound(route.topic));
        else next(this.#stopError ?? (isReleased ? releasedError(route) : result));
        turns.charge((TURN_COST_MAX * (clock.monotonicMs() - startMs)) / TURN_MS);
      })
      .catch((bug: unknown) => this.#context.onBug(bug));
    this.#tails.set(key, tail);
  }

  /** U4: the batches of Kafka clients that are here now will fail. */
  release(): void {
    this.#releaseCount += 1;
  }

  /** Batches that are still here fail with this error. */
  stop(error: WalrusError): void {
    this.#stopError = error;
  }

  #topicIdOf({ topic }: PartitionName): number | undefined {
    return this.#context.metadata.state.topics.get(topic)?.topicId;
  }
}

function keyOf({ topic, partition }: PartitionName): string {
  return `${topic}/${partition}`;
}
