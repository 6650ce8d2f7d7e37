/** Blocks that are long enough for the word-wise loop. */
import { expect, test } from '@jest/globals';
import { SeededRandom, between, pick } from '../../base/system/random.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { fuzz } from '../testing/fuzz.ts';
import { decompressLz4 } from './lz4.ts';

/** Around the step of a copy, and where a length needs another byte. */
const LENGTHS = [0, 1, 3, 11, 12, 13, 14, 15, 16, 17, 33, 269, 270, 271, 700];

function moreOf(length: number): number[] {
  if (length < 15) return [];
  return [...Array<number>(Math.floor((length - 15) / 255)).fill(255), (length - 15) % 255];
}

/** Random sequences, and what they stand for. The one at `badIndex` reaches before the block. */
function blockOf(seed: number, badIndex = -1): { block: number[]; content: number[] } {
  const random = new SeededRandom(seed);
  const block: number[] = [];
  const content: number[] = [];
  for (let index = 0; index < 100; index += 1) {
    // Few literals make the output outgrow its first buffer.
    const length = index === 0 ? 40 : pick(random, seed % 2 === 0 ? LENGTHS : LENGTHS.slice(0, 11));
    const literals = Array.from({ length }, () => between(random, 0, 255));
    content.push(...literals);
    const extra = pick(random, LENGTHS);
    const valid = pick(random, [between(random, 1, 20), content.length]);
    const distance = index === badIndex ? content.length + 1 : valid;
    block.push(16 * Math.min(15, length) + Math.min(15, extra), ...moreOf(length), ...literals);
    block.push(distance & 255, distance >>> 8, ...moreOf(extra));
    for (let i = 0; i < 4 + extra; i += 1) content.push(content.at(-distance)!);
  }
  return { block: [...block, 0], content };
}

function frameOf(...blocks: number[][]): Uint8Array {
  const sized = blocks.flatMap((block) => [block.length & 255, block.length >>> 8, 0, 0, ...block]);
  return Uint8Array.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x70, 0, ...sized, 0, 0, 0, 0]);
}

test('decodes sequences of every length and overlap, exactly up to the size limit', () => {
  for (const seed of testSeeds(30)) {
    const { block, content } = blockOf(seed);
    const expected = Buffer.from([...content, ...content]);
    const frame = frameOf(block, block);
    for (const scratch of [undefined, new Uint8Array(200_000).fill(0xdb)]) {
      expect(expected.equals(decompressLz4(frame, expected.length, scratch))).toBe(true);
      expect(() => decompressLz4(frame, expected.length - 1, scratch)).toThrow(
        'they take more than',
      );
    }
  }
});

test('rejects a copy from before an independent block', () => {
  for (let index = 0; index < 10; index += 1) {
    const frame = frameOf(blockOf(2).block, blockOf(2, index).block);
    expect(() => decompressLz4(frame, 1e6)).toThrow('a copy begins outside of the data');
  }
});

test('survives damage', () => {
  const result = fuzz(1, [frameOf(blockOf(1).block)], (bytes) => decompressLz4(bytes, 1e6));
  expect(result.refused).toBeGreaterThan(result.accepted / 20);
});
