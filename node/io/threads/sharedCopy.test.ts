import { expect, test } from '@jest/globals';
import { copyBytes, copyOf, moveToFront } from '../../../base/binary/copy.ts';
import { crc32c, portableCrc32c } from '../../../base/binary/crc32c.ts';
import { SeededRandom, between } from '../../../base/system/random.ts';
import { installSharedCopy } from './sharedCopy.ts';

const SIZE_BYTES = 50_000;

test('copies of shared memory equal those of the language, at any place and length', () => {
  installSharedCopy();
  const random = new SeededRandom(1);
  const expected = new Uint8Array(SIZE_BYTES).map(() => between(random, 0, 255));
  const shared = new Uint8Array(new SharedArrayBuffer(SIZE_BYTES + 5), 5);
  copyBytes(shared, expected);
  for (let step = 0; step < 200; step += 1) {
    const start = between(random, 0, SIZE_BYTES - 1);
    const end = start + between(random, 0, Math.min(2 ** (step % 17), SIZE_BYTES - start));
    const to = start - between(random, 0, Math.min(start, 2 ** (step % 13)));
    const part = shared.subarray(start, end);
    expect(crc32c(part)).toBe(portableCrc32c(part, 0));
    const copy = copyOf(part);
    if (step % 2 === 0) moveToFront(shared, to, start, end);
    else copyBytes(shared, copy, to);
    expected.copyWithin(to, start, end);
    expect(Buffer.compare(shared, expected)).toBe(0);
  }
  expect(() => copyBytes(shared, expected, 1)).toThrow();
});
