/**
 * Gives batches their topic's `compression.type` off the event loop. While a partition has batches
 * here, its later ones wait behind them, whatever their codec.
 */
import { copyOf } from '../../../base/binary/copy.ts';
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import { recompress } from '../../../protocol/compression/recompress.ts';
import { compressionOf } from '../../../protocol/recordBatch.ts';
import type { Compression } from '../../../protocol/recordBatch.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { HeldBatches, type Route } from './heldBatches.ts';
import { codecOf, storedFormOf } from './topicPolicy.ts';

type Context = ServerContext<'metadata'>;

/** The batches to store, or why none of them is. */
type Conformed = readonly Uint8Array[] | WalrusError;

export class Recompression {
  readonly held: HeldBatches;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    this.held = new HeldBatches(context);
  }

  /**
   * Calls `next` in the order of a partition's calls: at once, if there is nothing to do.
   * @param batches - Validated, and valid during this call only.
   */
  conform(
    route: Route,
    batches: readonly Uint8Array[],
    next: (conformed: Conformed) => void,
  ): void {
    const codec = codecOf(this.#context, route.topic);
    if (!this.held.has(route) && batches.every((batch) => hasCodec(batch, codec))) {
      next(batches);
      return;
    }
    const work = batches.map((batch) => this.#convert(route.topic, copyOf(batch), codec));
    this.held.hold<Conformed>(route, { work: Promise.all(work).then(allOrFirstError) }, next);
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
}

function hasCodec(batch: Uint8Array, codec: Compression | null): boolean {
  return codec === null || compressionOf(batch) === codec;
}

function allOrFirstError(results: readonly (Uint8Array | WalrusError)[]): Conformed {
  return results.find((each) => each instanceof WalrusError) ?? (results as Uint8Array[]);
}
