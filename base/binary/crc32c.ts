/**
 * CRC-32C (Castagnoli), reflected, polynomial 0x1EDC6F41, as in RFC 3720 and Kafka's record
 * batches. Short input stays in JavaScript, eight bytes a step. The rest goes to Node's zlib, and
 * long input is shortened first (crcFolding.ts).
 */
import { FOLDED_BYTES_MIN, foldForCrc } from './crcFolding.ts';

/** Continues a checksum (`seed`, 0 at the start) over bytes. */
type Crc32c = (bytes: Uint8Array, seed: number) => number;

const POLYNOMIAL = 0x82f63b78;
const TABLES = makeTables();

function makeTables(): Int32Array {
  const tables = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte += 1) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    tables[byte] = crc;
  }
  for (let slice = 1; slice < 8; slice += 1) {
    for (let byte = 0; byte < 256; byte += 1) {
      const below = tables[(slice - 1) * 256 + byte] as number;
      tables[slice * 256 + byte] = (below >>> 8) ^ (tables[below & 0xff] as number);
    }
  }
  return tables;
}

/** An element at an index that is known to be in range (inlined by the compiler). */
function at(array: ArrayLike<number>, index: number): number {
  return array[index] as number;
}

/** The portable checksum, always the same as the native one (tested). */
export function portableCrc32c(
  bytes: Uint8Array,
  seed: number,
  start = 0,
  end = bytes.length,
): number {
  let crc = ~seed;
  let i = start;
  for (; i + 8 <= end; i += 8) {
    const low =
      crc ^
      (at(bytes, i) |
        (at(bytes, i + 1) << 8) |
        (at(bytes, i + 2) << 16) |
        (at(bytes, i + 3) << 24));
    crc =
      at(TABLES, 1792 + (low & 0xff)) ^
      at(TABLES, 1536 + ((low >>> 8) & 0xff)) ^
      at(TABLES, 1280 + ((low >>> 16) & 0xff)) ^
      at(TABLES, 1024 + (low >>> 24)) ^
      at(TABLES, 768 + at(bytes, i + 4)) ^
      at(TABLES, 512 + at(bytes, i + 5)) ^
      at(TABLES, 256 + at(bytes, i + 6)) ^
      at(TABLES, at(bytes, i + 7));
  }
  for (; i < end; i += 1) crc = (crc >>> 8) ^ at(TABLES, (crc ^ at(bytes, i)) & 0xff);
  return ~crc >>> 0;
}

/** x^0 and x^8, reflected: the highest bit is the coefficient of x^0. */
const ONE = 0x80000000;
const X_8 = 0x00800000;
/** At 256 * k + n: what n * 256^k bytes behind a string multiply its checksum by. */
const SHIFTS = makeShifts();

function makeShifts(): Int32Array {
  const shifts = new Int32Array(4 * 256);
  for (let k = 0, step = X_8; k < shifts.length; k += 256) {
    shifts[k] = ONE;
    for (let n = 1; n < 256; n += 1) shifts[k + n] = multiply(at(shifts, k + n - 1), step);
    step = multiply(at(shifts, k + 255), step);
  }
  return shifts;
}

/** The product of two polynomials modulo the CRC's. */
function multiply(a: number, b: number): number {
  let product = 0;
  let shifted = b | 0;
  // Masks instead of branches, which no processor could predict.
  for (let bits = a | 0; bits !== 0; bits <<= 1) {
    product ^= shifted & (bits >> 31);
    shifted = (shifted >>> 1) ^ (POLYNOMIAL & -(shifted & 1));
  }
  return product;
}

/** For fewer bytes, reading them is faster than combining checksums. */
export const COMBINED_BYTES_MIN = 8 * 1024;

/**
 * The CRC-32C of two byte strings one after the other, from the CRC of each and the length of the
 * second (below 2^32), without reading them again.
 */
export function combineCrc32c(first: number, second: number, secondLength: number): number {
  let shifted = first;
  for (let left = secondLength, k = 0; left > 0; left >>>= 8, k += 256)
    shifted = multiply(at(SHIFTS, k + (left & 0xff)), shifted);
  return (shifted ^ second) >>> 0;
}

/** Up to this many bytes, the portable function is faster than a call out of JavaScript. */
const PORTABLE_BYTES_MAX = 64;

/** What this file uses of the runtime. A checksum is pure, but an import would exclude browsers. */
interface Runtime {
  readonly process?: { getBuiltinModule(name: 'node:zlib'): { readonly crc32c?: Crc32c } };
}

/** Browsers have no `process`, and the zlib of Bun and Deno has no CRC-32C. */
const implementation =
  (globalThis as Runtime).process?.getBuiltinModule('node:zlib').crc32c ?? portableCrc32c;

/** The CRC-32C of `bytes`, as an unsigned 32-bit number; `seed` continues an earlier one. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  if (bytes.length <= PORTABLE_BYTES_MAX) return portableCrc32c(bytes, seed);
  const folded = bytes.length < FOLDED_BYTES_MIN ? null : foldForCrc(bytes, seed);
  return folded === null ? implementation(bytes, seed) : implementation(folded, 0xffffffff);
}

/** The same for a part of `bytes`, without a view of it if it is small. */
export function crc32cOfPart(bytes: Uint8Array, start: number, end: number): number {
  return end - start <= PORTABLE_BYTES_MAX
    ? portableCrc32c(bytes, 0, start, end)
    : crc32c(bytes.subarray(start, end));
}
