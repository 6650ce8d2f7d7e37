/**
 * Bounds the memory that TLS connections keep for their writes. Node.js encrypts a whole write into
 * one buffer, and frees that only with the connection. So 500 idle consumers that have each fetched
 * 2 MB once would hold a gigabyte.
 *
 * Large writes therefore leave in slices, one at a time. A slice takes a turn of the event loop, so
 * connections get large ones for as long as a shared allowance lasts.
 */
import type { Writable } from 'node:stream';
import { assertDefined } from '../../../base/assert.ts';
import { MIB } from '../../../base/units.ts';

/** Encrypted, it fits into the 16 KiB that a connection has in any case. */
export const SLICE_BYTES_MIN = 16_000;
/** What all slices together may have beyond that, and one connection's share of what is left. */
export const ALLOWANCE_BYTES = 32 * MIB;
const FREE_SHARE = 1 / 64;

interface Chunk {
  readonly chunk: Uint8Array | string;
  readonly encoding: BufferEncoding;
}

type Done = (error?: Error | null) => void;

export class WriteSlices {
  #freeBytes: number;

  /** @param shareCount - How many threads divide the allowance among them. */
  constructor(shareCount = 1) {
    this.#freeBytes = ALLOWANCE_BYTES / shareCount;
  }

  /** Works below the socket's queue, so its backpressure and `end` are not affected. */
  apply(socket: Writable): void {
    const write = socket._write.bind(socket);
    const writeAll = assertDefined(socket._writev?.bind(socket), 'A socket writes lists');
    let extraBytes = 0;
    const writeSliced = (chunks: readonly Chunk[], done: Done): void => {
      const parts = chunks.map(({ chunk, encoding }) =>
        typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk,
      );
      const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
      extraBytes = this.#grow(extraBytes, sizeBytes - SLICE_BYTES_MIN);
      const slices = slicesOf(parts, SLICE_BYTES_MIN + extraBytes);
      const writeNext: Done = (error) => {
        const next = slices.next();
        if (error || next.done === true) done(error);
        else writeAll(next.value, writeNext);
      };
      writeNext();
    };
    socket._writev = writeSliced;
    socket._write = (chunk: Chunk['chunk'], encoding, done) => {
      if (chunk.length <= SLICE_BYTES_MIN) write(chunk, encoding, done);
      else writeSliced([{ chunk, encoding }], done);
    };
    socket.once('close', () => (this.#freeBytes += extraBytes));
  }

  /** @returns what a connection has of the allowance from now on. */
  #grow(heldBytes: number, wantedBytes: number): number {
    const shareBytes = Math.floor(FREE_SHARE * this.#freeBytes);
    const bytes = Math.max(heldBytes, Math.min(wantedBytes, shareBytes));
    this.#freeBytes -= bytes - heldBytes;
    return bytes;
  }
}

function* slicesOf(parts: readonly Uint8Array[], sliceBytes: number): Generator<Chunk[], void> {
  let slice: Chunk[] = [];
  let leftBytes = sliceBytes;
  for (const part of parts) {
    for (let at = 0; at < part.length;) {
      const chunk = part.subarray(at, at + leftBytes);
      slice.push({ chunk, encoding: 'binary' });
      at += chunk.length;
      leftBytes -= chunk.length;
      if (leftBytes > 0) continue;
      yield slice;
      slice = [];
      leftBytes = sliceBytes;
    }
  }
  if (slice.length > 0) yield slice;
}
