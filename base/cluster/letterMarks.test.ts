import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { NO_MARK, countUnhandled, firstUnhandled, spansOf, withSpans } from './letterMarks.ts';

const END = 120;
const span = fc.tuple(fc.nat(99), fc.nat(20)).map(([from, count]) => ({ from, to: from + count }));

test('a mark has exactly the offsets that were added, in any order', async () => {
  await fc.assert(
    fc.property(fc.array(span), (added) => {
      const mark = added.reduce((last, each) => withSpans(last, [each]), NO_MARK);
      const offsets = [...Array(END).keys()];
      const left = offsets.filter((at) => !added.some(({ from, to }) => from <= at && at < to));
      expect(offsets.filter((at) => firstUnhandled(spansOf(mark), at) === at)).toEqual(left);
      expect([mark.offset, countUnhandled(mark, { from: 0, to: END })]).toEqual([
        left[0],
        left.length,
      ]);
      expect(withSpans(NO_MARK, added.toReversed())).toEqual(mark);
    }),
  );
});

test("another client's metadata marks nothing", () => {
  expect(spansOf({ offset: 3, text: 'handled:-1.5' })).toEqual([{ from: 0, to: 3 }]);
});
