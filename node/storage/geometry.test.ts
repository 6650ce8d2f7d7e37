import { expect, test } from '@jest/globals';
import { KIB, MIB } from '../../base/units.ts';
import { blockBytes, CHUNK_CLASS, nextBlockClass, replicaBytes } from './geometry.ts';

/** The classes of the blocks that a replica takes for frames of one size. */
function grow(sizeBytes: number, frameBytes: number): number[] {
  const classes: number[] = [];
  for (let heldBytes = 0; heldBytes < sizeBytes;) {
    const replica = { blockCount: classes.length, heldBytes, isCopy: false };
    const blockClass = nextBlockClass(replica, frameBytes);
    classes.push(blockClass);
    heldBytes += blockBytes(blockClass) - (blockBytes(blockClass) % frameBytes);
  }
  return classes;
}

test('a replica of small batches wastes at most half its size or 128 KiB, as replicaBytes() says', () => {
  for (let sizeBytes = 8 * KIB; sizeBytes < 20 * MIB; sizeBytes = Math.ceil(1.1 * sizeBytes)) {
    const takenBytes = grow(sizeBytes, KIB).reduce((sum, each) => sum + blockBytes(each), 0);
    expect(takenBytes).toBeLessThanOrEqual(sizeBytes + Math.max(sizeBytes / 2, 128 * KIB));
    expect(replicaBytes(sizeBytes)).toBe(takenBytes);
  }
});

test('3 MB in batches of 16 kB take less than a fifth more', () => {
  const takenBytes = grow(3e6, 16_120).reduce((sum, each) => sum + blockBytes(each), 0);
  expect(takenBytes).toBeLessThan(1.2 * 3e6);
});

test.each([
  [100, 27],
  [16 * KIB, 23],
  [200_000, 3],
])('with frames of %d bytes, a large replica has %d small blocks', (frameBytes, count) => {
  expect(grow(64 * MIB, frameBytes).filter((each) => each < CHUNK_CLASS)).toHaveLength(count);
});
