import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { effort } from '../../base/testing/effort.ts';
import { cutText } from './text.ts';

describe('cutText()', () => {
  test.each([
    ['hello', 5, 'hello'],
    ['hello!', 5, 'he…'],
    ['grün', 5, 'grün'],
    ['Größe', 6, 'Gr…'],
    ['🌊🌊🌊', 12, '🌊🌊🌊'],
    ['🌊🌊🌊', 11, '🌊🌊…'],
    ['🌊🌊🌊', 10, '🌊…'],
    ['', 5, ''],
  ])('%j in %i bytes is %j', (text, bytesMax, cut) => {
    expect(cutText(text, bytesMax)).toBe(cut);
  });

  test('keeps as many whole characters as fit into the byte limit', async () => {
    const text = fc.string({ unit: 'binary', maxLength: 40 });
    const check = fc.property(text, fc.integer({ min: 3, max: 100 }), (whole, bytesMax) => {
      const cut = cutText(whole, bytesMax);
      expect(Buffer.byteLength(cut)).toBeLessThanOrEqual(bytesMax);
      expect(cut.isWellFormed()).toBe(true);
      if (cut === whole) return;
      const kept = cut.slice(0, -1);
      expect(whole.startsWith(kept)).toBe(true);
      const [next = ''] = whole.slice(kept.length);
      expect(Buffer.byteLength(cut + next)).toBeGreaterThan(bytesMax);
    });
    await fc.assert(check, { numRuns: effort(100, 500) });
  });
});
