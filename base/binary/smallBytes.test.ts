import { expect, test } from '@jest/globals';
import { SeededRandom, between, pick } from '../system/random.ts';
import { bytesEqual, encodeUtf8 } from './bytes.ts';
import { allocateSmall, encodeSmallUtf8 } from './smallBytes.ts';

test('small arrays keep their bytes while later ones are made, across many slabs', () => {
  const random = new SeededRandom(1);
  const parts = ['a', '\u007f', '\u0080', '配', '🦭', '\ud800'];
  const texts = Array.from({ length: 3000 }, () => {
    const count = between(random, 0, pick(random, [3, 40, 3000]));
    return pick(random, parts).repeat(count) + pick(random, ['', ...parts]);
  });
  const kept = texts.map((text) => ({
    text,
    encoded: encodeSmallUtf8(text),
    filled: allocateSmall(3 * text.length).fill(7),
  }));
  const wrong = kept.filter(
    ({ text, encoded, filled }) =>
      !bytesEqual(encoded, encodeUtf8(text)) ||
      !bytesEqual(filled, new Uint8Array(3 * text.length).fill(7)),
  );
  expect(wrong).toEqual([]);
});
