import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { concatBytes } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import { logIndex, offset } from '../../base/units.ts';
import { anExtent } from '../state/testing/tieringArbitrary.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { decodeIndex, decodeTombstones, encodeIndex, encodeTombstones } from './layout.ts';
import { pageOf } from './runStep.ts';
import { OBJECT_SIZES } from './settings.ts';
import { foldable } from './steps.ts';

const RUNS = { numRuns: 200 };

test('an index round-trips, and a changed one is read or rejected as malformed', async () => {
  const check = (extents: Extent[], at: number, byte: number): void => {
    const bytes = encodeIndex({ chunks: [], extents });
    expect(decodeIndex(bytes)).toEqual({ chunks: [], extents });
    expect(() => decodeIndex(bytes.subarray(0, at % bytes.length))).toThrow(WalrusError);
    try {
      decodeIndex(bytes.with(at % bytes.length, byte));
    } catch (error) {
      expect(error).toMatchObject({ code: 'MALFORMED' });
    }
  };
  await fc.assert(
    fc.property(fc.array(anExtent, { maxLength: 3 }), fc.nat(), fc.nat(255), check),
    RUNS,
  );
});

test('a list of tombstones with any changed byte deletes nothing', async () => {
  const garbage = (await fc.sample(anExtent, { numRuns: 2 })).map((page) => ({
    ...page,
    topicId: 1,
    partition: 0,
    isExpired: false,
    droppedAt: logIndex(1),
    page,
  }));
  const bytes = concatBytes(encodeTombstones(garbage));
  expect(decodeTombstones(bytes).map(({ page }) => page)).toEqual(garbage.map(({ page }) => page));
  for (const [at, byte] of bytes.entries()) {
    expect(() => decodeTombstones(bytes.with(at, byte ^ 1))).toThrow(WalrusError);
    expect(() => decodeTombstones(bytes.subarray(0, at))).toThrow(WalrusError);
  }
});

test('a year of segments keeps a remote log short, and retention does not refold its pages', async () => {
  const [template] = (await fc.sample(anExtent, { numRuns: 1 })) as [Extent];
  const pages = new Map<Extent, readonly Extent[]>();
  const extents: Extent[] = [];
  const count = 35_000;
  const retainedCount = 9000;
  let longest = 0;
  for (let at = 0; at < count; at += 1) {
    extents.push({ ...template, level: 0, from: offset(at), to: offset(at + 1) });
    if (at >= retainedCount) extents.shift();
    while (extents[0]!.level > 0) extents.splice(0, 1, ...pages.get(extents[0]!)!);
    const run = foldable(extents, OBJECT_SIZES.pageLength);
    if (run !== null) {
      const page = pageOf(run);
      pages.set(page, extents.splice(extents.indexOf(run[0]!), run.length, page));
    }
    longest = Math.max(longest, extents.length);
  }
  expect(longest).toBeLessThan(100);
  expect(pages.size).toBeLessThan(count / 14);
});
