/**
 * Bytes without Buffer: comparison, text, and bounds-checked readers and writers (little-endian).
 */
import { copyBytes } from './copy.ts';
import { AssertionError, assert } from '../assert.ts';
import { WalrusError } from '../errors.ts';
import { isCount } from '../units.ts';

declare class TextEncoder {
  encode(text: string): Uint8Array<ArrayBuffer>;
}
declare class TextDecoder {
  constructor(label?: string, options?: { fatal?: boolean; ignoreBOM?: boolean });
  decode(bytes: Uint8Array): string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const lossyDecoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function encodeUtf8(text: string): Uint8Array<ArrayBuffer> {
  return encoder.encode(text);
}

/** @throws {WalrusError} MALFORMED when the bytes are not UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    throw new WalrusError('MALFORMED', 'Cannot read text: the bytes are not valid UTF-8', {
      cause,
    });
  }
}

/** Text for people: invalid UTF-8 becomes U+FFFD. */
export function decodeUtf8Lossy(bytes: Uint8Array): string {
  return lossyDecoder.decode(bytes);
}

export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i += 1) if (a[i] !== b[i]) return false;
  return true;
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    copyBytes(joined, part, at);
    at += part.length;
  }
  return joined;
}

const HEX_DIGITS = encodeUtf8('0123456789abcdef');

/** By the number of bytes. Ids and digests have few lengths, and a start reads many of them. */
const digitsFor: Uint8Array[] = [];

/** Lower-case hex, two digits a byte, of `count` bytes from `start` on. */
export function toHex(bytes: Uint8Array, start = 0, count = bytes.length): string {
  // Decoded at once: a text that grows digit by digit takes several times the memory.
  const digits = (digitsFor[count] ??= new Uint8Array(2 * count));
  for (let i = 0; i < count; i += 1) {
    const byte = bytes[start + i] as number;
    digits[2 * i] = HEX_DIGITS[byte >>> 4] as number;
    digits[2 * i + 1] = HEX_DIGITS[byte & 15] as number;
  }
  return lossyDecoder.decode(digits);
}

/** @throws {WalrusError} MALFORMED unless `text` is an even number of hex digits. */
export function fromHex(text: string): Uint8Array<ArrayBuffer> {
  if (text.length % 2 !== 0 || !/^[0-9a-f]*$/i.test(text)) {
    throw new WalrusError(
      'MALFORMED',
      'Cannot read hex: it must be an even number of digits 0-9a-f',
    );
  }
  const bytes = new Uint8Array(text.length / 2);
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = hexByteAt(text, i);
  return bytes;
}

/** One byte of a text that is known to be hex. */
export function hexByteAt(text: string, index: number): number {
  return 16 * digitOf(text.charCodeAt(2 * index)) + digitOf(text.charCodeAt(2 * index + 1));
}

/** The value of a character that is known to be a hex digit: 0-9, A-F or a-f. */
function digitOf(code: number): number {
  return (code & 15) + 9 * (code >>> 6);
}

/** Makes its message only when it fails: this runs for every field. */
function assertRange(value: number, max: number, rule: string): void {
  if (!isCount(value) || value > max) throw new AssertionError(`${rule}, is ${value}`);
}

function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

function readU16(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
}

function readU32(bytes: Uint8Array, at: number): number {
  return (readU16(bytes, at) | (readU16(bytes, at + 2) << 16)) >>> 0;
}

/** Names and ids, which a loop copies faster than the encoder allocates. */
const SHORT_ASCII = /^[ -~]{0,100}$/;

/**
 * Writes fields one after the other into a buffer that grows. It has no DataView, and nor has the
 * reader: making one costs more than a small message, and moves a small buffer out of the heap.
 */
export class ByteWriter {
  #bytes: Uint8Array<ArrayBuffer>;
  #length = 0;

