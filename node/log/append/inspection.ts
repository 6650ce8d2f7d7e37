/**
 * Has a thread read the records of compressed batches, which costs as much as all the rest of a
 * write (docs/adr/0724). The thread only vouches for sound records. The event loop checks each
 * batch without a verdict itself, so a thread that is busy, starting or gone changes no result.
 */
import { copyOf } from '../../../base/binary/copy.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { KIB, MIB } from '../../../base/units.ts';
import type { RecordFacts } from '../../../protocol/producedBatch.ts';
import { batchSizeOf, compressionOf, validateBatchHeader } from '../../../protocol/recordBatch.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { HeldBatches, type Route } from './heldBatches.ts';

type Context = ServerContext<'metadata'>;

/** The event loop reads a smaller batch in the time that it takes to hand one over. */
const BATCH_BYTES_MIN = 2 * KIB;
/** The most compressed bytes that wait for the thread. They take it up to about 40 ms. */
export const PENDING_BYTES_MAX = 2 * MIB;
/** The thread gives up on larger records, so it needs little memory. */
const RECORDS_BYTES_MAX = 4 * MIB;

export interface Inspected {
  readonly batches: Uint8Array;
  /** Of the only batch, if the thread has found its records sound. */
  readonly facts?: RecordFacts | null;
}

export class Inspection {
  readonly held: HeldBatches;
  readonly #context: Context;
  #pendingBytes = 0;

  constructor(context: Context) {
    this.#context = context;
    this.held = new HeldBatches(context);
  }

  /**
   * Calls `next` in the order of a partition's calls: at once, if the thread has nothing to do.
   * @param request - Its batches are as a client has sent them, and valid during this call only.
   */
  inspect(
    request: Route & Pick<Inspected, 'batches'>,
    next: (inspected: Inspected | WalrusError) => void,
  ): void {
    const { batches } = request;
    if (this.#isForThread(batches)) this.held.hold(request, this.#ask(copyOf(batches)), next);
    else if (this.held.has(request))
      this.held.hold(request, Promise.resolve({ batches: copyOf(batches) }), next);
    else next({ batches });
  }

  #isForThread(batches: Uint8Array): boolean {
    const { length } = batches;
    if (this.#context.inspector === undefined || length < BATCH_BYTES_MIN) return false;
    if (compressionOf(batches) === 'none' || batchSizeOf(batches, 0) !== length) return false;
    const hasCapacity = this.#pendingBytes + length <= PENDING_BYTES_MAX;
    return hasCapacity && validateBatchHeader(batches, 0, length) === null;
  }

  async #ask(batch: Uint8Array): Promise<Inspected> {
    const { inspector, limits } = this.#context;
    const maxBytes = Math.min(RECORDS_BYTES_MAX, limits.maxBatchBytes ?? Infinity);
    this.#pendingBytes += batch.length;
    const facts = (await inspector?.inspect({ batch, maxBytes })) ?? null;
    this.#pendingBytes -= batch.length;
    return { batches: batch, facts };
  }
}
