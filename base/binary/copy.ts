/**
 * Copies of bytes that may be in shared memory (sharedRegion.ts). If either side is, V8's `set`,
 * `slice` and `copyWithin` move unaligned bytes one by one, which takes ten times as long. So a
 * thread that uses such memory installs a plain copy, and code that copies records uses this file.
 */
import { KIB } from '../units.ts';

type Copy = (target: Uint8Array, source: Uint8Array, at: number) => void;

/** For fewer bytes, the installed function's call costs more than it saves. */
const INSTALLED_BYTES_MIN = 384;
/** Small enough to stay in the CPU's first cache. */
const PIECE_BYTES = 16 * KIB;

let installed: { readonly copy: Copy; readonly piece: Uint8Array } | null = null;

/** @param copy - Its source and target never overlap. */
export function installCopy(copy: Copy): void {
  installed ??= { copy, piece: new Uint8Array(PIECE_BYTES) };
}

/** As `target.set(source, at)`, for ranges that do not overlap. */
export function copyBytes(target: Uint8Array, source: Uint8Array, at = 0): void {
  if (installed === null || source.length < INSTALLED_BYTES_MIN) target.set(source, at);
  else installed.copy(target, source, at);
}

/** Returns a copy in memory of its own. */
export function copyOf(source: Uint8Array): Uint8Array<ArrayBuffer> {
  if (installed === null || source.length < INSTALLED_BYTES_MIN) return new Uint8Array(source);
  const copy = new Uint8Array(source.length);
  installed.copy(copy, source, 0);
  return copy;
}

/** As `bytes.copyWithin(to, start, end)`, towards the front. */
export function moveToFront(bytes: Uint8Array, to: number, start: number, end: number): void {
  if (installed === null || end - start < INSTALLED_BYTES_MIN) {
    bytes.copyWithin(to, start, end);
    return;
  }
  const { copy, piece } = installed;
  for (let at = start; at < end; at += PIECE_BYTES) {
    const length = Math.min(PIECE_BYTES, end - at);
    copy(piece, bytes.subarray(at, at + length), 0);
    copy(bytes, piece.subarray(0, length), to + at - start);
  }
}
