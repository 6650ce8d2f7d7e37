/**
 * Has a thread read the records of compressed batches, which costs as much as all the rest of a
 * write (docs/adr/0724). The thread only vouches for sound records. The event loop checks each
 * batch without a verdict itself, so a thread that is busy, starting or gone changes no result.
 */
import { copyOf } from '../../../base/binary/copy.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { KIB, MIB } from '../../../base/units.ts';
import type { RecordFacts } from '../../../protocol/producedBatch.ts';
import { batchSizeOf, compressionOf, validateBatch } from '../../../protocol/recordBatch.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { HeldBatches, type Route } from './heldBatches.ts';

type Context = ServerContext<'metadata'>;

/** The event loop reads a smaller batch in the time that it takes to hand one over. */
const BATCH_BYTES_MIN = 2 * KIB;
/**
 * The thread gives up on records that take more than this, or this multiple of their batch. So it
 * needs little memory, and the most that a batch can cost it is known in advance.
 */
const RECORDS_BYTES_MAX = 4 * MIB;
const INFLATION_MAX = 32;
/** The sum of those limits for the waiting batches. Usual ones take the thread about 30 ms. */
const PENDING_BYTES_MAX = 32 * MIB;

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
    const isForThread = this.#isForThread(batches);
    if (!isForThread && !this.held.has(request)) {
      next({ batches });
      return;
    }
    const copy = copyOf(batches);
    const work = isForThread ? this.#ask(copy) : Promise.resolve({ batches: copy });
    this.held.hold<Inspected>(request, { work, isCostly: ({ facts }) => !facts }, next);
  }

  #isForThread(batches: Uint8Array): boolean {
    const { length } = batches;
    if (this.#context.inspector === undefined || length < BATCH_BYTES_MIN) return false;
    if (compressionOf(batches) === 'none' || batchSizeOf(batches, 0) !== length) return false;
    const hasCapacity = this.#pendingBytes + this.#limitOf(batches) <= PENDING_BYTES_MAX;
    return hasCapacity && validateBatch(batches, 0, length) === null;
  }

  #limitOf({ length }: Uint8Array): number {
    const { maxBatchBytes = Infinity } = this.#context.limits;
    return Math.min(INFLATION_MAX * length, RECORDS_BYTES_MAX, maxBatchBytes);
  }

  async #ask(batch: Uint8Array): Promise<Inspected> {
    const maxBytes = this.#limitOf(batch);
    this.#pendingBytes += maxBytes;
    const facts = (await this.#context.inspector?.inspect({ batch, maxBytes })) ?? null;
    this.#pendingBytes -= maxBytes;
    return { batches: batch, facts };
  }
}
