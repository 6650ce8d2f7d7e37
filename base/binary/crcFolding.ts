/**
 * Shortens long input of CRC-32C to about 5 KB with the same checksum, by XOR alone. This is more
 * than twice as fast as the native checksum, and ten times as fast as the portable one.
 *
 * x^5275 + x^4508 + x^2751 + 1 is a multiple of the CRC's polynomial, and so is its eighth power,
 * which has the same terms with bytes for bits. Adding a multiple changes no checksum. So a byte
 * can be cleared by XORing it into the bytes that are 767, 2524 and 5275 places behind it. Done
 * from front to back, this clears all but the last 5275 bytes. zlib-ng uses the method under the
 * name Chorba.
 *
 * The loop needs vector instructions, which JavaScript has only through WebAssembly.
 */
import { copyBytes } from './copy.ts';
import { KIB } from '../units.ts';

const WINDOW_BYTES = 5275;
const DISTANCES = [767, 2524, WINDOW_BYTES];
/** Shorter input gains nothing. */
export const FOLDED_BYTES_MIN = 24 * KIB;
/** Input is copied in pieces that stay in the processor's first cache. */
const PIECE_BYTES = 24 * KIB;
const VECTOR_BYTES = 16;
/** One pass of the loop. It may run over the end by less than this. */
const STEP_BYTES = 4 * VECTOR_BYTES;

/** The module's memory: the last bytes that were cleared, the piece after them, the remainder. */
const PIECE_AT = 8 * KIB;
const WINDOW_AT = PIECE_AT - WINDOW_BYTES;
const REMAINDER_AT = PIECE_AT + PIECE_BYTES;

interface Kernel {
  readonly memory: Uint8Array;
  /** XORs into each byte from `at` to `end` three bytes of a window, which moves along with it. */
  readonly fold: (window: number, at: number, end: number) => void;
}

/** The parts of WebAssembly that this file uses. Node.js has none with `--jitless`. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => {
    readonly exports: { readonly f: Kernel['fold']; readonly m: { readonly buffer: ArrayBuffer } };
  };
};

/** undefined until it is needed; null if it cannot be had. */
let kernel: Kernel | null | undefined;

/**
 * @param bytes - At least FOLDED_BYTES_MIN.
 * @returns bytes whose checksum from the seed 0xffffffff is that of `bytes` from `seed`. They are
 *   valid until the next call. null if this process cannot run the loop.
 */
export function foldForCrc(bytes: Uint8Array, seed: number): Uint8Array | null {
  if (kernel === undefined) kernel = loadKernel();
  if (kernel === null) return null;
  const { memory, fold } = kernel;
  const clearedBytes = bytes.length - WINDOW_BYTES;
  memory.fill(0, WINDOW_AT, PIECE_AT);
  for (let at = 0; at < clearedBytes; at += PIECE_BYTES) {
    const length = Math.min(PIECE_BYTES, clearedBytes - at);
    copyBytes(memory, bytes.subarray(at, at + length), PIECE_AT);
    if (at === 0) addSeed(memory, seed);
    fold(WINDOW_AT, PIECE_AT, PIECE_AT + length);
    memory.copyWithin(WINDOW_AT, WINDOW_AT + length, PIECE_AT + length);
  }
  // The bytes of the remainder are not cleared, so they pass nothing on to each other.
  memory.fill(0, PIECE_AT, PIECE_AT + WINDOW_BYTES);
  copyBytes(memory, bytes.subarray(clearedBytes), REMAINDER_AT);
  fold(WINDOW_AT, REMAINDER_AT, REMAINDER_AT + WINDOW_BYTES);
  return memory.subarray(REMAINDER_AT, REMAINDER_AT + WINDOW_BYTES);
}

/** A checksum begins by XORing its inverted seed into the first four bytes. */
function addSeed(memory: Uint8Array, seed: number): void {
  for (let i = 0; i < 4; i += 1) {
    memory[PIECE_AT + i] = (memory[PIECE_AT + i] as number) ^ (~seed >>> (8 * i));
  }
}

function loadKernel(): Kernel | null {
  try {
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(moduleBytes()));
    return { memory: new Uint8Array(exports.m.buffer), fold: exports.f };
  } catch {
    return null; // no WebAssembly, no vector instructions, or too little address space
  }
}

/** The binary format of WebAssembly: a function `f`, and a memory `m` of 64 KiB. */
function moduleBytes(): Uint8Array {
  const sized = (bytes: readonly number[]): number[] => [...leb128(bytes.length), ...bytes];
  const I32 = 0x7f;
  return Uint8Array.from([
    ...[0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    ...[1, ...sized([1, 0x60, 3, I32, I32, I32, 0])], // types
    ...[3, ...sized([1, 0])], // functions
    ...[5, ...sized([1, 1, 1, 1])], // memories
    ...[7, ...sized([2, ...[1, 0x66, 0, 0], ...[1, 0x6d, 2, 0]])], // exports
    ...[10, ...sized([1, ...sized([0, ...foldCode()])])], // code, without local variables
  ]);
}

function foldCode(): number[] {
  const [window, at, end] = [0, 1, 2];
  const get = (local: number): number[] => [0x20, local];
  const load = (local: number, by: number): number[] => [...get(local), 0xfd, 0, 0, ...leb128(by)];
  const store = (by: number): number[] => [0xfd, 0x0b, 0, ...leb128(by)];
  const advance = (local: number): number[] => [
    ...get(local),
    ...[0x41, ...leb128(STEP_BYTES), 0x6a], // i32.const, i32.add
    ...[0x21, local], // local.set
  ];
  const XOR = [0xfd, 0x51];
  const vector = (by: number): number[] => [
    ...get(at),
    ...load(at, by),
    ...DISTANCES.flatMap((distance) => [...load(window, WINDOW_BYTES - distance + by), ...XOR]),
    ...store(by),
  ];
  const length = STEP_BYTES / VECTOR_BYTES;
  return [
    ...[0x03, 0x40], // loop
    ...Array.from({ length }, (_, index) => vector(index * VECTOR_BYTES)).flat(),
    ...advance(window),
    ...advance(at),
    ...[...get(at), ...get(end), 0x49, 0x0d, 0], // again while at < end
    ...[0x0b, 0x0b], // the ends of loop and function
  ];
}

/** Seven bits in a byte. The last byte is below 64, so that it is not negative if it has a sign. */
function leb128(value: number): number[] {
  return value < 64 ? [value] : [0x80 | (value & 0x7f), ...leb128(value >>> 7)];
}
