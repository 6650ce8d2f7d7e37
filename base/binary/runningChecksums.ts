/**
 * Spares the event loop the checksums of bytes that an I/O thread has put into the shared region
 * (sharedRegion.ts). The thread knows no protocol, so it notes a running CRC-32C behind each whole
 * block that it fills. A CRC is linear: that of the blocks between two notes follows from those
 * two, and the event loop reads only the bytes at both ends of a batch.
 *
 * Invariant: notes are used only until their buffer is reused, and only for bytes that nobody
 * changes after they have arrived.
 */
import { KIB } from '../units.ts';
import { combineCrc32c, crc32c } from './crc32c.ts';

const BLOCK_BYTES = KIB;
/** Fewer bytes are read faster than the notes are looked up and combined. */
const COMBINED_BYTES_MIN = 4 * KIB;

/** The part of a buffer that one `RunningChecksum` has covered, as offsets in the region. */
interface Covered {
  readonly notes: Int32Array;
  readonly start: number;
  readonly end: number;
}

/** By the handle of their buffer. */
const COVERED = new WeakMap<ArrayBufferLike, Covered>();

/** Makes the shared notes for a region. */
export function newChecksumNotes(regionBytes: number): Int32Array {
  const count = Math.ceil(regionBytes / BLOCK_BYTES);
  return new Int32Array(new SharedArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT));
}

/** A thread's checksum of the bytes that it fills, from one offset of the region on. */
export class RunningChecksum {
  readonly #region: Uint8Array;
  readonly #notes: Int32Array;
  #block: number;
  #crc = 0;

  constructor(region: Uint8Array, notes: Int32Array, start: number) {
    this.#region = region;
    this.#notes = notes;
    this.#block = Math.ceil(start / BLOCK_BYTES);
  }

  /** Takes in the whole blocks up to this offset of the region. */
  extendTo(end: number): void {
    for (let at = this.#block * BLOCK_BYTES; at + BLOCK_BYTES <= end; at += BLOCK_BYTES) {
      this.#crc = crc32c(this.#region.subarray(at, at + BLOCK_BYTES), this.#crc);
      this.#notes[this.#block] = this.#crc;
      this.#block += 1;
    }
  }
}

/** A thread has reported that one `RunningChecksum` covers these bytes. */
export function noteCovered({ buffer, byteOffset, length }: Uint8Array, notes: Int32Array): void {
  COVERED.set(buffer, { notes, start: byteOffset, end: byteOffset + length });
}

/** The buffer is about to get other content. */
export function forgetCovered({ buffer }: Uint8Array): void {
  COVERED.delete(buffer);
}

/**
 * Returns `crc32c(bytes)`, from a thread's notes as far as there are any.
 * @param changedBytes - So many at the start may have been changed since they arrived.
 */
export function crc32cOfReceived(bytes: Uint8Array, changedBytes: number): number {
  const covered = bytes.length < COMBINED_BYTES_MIN ? undefined : COVERED.get(bytes.buffer);
  if (covered === undefined) return crc32c(bytes);
  const { notes, start, end } = covered;
  const at = bytes.byteOffset;
  const first = Math.ceil(Math.max(at + changedBytes, start + BLOCK_BYTES) / BLOCK_BYTES);
  const last = Math.floor(Math.min(at + bytes.length, end) / BLOCK_BYTES);
  if (last <= first) return crc32c(bytes);
  const head = crc32c(bytes.subarray(0, first * BLOCK_BYTES - at));
  const before = head ^ (notes[first - 1] as number);
  const middle = combineCrc32c(before, notes[last - 1] as number, (last - first) * BLOCK_BYTES);
  return crc32c(bytes.subarray(last * BLOCK_BYTES - at), middle);
}