  constructor(capacity = 256) {
    this.#bytes = new Uint8Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  #reserve(count: number): number {
    const at = this.#length;
    this.#length = at + count;
    if (this.#length > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(2 * this.#bytes.length, this.#length));
      grown.set(this.#bytes.subarray(0, at));
      this.#bytes = grown;
    }
    return at;
  }

  u8(value: number): this {
    assertRange(value, 0xff, 'A u8 must be in 0..255');
    const at = this.#reserve(1); // may replace #bytes
    this.#bytes[at] = value;
    return this;
  }

  u16(value: number): this {
    assertRange(value, 0xffff, 'A u16 must be in 0..65535');
    const at = this.#reserve(2); // may replace #bytes
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    return this;
  }

  u32(value: number): this {
    assertRange(value, 0xffffffff, 'A u32 must be in 0..2^32-1');
    const at = this.#reserve(4); // may replace #bytes
    writeU32(this.#bytes, at, value);
    return this;
  }

  /** A count, offset or index in 0..2^53-1, as eight bytes. */
  u64(value: number): this {
    assertRange(value, Number.MAX_SAFE_INTEGER, 'A u64 must be in 0..2^53-1');
    const at = this.#reserve(8);
    writeU32(this.#bytes, at, value >>> 0);
    writeU32(this.#bytes, at + 4, Math.floor(value / 2 ** 32));
    return this;
  }

  bool(value: boolean): this {
    return this.u8(value ? 1 : 0);
  }

  /** Bytes without a length. */
  raw(bytes: Uint8Array): this {
    const at = this.#reserve(bytes.length);
    copyBytes(this.#bytes, bytes, at);
    return this;
  }

  /** Bytes after their u32 length. */
  bytes(bytes: Uint8Array): this {
    return this.u32(bytes.length).raw(bytes);
  }

  /** UTF-8 text after its u32 length in bytes. */
  text(text: string): this {
    if (!SHORT_ASCII.test(text)) return this.bytes(encodeUtf8(text));
    const at = this.u32(text.length).#reserve(text.length);
    for (let i = 0; i < text.length; i += 1) this.#bytes[at + i] = text.charCodeAt(i);
    return this;
  }

  /** A list after its u32 count. */
  list<T>(items: readonly T[], writeItem: (writer: ByteWriter, item: T) => void): this {
    this.u32(items.length);
    for (const item of items) writeItem(this, item);
    return this;
  }

  /** A value that may be absent, after a bool. */
  optional<T>(value: T | undefined, writeValue: (writer: ByteWriter, value: T) => void): this {
    this.bool(value !== undefined);
    if (value !== undefined) writeValue(this, value);
    return this;
  }

  /** Overwrites a u32 that was written before, for lengths that are only known later. */
  patchU32(at: number, value: number): void {
    assert(at + 4 <= this.#length, 'patchU32() must stay within what was written');
    writeU32(this.#bytes, at, value);
  }

  /** The bytes so far, copied. */
  finish(): Uint8Array<ArrayBuffer> {
    return this.#bytes.slice(0, this.#length);
  }

  /** The bytes so far, as a view that the next write may invalidate. */
  view(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#length);
  }

  clear(): void {
    this.#length = 0;
  }
}

/** Reads fields one after the other. Input that is too short or invalid throws MALFORMED. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #what: string;
  #at = 0;

  /** @param what - What is read, for messages: "Raft snapshot". */
  constructor(bytes: Uint8Array, what: string) {
    this.#bytes = bytes;
    this.#what = what;
  }

  get position(): number {
    return this.#at;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  #take(count: number): number {
    if (count > this.remaining) {
      this.fail(`it needs ${count} more bytes at ${this.#at} and has ${this.remaining}`);
    }
    const at = this.#at;
    this.#at = at + count;
    return at;
  }

  /** @throws {WalrusError} MALFORMED, always. */
  fail(problem: string): never {
    throw new WalrusError('MALFORMED', `Cannot read ${withArticle(this.#what)}: ${problem}`);
  }

  /** Passes over bytes that are known or not needed. */
  skip(count: number): void {
    this.#take(count);
  }

  /** Continues at the end of a part that says how long it is. */
  skipTo(end: number): void {
    if (end < this.#at) this.fail(`it is longer than it says, and ends at ${this.#at}`);
    this.#take(end - this.#at);
  }

  u8(): number {
    return this.#bytes[this.#take(1)] as number;
  }

  u16(): number {
    return readU16(this.#bytes, this.#take(2));
  }

  u32(): number {
    return readU32(this.#bytes, this.#take(4));
  }

  u64(): number {
    const at = this.#take(8);
    const high = readU32(this.#bytes, at + 4);
    if (high >= 2 ** 21) this.fail(`a number at ${at} is over 2^53-1`);
    return high * 2 ** 32 + readU32(this.#bytes, at);
  }

  bool(): boolean {
    const value = this.u8();
    if (value > 1) this.fail(`a boolean at ${this.#at - 1} is ${value}, not 0 or 1`);
    return value === 1;
  }

  /** A view of the next `length` bytes; not a copy. */
  raw(length: number): Uint8Array {
    const at = this.#take(length);
    return this.#bytes.subarray(at, at + length);
  }

  /** A view of bytes after their u32 length. */
  bytes(): Uint8Array {
    return this.raw(this.u32());
  }

  text(): string {
    return decodeUtf8(this.bytes());
  }

  /** The next `count` bytes as lower-case hex. */
  hex(count: number): string {
    return toHex(this.#bytes, this.#take(count), count);
  }

  /**
   * A list after its u32 count; every item must take at least one byte, so the count is bounded by
   * the input.
   */
  list<T>(readItem: (reader: ByteReader) => T): T[] {
    const count = this.u32();
    if (count > this.remaining)
      this.fail(`a list of ${count} items does not fit into ${this.remaining} bytes`);
    const items: T[] = [];
    for (let i = 0; i < count; i += 1) items.push(readItem(this));
    return items;
  }

  optional<T>(readValue: (reader: ByteReader) => T): T | undefined {
    return this.bool() ? readValue(this) : undefined;
  }

  /** @throws {WalrusError} MALFORMED when bytes are left over. */
  end(): void {
    if (this.remaining > 0) this.fail(`${this.remaining} bytes are left over`);
  }
}

/** A noun with its article: "a frame", "an answer". */
export function withArticle(what: string): string {
  return /^[aeio]/i.test(what) ? `an ${what}` : `a ${what}`;
}
