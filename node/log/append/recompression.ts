/**
 * Gives batches their topic's `compression.type` off the event loop. While a partition has batches
 * here, its later ones wait behind them, whatever their codec. Their requests' memory budget bounds
 * how many wait.
 */
import { copyOf } from '../../../base/binary/copy.ts';
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import { recompress } from '../../../protocol/compression/recompress.ts';
import { compressionOf } from '../../../protocol/recordBatch.ts';
import type { Compression } from '../../../protocol/recordBatch.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { topicNotFound } from '../router.ts';
import type { PartitionName } from '../router.ts';
import { codecOf, storedFormOf } from './topicPolicy.ts';

type Context = ServerContext<'metadata'>;

/** The batches to store, or why none of them is. */
type Conformed = readonly Uint8Array[] | WalrusError;

export class Recompression {
  readonly #context: Context;
  /** By partition: resolves once its latest batches have been passed on. */
  readonly #tails = new Map<string, Promise<void>>();
  #stopError: WalrusError | null = null;

  constructor(context: Context) {
    this.#context = context;
  }

  get isIdle(): boolean {
    return this.#tails.size === 0;
  }

  /**
   * Calls `next` in the order of a partition's calls: at once, if there is nothing to do.
   * @param batches - Validated, and valid during this call only.
   */
  conform(
    name: PartitionName,
    batches: readonly Uint8Array[],
    next: (conformed: Conformed) => void,
  ): void {
    const codec = codecOf(this.#context, name.topic);
    const ahead = this.isIdle ? undefined : this.#tails.get(keyOf(name));
    if (ahead === undefined && batches.every((batch) => hasCodec(batch, codec))) {
      next(batches);
      return;
    }
    const topicId = this.#topicIdOf(name);
    const work = batches.map((batch) => this.#convert(name.topic, copyOf(batch), codec));
    const tail = Promise.all([Promise.all(work), ahead])
      .then(([results]) => {
        if (this.#tails.get(keyOf(name)) === tail) this.#tails.delete(keyOf(name));
        const error = this.#stopError ?? results.find((each) => each instanceof WalrusError);
        if (this.#topicIdOf(name) !== topicId) next(topicNotFound(name.topic));
        else next(error ?? (results as Uint8Array[]));
      })
      .catch((bug: unknown) => this.#context.onBug(bug));
    this.#tails.set(keyOf(name), tail);
  }

  /** Batches that are still here fail with this error. */
  stop(error: WalrusError): void {
    this.#stopError = error;
  }

  async #convert(
    topic: string,
    batch: Uint8Array,
    codec: Compression | null,
  ): Promise<Uint8Array | WalrusError> {
    if (codec === null || hasCodec(batch, codec)) return batch;
    const { recompressor, clock } = this.#context;
    const converted = await (recompressor?.recompress(batch, codec) ??
      sleep(clock, 1).then(() => recompress(batch, codec)));
    return storedFormOf(this.#context, topic, { batch, converted });
  }

  #topicIdOf({ topic }: PartitionName): number | undefined {
    return this.#context.metadata.state.topics.get(topic)?.topicId;
  }
}

function hasCodec(batch: Uint8Array, codec: Compression | null): boolean {
  return codec === null || compressionOf(batch) === codec;
}

function keyOf({ topic, partition }: PartitionName): string {
  return `${topic}/${partition}`;
}
