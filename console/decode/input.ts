/** Reads the primitives that Avro and Protobuf share. */

const VARINT_BITS_MAX = 70n;

export class Input {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  take(count: number | bigint): Uint8Array {
    const end = this.#at + Number(count);
    if (!(end >= this.#at && end <= this.#bytes.length))
      throw new Error('The payload ends too early for this schema');
    return this.#bytes.subarray(this.#at, (this.#at = end));
  }

  view(count: number): DataView {
    const { buffer, byteOffset } = this.take(count);
    return new DataView(buffer, byteOffset, count);
  }

  varint(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < VARINT_BITS_MAX; shift += 7n) {
      const byte = this.take(1)[0] ?? 0;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new Error('A number is too long');
  }

  zigzag(): bigint {
    const value = this.varint();
    return (value >> 1n) ^ -(value & 1n);
  }
}

/** A number for JSON, or its text if JSON would change it. */
export function exact(value: bigint | number): number | string {
  const fits =
    typeof value === 'bigint' ? Number.isSafeInteger(Number(value)) : Number.isFinite(value);
  return fits ? Number(value) : String(value);
}
