/**
 * Finds how far a reader must get to have every record that is committed now. The last stable
 * offset is too early if committed records follow an open transaction. The high watermark would
 * make the reader wait for any open transaction, even its program's own.
 *
 * So this examines the batches in between, as an uncommitted read returns them. That may lack the
 * markers, so a transaction's batch may be committed if any offset after it has no record.
 */
import { WalrusError } from '../base/errors.ts';
import type { Offset } from '../base/units.ts';
import type { FetchResult } from './client/fetch.ts';
import { isOfTransaction } from './marker.ts';
import { baseOffsetOf, isControl, nextOffsetOf, producerIdOf, walkBatches } from './recordBatch.ts';

export class UnstableScan {
  readonly #stableOffset: Offset;
  readonly #highWatermark: Offset;
  #fetchOffset: Offset;
  #hasFailed = false;
  /** The producer whose open transaction begins at the last stable offset. */
  #openProducerId: number | null = null;
  /** The offset after the last batch. */
  #nextOffset: Offset;
  /** The offset after the last batch that is not of that producer. */
  #candidateEnd: Offset;
  #end: Offset;

  constructor(stableOffset: Offset, highWatermark: Offset) {
    this.#stableOffset = stableOffset;
    this.#highWatermark = highWatermark;
    this.#fetchOffset = this.#nextOffset = this.#candidateEnd = this.#end = stableOffset;
  }

  /** Where to fetch next; null if there is no need. */
  get fetchOffset(): Offset | null {
    return this.#hasFailed || this.#fetchOffset >= this.#highWatermark ? null : this.#fetchOffset;
  }

  /** The offset after the last record that may be committed, as may all that was not examined. */
  get end(): Offset {
    if (this.#fetchOffset < this.#highWatermark) return this.#highWatermark;
    return this.#nextOffset < this.#highWatermark ? this.#candidateEnd : this.#end;
  }

  /** Takes the result of a fetch at `fetchOffset`. */
  add(result: FetchResult | undefined): void {
    if (
      result === undefined ||
      result instanceof WalrusError ||
      result.nextOffset <= this.#fetchOffset ||
      walkBatches(result.batches, (at) => this.#addBatch(result.batches, at)) !== null
    )
      this.#hasFailed = true;
    else this.#fetchOffset = result.nextOffset;
  }

  #addBatch(bytes: Uint8Array, at: number): void {
    const baseOffset = baseOffsetOf(bytes, at);
    if (baseOffset >= this.#highWatermark || isControl(bytes, at)) return;
    if (baseOffset > this.#nextOffset) this.#end = this.#candidateEnd;
    this.#nextOffset = nextOffsetOf(bytes, at);
    if (!isOfTransaction(bytes, at)) this.#end = this.#candidateEnd = this.#nextOffset;
    else if (baseOffset === this.#stableOffset) this.#openProducerId = producerIdOf(bytes, at);
    else if (producerIdOf(bytes, at) !== this.#openProducerId)
      this.#candidateEnd = this.#nextOffset;
  }
}
