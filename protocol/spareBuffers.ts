/**
 * The buffers of batches that are stored, for the batches to come. V8 answers many new large
 * buffers with full garbage collections. All partitions of a producer share its spares.
 */
import { assert } from '../base/assert.ts';

export class SpareBuffers {
  readonly #countMax: number;
  readonly #buffers: ArrayBuffer[] = [];

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** A buffer of exactly this size. Its content is arbitrary. */
  take(sizeBytes: number): Uint8Array<ArrayBuffer> {
    const spare = this.#buffers.at(-1)?.byteLength === sizeBytes ? this.#buffers.pop() : undefined;
    return spare === undefined ? new Uint8Array(sizeBytes) : new Uint8Array(spare);
  }

  /** Nothing may use the buffer any more. */
  give(buffer: ArrayBuffer): void {
    assert(!this.#buffers.includes(buffer), 'The bytes of a batch come back once');
    if (this.#buffers.length < this.#countMax) this.#buffers.push(buffer);
  }
}
