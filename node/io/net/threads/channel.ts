/**
 * Ordered records between the event loop and one I/O thread, in a ring of shared memory for each
 * direction. Waking a thread costs as much as a hundred records, so a sender does that at most once
 * until the receiver has looked, and not at all for records that can wait.
 *
 * | at | size | field   | notes                                        |
 * |----|------|---------|----------------------------------------------|
 * | 0  | 48   | header  | six f64: kind, id, payload's length, a, b, c |
 * | 48 |      | payload | padded to a multiple of eight bytes          |
 *
 * Records that find the ring full wait in the sender's heap. The streams' credit bounds them.
 */
import v8 from 'node:v8';
import { concatBytes } from '../../../../base/binary/bytes.ts';
import { copyBytes, copyOf } from '../../../../base/binary/copy.ts';
import { MIB } from '../../../../base/units.ts';

export const RING_BYTES = 2 * MIB;
const HEADER_BYTES = 48;
const FIELD = { KIND: 0, ID: 1, LENGTH: 2, A: 3, B: 4, C: 5 } as const;
/** The Int32 cells behind a ring, each in a cache line of its own. */
const CELL = { WRITTEN: 0, READ: 16, IS_SIGNALLED: 32, WANTS_SPACE: 48 } as const;
const CELLS_BYTES = 256;
/** The channel's own kinds: the ring continues at its start; a piece of the next record's value. */
const WRAP = -1;
const VALUE = -2;
const NO_BYTES = new Uint8Array(0);

export interface Message<Kind extends number = number> {
  readonly kind: Kind;
  readonly id: number;
  readonly a?: number;
  readonly b?: number;
  readonly c?: number;
}

export interface Received<Kind extends number> extends Required<Message<Kind>> {
  /** Valid during the call only. */
  readonly bytes: Uint8Array;
  readonly value: unknown;
}

export interface ChannelOptions {
  readonly outgoing: SharedArrayBuffer;
  readonly incoming: SharedArrayBuffer;
  /** Makes the other thread call `receive` soon. */
  wake(): void;
}

interface Ring {
  readonly bytes: Uint8Array;
  readonly fields: Float64Array;
  readonly cells: Int32Array;
  /** Where this thread writes or reads next. */
  at: number;
}

/** Makes the memory of one direction. */
export function newRing(sizeBytes = RING_BYTES): SharedArrayBuffer {
  return new SharedArrayBuffer(sizeBytes + CELLS_BYTES);
}

function openRing(memory: SharedArrayBuffer): Ring {
  const sizeBytes = memory.byteLength - CELLS_BYTES;
  return {
    bytes: new Uint8Array(memory, 0, sizeBytes),
    fields: new Float64Array(memory, 0, sizeBytes / 8),
    cells: new Int32Array(memory, sizeBytes),
    at: 0,
  };
}

export class Channel<Sent extends number, Taken extends number> {
  readonly #out: Ring;
  readonly #in: Ring;
  readonly #options: ChannelOptions;
  readonly #payloadBytesMax: number;
  #overflow: { readonly message: Message; readonly bytes: Uint8Array }[] = [];
  /** Where the last record begins, while more bytes may be added to it. */
  #openAt: number | null = null;
  #valuePieces: Uint8Array[] = [];

  constructor(options: ChannelOptions) {
    this.#options = options;
    this.#out = openRing(options.outgoing);
    this.#in = openRing(options.incoming);
    this.#payloadBytesMax = this.#out.bytes.length / 8;
  }

  send(message: Message<Sent>): void {
    this.#add(message, NO_BYTES);
  }

  /** Copies the bytes. They may arrive in pieces, or joined with others of this kind and id. */
  sendBytes(message: Message<Sent>, bytes: Uint8Array): void {
    this.#addPieces(message, bytes);
  }

  /** @param value - Anything that `structuredClone` can copy. */
  sendValue(message: Message<Sent>, value: unknown): void {
    this.#addPieces({ kind: VALUE, id: 0 }, v8.serialize(value));
    this.#add(message, NO_BYTES);
  }

  /** Lets the other thread see what was sent. Unless it is urgent, that thread is not woken. */
  publish(isUrgent: boolean): void {
    const { cells } = this.#out;
    const isFull = this.#overflow.length > 0 && !this.#retry();
    const { at } = this.#out;
    this.#openAt = null;
    Atomics.store(cells, CELL.WRITTEN, at);
    if (!(isUrgent || isFull) || Atomics.load(cells, CELL.READ) === at) return;
    if (Atomics.exchange(cells, CELL.IS_SIGNALLED, 1) === 0) this.#options.wake();
  }

