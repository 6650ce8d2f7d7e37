/**
 * The checksum of LZ4 frames, with the seed 0.
 *
 * @see Cyan4973/xxHash, "xxHash fast digest algorithm"
 */
import { viewOf } from './decompression.ts';

const PRIME_1 = 0x9e3779b1;
const PRIME_2 = 0x85ebca77;
const PRIME_3 = 0xc2b2ae3d;
const PRIME_4 = 0x27d4eb2f;
const PRIME_5 = 0x165667b1;
const STRIPE_BYTES = 16;
/** Each lane takes one word of each stripe. */
const LANES = [
  { start: PRIME_1 + PRIME_2, rotation: 1 },
  { start: PRIME_2, rotation: 7 },
  { start: 0, rotation: 12 },
  { start: -PRIME_1, rotation: 18 },
];

export function xxh32(bytes: Uint8Array): number {
  const view = viewOf(bytes);
  const { length } = bytes;
  let at = length - (length % STRIPE_BYTES);
  let hash = length + (at === 0 ? PRIME_5 : sumOfLanes(view, at));
  for (; at + 4 <= length; at += 4)
    hash = Math.imul(rotate(hash + Math.imul(view.getInt32(at, true), PRIME_3), 17), PRIME_4);
  for (; at < length; at += 1)
    hash = Math.imul(rotate(hash + Math.imul(view.getUint8(at), PRIME_5), 11), PRIME_1);
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function sumOfLanes(view: DataView, end: number): number {
  let sum = 0;
  for (const [index, { start, rotation }] of LANES.entries()) {
    let lane = start;
    for (let at = 4 * index; at < end; at += STRIPE_BYTES)
      lane = Math.imul(rotate(lane + Math.imul(view.getInt32(at, true), PRIME_2), 13), PRIME_1);
    sum += rotate(lane, rotation);
  }
  return sum;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
