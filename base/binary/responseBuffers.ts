/**
 * The large buffers that one response is made of. They are reused once it is sent, or once its
 * receiver has used it.
 */
import { assert } from '../assert.ts';
import type { BufferPool, BufferSource } from './bufferPool.ts';

export class ResponseBuffers implements BufferSource {
  readonly #pool: BufferPool;
  #taken: Uint8Array[] = [];

  constructor(pool: BufferPool) {
    this.#pool = pool;
  }

  /** A buffer of at least this size, which is part of the response. */
  take(sizeBytes: number): Uint8Array {
    const buffer = this.#pool.take(sizeBytes);
    this.#taken.push(buffer);
    return buffer;
  }

  give(buffer: Uint8Array): void {
    assert(this.#taken.pop() === buffer, 'Only the latest buffer of a response is given back');
    this.#pool.give(buffer);
  }

  /** Takes over the buffers of a part of the response. */
  include(part: ResponseBuffers): void {
    this.#taken = this.#taken.concat(part.#taken.splice(0));
  }

  /** Nothing reads the response any more, or what was taken for it is not used. */
  release(): void {
    for (const buffer of this.#taken.splice(0)) this.#pool.give(buffer);
  }
}
