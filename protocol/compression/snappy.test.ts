/** Blocks that are long enough for the word-wise loop. */
import { expect, test } from '@jest/globals';
import { concatBytes } from '../../base/binary/bytes.ts';
import { SeededRandom, between, pick } from '../../base/system/random.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { fuzz } from '../testing/fuzz.ts';
import { decompressSnappy, snappyStream } from './snappy.ts';

/** Around the step of a copy, and where a literal's length needs another byte. */
const LENGTHS = [1, 3, 4, 11, 15, 16, 17, 33, 59, 60, 61, 64];

function literalOf(bytes: number[]): number[] {
  return [
    ...(bytes.length > 60 ? [60 << 2, bytes.length - 1] : [(bytes.length - 1) << 2]),
    ...bytes,
  ];
}

function copyOf(distance: number, count: number, isWide: boolean): number[] {
  const low = distance & 255;
  const high = distance >>> 8;
  if (isWide) return [((count - 1) << 2) | 3, low, high, 0, 0];
  if (count >= 4 && count <= 11 && high < 8) return [(high << 5) | ((count - 4) << 2) | 1, low];
  return [((count - 1) << 2) | 2, low, high];
}

/** Random elements, and what they stand for. The copy at `badIndex` reaches before the block. */
function blockOf(seed: number, badIndex = -1): { block: Uint8Array; content: number[] } {
  const random = new SeededRandom(seed);
  const elements: number[] = [];
  const content: number[] = [];
  for (let index = 0; index < 150; index += 1) {
    // Few literals make the output outgrow its first buffer.
    const length = index === 0 ? 40 : pick(random, seed % 2 === 0 ? LENGTHS : [1]);
    const literals = Array.from({ length }, () => between(random, 0, 255));
    content.push(...literals);
    const count = pick(random, LENGTHS);
    const valid = pick(random, [between(random, 1, 20), content.length]);
    const distance = index === badIndex ? content.length + 1 : valid;
    elements.push(...literalOf(literals), ...copyOf(distance, count, index % 20 === 19));
    for (let i = 0; i < count; i += 1) content.push(content.at(-distance)!);
  }
  const { length } = content;
  const varint = [128 | (length & 127), 128 | ((length >>> 7) & 127), length >>> 14];
  return { block: Uint8Array.from([...varint, ...elements]), content };
}

function streamOf(...blocks: Uint8Array[]): Uint8Array {
  const input = new Uint8Array(32 * 1024 * blocks.length);
  return concatBytes(snappyStream(input, () => blocks.shift()!));
}

test('decodes elements of every length and overlap, exactly up to the size limit', () => {
  for (const seed of testSeeds(30)) {
    const { block, content } = blockOf(seed);
    const expected = Buffer.from([...content, ...content]);
    const stream = streamOf(block, block);
    for (const scratch of [undefined, new Uint8Array(200_000).fill(0xdb)]) {
      expect(expected.equals(decompressSnappy(stream, expected.length, scratch))).toBe(true);
      expect(() => decompressSnappy(stream, expected.length - 1, scratch)).toThrow(
        'they take more than',
      );
    }
  }
});

test('rejects a copy from before its block', () => {
  for (let index = 0; index < 10; index += 1) {
    const stream = streamOf(blockOf(2).block, blockOf(2, index).block);
    expect(() => decompressSnappy(stream, 1e6)).toThrow('a copy begins outside of the data');
  }
});

test('survives damage', () => {
  const result = fuzz(1, [streamOf(blockOf(2).block)], (bytes) => decompressSnappy(bytes, 1e6));
  expect(result.refused).toBeGreaterThan(result.accepted / 20);
});
