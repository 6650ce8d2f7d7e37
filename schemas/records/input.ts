/** Reads the primitives that Avro and Protobuf share. */
import { FieldError } from './values.ts';

const VARINT_BITS_MAX = 70n;
const FLOAT_DIGITS_MAX = 9;
const TOO_SHORT = 'the payload ends too early for this schema';
/** A new view for each number would take longer than the rest of its field. */
const NUMBER_VIEW = new DataView(new ArrayBuffer(8));

export class Input {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  get position(): number {
    return this.#at;
  }

  range(start: number, end: number): Uint8Array {
    return this.#bytes.subarray(start, end);
  }

  rest(): Uint8Array {
    return this.take(this.#bytes.length - this.#at);
  }

  take(count: number | bigint): Uint8Array {
    const end = this.#at + Number(count);
    if (!(end >= this.#at && end <= this.#bytes.length)) throw new FieldError(TOO_SHORT);
    return this.#bytes.subarray(this.#at, (this.#at = end));
  }

  /** Returns the next four or eight bytes. They are valid until the next call. */
  view(count: 4 | 8): DataView {
    for (let at = 0; at < count; at += 1) NUMBER_VIEW.setUint8(at, this.#byte());
    return NUMBER_VIEW;
  }

  /** With no more digits than 32 bits have: 0.1, and not 0.10000000149. */
  float(): number {
    const value = this.view(4).getFloat32(0, true);
    for (let digits = 1; digits <= FLOAT_DIGITS_MAX; digits += 1) {
      const short = Number(value.toPrecision(digits));
      if (Object.is(Math.fround(short), value)) return short;
    }
    return value;
  }

  varint(): bigint {
    const first = this.#byte();
    if (first < 0x80) return BigInt(first);
    let value = BigInt(first & 0x7f);
    for (let shift = 7n; shift < VARINT_BITS_MAX; shift += 7n) {
      const byte = this.#byte();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new FieldError('a number is too long');
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw new FieldError(TOO_SHORT);
    this.#at += 1;
    return byte;
  }

  zigzag(): bigint {
    const value = this.varint();
    return (value >> 1n) ^ -(value & 1n);
  }

  /** As `zigzag`, for a length or an index, which mostly has one byte. */
  smallZigzag(): number {
    const byte = this.#bytes[this.#at] ?? 0x80;
    if (byte >= 0x80) return Number(this.zigzag());
    this.#at += 1;
    return (byte >> 1) ^ -(byte & 1);
  }
}

/** A number for JSON, or its text if JSON would change it. */
export function exact(value: bigint | number): number | string {
  const fits =
    typeof value === 'bigint' ? Number.isSafeInteger(Number(value)) : Number.isFinite(value);
  return fits ? Number(value) : String(value);
}