  /** Passes on the records that were published before this call. */
  receive(take: (received: Received<Taken>) => void): void {
    const ring = this.#in;
    Atomics.store(ring.cells, CELL.IS_SIGNALLED, 0);
    const end = Atomics.load(ring.cells, CELL.WRITTEN);
    while (ring.at !== end) this.#takeNext(take);
    Atomics.store(ring.cells, CELL.READ, end);
    if (Atomics.exchange(ring.cells, CELL.WANTS_SPACE, 0) === 1) this.#options.wake();
    if (this.#overflow.length > 0) this.publish(true);
  }

  #takeNext(take: (received: Received<Taken>) => void): void {
    const ring = this.#in;
    const { fields, at } = ring;
    const header = at / 8;
    const kind = fields[header + FIELD.KIND] as number;
    if (kind === WRAP) {
      ring.at = 0;
      return;
    }
    const start = at + HEADER_BYTES;
    const length = fields[header + FIELD.LENGTH] as number;
    const bytes = length === 0 ? NO_BYTES : ring.bytes.subarray(start, start + length);
    ring.at = start + padded(length);
    if (kind === VALUE) {
      this.#valuePieces.push(copyOf(bytes));
      return;
    }
    const hasValue = this.#valuePieces.length > 0;
    take({
      kind: kind as Taken,
      id: fields[header + FIELD.ID] as number,
      a: fields[header + FIELD.A] as number,
      b: fields[header + FIELD.B] as number,
      c: fields[header + FIELD.C] as number,
      bytes,
      value: hasValue ? v8.deserialize(concatBytes(this.#valuePieces.splice(0))) : undefined,
    });
  }

  #addPieces(message: Message, bytes: Uint8Array): void {
    const max = this.#payloadBytesMax;
    for (let at = 0; at < bytes.length; at += max) {
      const piece = bytes.length <= max ? bytes : bytes.subarray(at, at + max);
      if (!this.#extend(message, piece)) this.#add(message, piece);
    }
  }

  #add(message: Message, bytes: Uint8Array): void {
    if (this.#overflow.length === 0 && this.#put(message, bytes)) return;
    this.#openAt = null;
    this.#overflow.push({ message, bytes: copyOf(bytes) });
  }

  /** @returns whether all records have found space. */
  #retry(): boolean {
    // This comes first, or the receiver could free its space in between and wake nobody.
    Atomics.store(this.#out.cells, CELL.WANTS_SPACE, 1);
    const count = this.#overflow.findIndex(({ message, bytes }) => !this.#put(message, bytes));
    this.#overflow = count < 0 ? [] : this.#overflow.slice(count);
    return count < 0;
  }

  /** TLS delivers 16 KiB at a time, and the receiver pays for each record. */
  #extend({ kind, id }: Message, bytes: Uint8Array): boolean {
    const ring = this.#out;
    if (this.#openAt === null) return false;
    const header = this.#openAt / 8;
    if (ring.fields[header + FIELD.KIND] !== kind || ring.fields[header + FIELD.ID] !== id)
      return false;
    const start = this.#openAt + HEADER_BYTES;
    const length = ring.fields[header + FIELD.LENGTH] as number;
    const end = start + padded(length + bytes.length);
    if (length + bytes.length > this.#payloadBytesMax || !this.#isFreeUpTo(end)) return false;
    copyBytes(ring.bytes, bytes, start + length);
    ring.fields[header + FIELD.LENGTH] = length + bytes.length;
    ring.at = end;
    return true;
  }

  #put({ kind, id, a = 0, b = 0, c = 0 }: Message, bytes: Uint8Array): boolean {
    const ring = this.#out;
    const { fields } = ring;
    const sizeBytes = HEADER_BYTES + padded(bytes.length);
    if (!this.#isFreeUpTo(ring.at + sizeBytes)) {
      const read = Atomics.load(ring.cells, CELL.READ);
      if (read > ring.at || sizeBytes >= read) return false;
      fields[ring.at / 8 + FIELD.KIND] = WRAP;
      ring.at = 0;
    }
    const header = ring.at / 8;
    fields[header + FIELD.KIND] = kind;
    fields[header + FIELD.ID] = id;
    fields[header + FIELD.LENGTH] = bytes.length;
    fields[header + FIELD.A] = a;
    fields[header + FIELD.B] = b;
    fields[header + FIELD.C] = c;
    if (bytes.length > 0) copyBytes(ring.bytes, bytes, ring.at + HEADER_BYTES);
    this.#openAt = bytes.length > 0 ? ring.at : null;
    ring.at += sizeBytes;
    return true;
  }

  /** The writer stops short of the reader, and leaves space for a WRAP before the ring's end. */
  #isFreeUpTo(end: number): boolean {
    const { cells, bytes, at } = this.#out;
    const read = Atomics.load(cells, CELL.READ);
    return end < (read > at ? read : bytes.length);
  }
}

function padded(length: number): number {
  return (length + 7) & ~7;
}
