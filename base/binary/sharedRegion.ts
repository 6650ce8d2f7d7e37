/**
 * One fixed region of memory that a node's threads share, cut into buffers (docs/adr/0724). Only
 * the event loop has this object. Other threads get offsets into the memory.
 *
 * A buffer that is reused too early sends another client's records, so these rules are asserted:
 * - A buffer is free, or has one owner, who gives it back once.
 * - Only an owned buffer is lent to a thread, and it is reused only after its last loan. Its owner
 *   may give it back before that: a peer's response can overtake the thread's report.
 *
 * An owner in doubt drops its buffer, as with any other (bufferPool.ts). Each buffer therefore has
 * a handle of its own to the memory, which all its views refer to. When the garbage collector has
 * freed that handle, no view is left, and the space is reused.
 */
import { assert } from '../assert.ts';
import { KIB } from '../units.ts';
import { forgetCovered, newChecksumNotes } from './runningChecksums.ts';

declare function structuredClone(memory: SharedArrayBuffer): SharedArrayBuffer;

/** No buffer is smaller, and smaller parts of one are copied instead of lent. */
export const SHARED_BYTES_MIN = KIB;

interface Extent {
  readonly start: number;
  readonly end: number;
}

interface Slot extends Extent {
  isOwned: boolean;
  loanCount: number;
  /** The buffer, while it has been given back and is still lent. */
  returned: Uint8Array | null;
}

export class SharedRegion {
  readonly memory: SharedArrayBuffer;
  /** What the threads know about the bytes that they have filled in (runningChecksums.ts). */
  readonly checksumNotes: Int32Array;
  /** By the handle of their buffer. */
  readonly #slots = new WeakMap<ArrayBufferLike, Slot>();
  /** Free buffers, by size. */
  readonly #spares = new Map<number, Uint8Array[]>();
  /** Space without a buffer, in order. No extent touches the next. */
  #extents: Extent[];
  /** The space of dropped buffers, until it is merged into those. */
  #reclaimed: Extent[] = [];
  /** Of the spares and the reclaimed space. */
  #looseBytes = 0;
  readonly #dropped = new FinalizationRegistry<Slot>((slot) => this.#reclaim(slot));

  /** Pages take memory only once they are used. */
  constructor(sizeBytes: number) {
    this.memory = new SharedArrayBuffer(sizeBytes);
    this.checksumNotes = newChecksumNotes(sizeBytes);
    this.#extents = [{ start: 0, end: sizeBytes }];
  }

  /**
   * Returns a buffer of exactly this size, with arbitrary content; null if there is no space.
   * @param sizeBytes - One of a few sizes, each a multiple of `SHARED_BYTES_MIN`.
   */
  take(sizeBytes: number): Uint8Array | null {
    const buffer = this.#spares.get(sizeBytes)?.pop();
    if (buffer === undefined) return this.#cut(sizeBytes) ?? this.#cutAfterMerging(sizeBytes);
    this.#looseBytes -= sizeBytes;
    const slot = this.#slotOf(buffer) as Slot;
    assert(!slot.isOwned && slot.loanCount === 0, 'A buffer is reused only when nobody uses it');
    slot.isOwned = true;
    return buffer;
  }

  /** Takes back a whole buffer. @returns false if it is not of this region. */
  give(buffer: Uint8Array): boolean {
    const slot = this.#slotOf(buffer);
    if (slot === undefined) return false;
    assert(slot.isOwned, 'A buffer is given back once');
    assert(buffer.length === slot.end - slot.start, 'A buffer is given back whole');
    slot.isOwned = false;
    if (slot.loanCount === 0) this.#spare(buffer);
    else slot.returned = buffer;
    return true;
  }

  /** Whether `lend` would take the bytes. */
  has(bytes: Uint8Array): boolean {
    return this.#slotOf(bytes) !== undefined;
  }

  /**
   * Lets another thread use a part of a buffer, which is at `bytes.byteOffset` of the memory. The
   * caller keeps `bytes` until it calls `endLoan`.
   * @returns false if they are too few, or not of this region.
   */
  lend(bytes: Uint8Array): boolean {
    const slot = this.#slotOf(bytes);
    if (slot === undefined) return false;
    assert(slot.isOwned, 'A buffer is not used after it was given back');
    assert(bytes.byteOffset >= slot.start, 'A loan begins within its buffer');
    assert(bytes.byteOffset + bytes.length <= slot.end, 'A loan ends within its buffer');
    slot.loanCount += 1;
    return true;
  }

  /** The thread has confirmed that it no longer uses the bytes, or has exited. */
  endLoan(bytes: Uint8Array): void {
    const slot = this.#slotOf(bytes);
    assert(slot !== undefined && slot.loanCount > 0, 'A loan ends once');
    slot.loanCount -= 1;
    if (slot.loanCount > 0 || slot.returned === null) return;
    this.#spare(slot.returned);
    slot.returned = null;
  }

  #spare(buffer: Uint8Array): void {
    forgetCovered(buffer);
    this.#spares.getOrInsertComputed(buffer.length, () => []).push(buffer);
    this.#looseBytes += buffer.length;
  }

  /** The length comes first: V8 moves a small array out of its heap when asked for the buffer. */
  #slotOf(bytes: Uint8Array): Slot | undefined {
    return bytes.length < SHARED_BYTES_MIN ? undefined : this.#slots.get(bytes.buffer);
  }

  #cut(sizeBytes: number): Uint8Array | null {
    assert(sizeBytes > 0 && sizeBytes % SHARED_BYTES_MIN === 0, 'A buffer has whole units');
    const index = this.#extents.findIndex(({ start, end }) => end - start >= sizeBytes);
    const extent = this.#extents[index];
    if (extent === undefined) return null;
    const { start } = extent;
    const end = start + sizeBytes;
    if (end === extent.end) this.#extents.splice(index, 1);
    else this.#extents[index] = { start: end, end: extent.end };
    const handle = structuredClone(this.memory);
    const slot = { start, end, isOwned: true, loanCount: 0, returned: null };
    this.#slots.set(handle, slot);
    this.#dropped.register(handle, slot, slot);
    return new Uint8Array(handle, start, sizeBytes);
  }

  /** The load has changed, so spares of other sizes give up their space. */
  #cutAfterMerging(sizeBytes: number): Uint8Array | null {
    const uncutBytes = this.#extents.reduce((sum, { start, end }) => sum + end - start, 0);
    if (this.#looseBytes === 0 || this.#looseBytes + uncutBytes < sizeBytes) return null;
    const spares = [...this.#spares.values()].flat().map((each) => this.#slotOf(each) as Slot);
    for (const slot of spares) this.#dropped.unregister(slot);
    this.#extents = merged([...this.#extents, ...this.#reclaimed, ...spares]);
    this.#spares.clear();
    this.#reclaimed = [];
    this.#looseBytes = 0;
    return this.#cut(sizeBytes);
  }

  #reclaim(slot: Slot): void {
    assert(slot.loanCount === 0, 'A lender keeps its bytes until the loan ends');
    this.#reclaimed.push(slot);
    this.#looseBytes += slot.end - slot.start;
  }
}

function merged(extents: Extent[]): Extent[] {
  const result: Extent[] = [];
  for (const { start, end } of extents.sort((a, b) => a.start - b.start)) {
    const last = result.at(-1);
    assert(last === undefined || last.end <= start, 'No space is free twice');
    if (last?.end === start) result[result.length - 1] = { start: last.start, end };
    else result.push({ start, end });
  }
  return result;
}
