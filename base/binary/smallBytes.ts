/**
 * Small, short-lived byte arrays that share a slab, because allocating an ArrayBuffer costs more
 * than encoding a record. No byte of a slab is handed out twice, so an array stays valid for as
 * long as it is kept. But it keeps its whole slab alive: copy it instead of storing it, and never
 * transfer its `buffer`.
 */
import { KIB } from '../units.ts';
import { encodeUtf8 } from './bytes.ts';

declare class TextEncoder {
  encodeInto(text: string, target: Uint8Array): { readonly written: number };
}

const SLAB_BYTES = 64 * KIB;
/** A larger array gets its own buffer. */
const SMALL_BYTES_MAX = 8 * KIB;
/** UTF-8 takes at most this for one UTF-16 code unit. */
const BYTES_PER_UNIT_MAX = 3;
/** Up to this length, a loop is faster than calling the encoder. */
const LOOP_LENGTH_MAX = 32;

const encoder = new TextEncoder();
let slab = new Uint8Array(0);
let usedBytes = 0;

function ensureSpace(sizeBytes: number): void {
  if (usedBytes + sizeBytes <= slab.length) return;
  slab = new Uint8Array(SLAB_BYTES);
  usedBytes = 0;
}

function take(sizeBytes: number): Uint8Array<ArrayBuffer> {
  usedBytes += sizeBytes;
  return slab.subarray(usedBytes - sizeBytes, usedBytes);
}

/** Returns an array with any content, which the caller must overwrite. */
export function allocateSmall(sizeBytes: number): Uint8Array<ArrayBuffer> {
  if (sizeBytes > SMALL_BYTES_MAX) return new Uint8Array(sizeBytes);
  ensureSpace(sizeBytes);
  return take(sizeBytes);
}

/** As `encodeUtf8`. */
export function encodeSmallUtf8(text: string): Uint8Array<ArrayBuffer> {
  const bytesMax = BYTES_PER_UNIT_MAX * text.length;
  if (bytesMax > SMALL_BYTES_MAX) return encodeUtf8(text);
  ensureSpace(bytesMax);
  if (text.length <= LOOP_LENGTH_MAX && tryWriteAscii(text)) return take(text.length);
  return take(encoder.encodeInto(text, slab.subarray(usedBytes)).written);
}

function tryWriteAscii(text: string): boolean {
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    if (code >= 0x80) return false;
    slab[usedBytes + at] = code;
  }
  return true;
}
