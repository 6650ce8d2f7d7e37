/**
 * What the decoders of snappy and LZ4 share. Both formats consist of bytes to copy from the input,
 * and of repetitions of earlier output. Memory grows with the real output, never with a length that
 * the input states.
 */
import { WalrusError } from '../../base/errors.ts';

/** The first size of the output, as a multiple of the input. It doubles when it is full. */
const USUAL_RATIO = 4;
const FIRST_BYTES_MIN = 256;
/** From this length on, the engine's own copy is faster than a loop. */
const LONG_COPY_BYTES = 32;
/** `copyWords` moves this much at a time, so it may run over the end by less. */
export const STEP_BYTES = 16;
export const WORD_BYTES = 4;

export class Decompression {
  /** The next byte of the input. */
  at = 0;
  /** The length of the output so far. */
  length = 0;
  /** No repetition may reach back beyond this place in the output. */
  floor = 0;
  readonly input: Uint8Array;
  readonly #maxBytes: number;
  #output: Uint8Array;

  constructor(input: Uint8Array, maxBytes: number, scratch?: Uint8Array) {
    this.input = input;
    this.#maxBytes = maxBytes;
    const firstBytes = Math.max(FIRST_BYTES_MIN, USUAL_RATIO * input.length);
    this.#output =
      scratch !== undefined && scratch.length >= firstBytes
        ? scratch.subarray(0, maxBytes)
        : new Uint8Array(Math.min(maxBytes, firstBytes));
  }

  /** The memory that the output has now, for a decoder's own loop. */
  get output(): Uint8Array {
    return this.#output;
  }

  /** The whole output. */
  finish(): Uint8Array {
    return this.#output.subarray(0, this.length);
  }

  /** @throws {WalrusError} CORRUPT_BATCH, always. */
  fail(problem: string): never {
    throw new WalrusError('CORRUPT_BATCH', `${problem}, at byte ${this.at} of the compressed data`);
  }

  byte(): number {
    const byte = this.input[this.at];
    if (byte === undefined) this.fail('it is cut off');
    this.at += 1;
    return byte;
  }

  /** A little-endian number of up to four bytes. */
  number(size: number): number {
    let value = 0;
    for (let i = 0; i < size; i += 1) value |= this.byte() << (8 * i);
    return value >>> 0;
  }

  /** Copies the next bytes of the input. */
  take(count: number): void {
    const { input, at, length } = this;
    if (count > input.length - at) this.fail(`${count} bytes are announced and fewer are left`);
    const output = this.#reserve(count);
    if (count >= LONG_COPY_BYTES) output.set(input.subarray(at, at + count), length);
    else for (let i = 0; i < count; i += 1) output[length + i] = input[at + i] as number;
    this.at = at + count;
    this.length = length + count;
  }

  /**
   * Repeats the output from `distance` bytes ago. The repeated part may include what this writes.
   */
  repeat(distance: number, count: number): void {
    const { length } = this;
    const from = length - distance;
    if (distance === 0 || from < this.floor) this.fail('a copy begins outside of the data');
    const output = this.#reserve(count);
    if (count >= LONG_COPY_BYTES && distance >= count)
      output.copyWithin(length, from, from + count);
    else for (let i = 0; i < count; i += 1) output[length + i] = output[from + i] as number;
    this.length = length + count;
  }

  /** Makes room for more output. */
  #reserve(count: number): Uint8Array {
    const output = this.#output;
    const needed = this.length + count;
    if (needed <= output.length) return output;
    if (needed > this.#maxBytes) throw tooLarge(this.#maxBytes);
    const grown = new Uint8Array(Math.min(this.#maxBytes, Math.max(2 * output.length, needed)));
    grown.set(output.subarray(0, this.length));
    this.#output = grown;
    return grown;
  }
}

/** Copies `STEP_BYTES`. Within one buffer, the target begins at least a word behind the source. */
export function copyWords(source: DataView, from: number, target: DataView, to: number): void {
  target.setInt32(to, source.getInt32(from, true), true);
  target.setInt32(to + 4, source.getInt32(from + 4, true), true);
  target.setInt32(to + 8, source.getInt32(from + 8, true), true);
  target.setInt32(to + 12, source.getInt32(from + 12, true), true);
}

export function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

/** The error for data that would be larger than it may be. */
export function tooLarge(maxBytes: number): WalrusError {
  const message = `they take more than ${maxBytes} bytes`;
  return new WalrusError('TOO_LARGE', message, { details: { maxBytes } });
}
