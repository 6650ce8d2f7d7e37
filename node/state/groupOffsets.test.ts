import { expect, test } from '@jest/globals';
import { logIndex } from '../../base/units.ts';
import { GroupOffsets } from './groupOffsets.ts';

test('a snapshot of GroupOffsets sees no later change, and deletions return all bytes', () => {
  const offsets = new GroupOffsets();
  const key = { group: 'g', topic: 't', partition: 0 };
  const snapshots = [1, 2, 3].map((rawOffset) => {
    offsets.set(key, {
      rawOffset,
      leaderEpoch: -1,
      changedAt: logIndex(1),
      text: 'x'.repeat(rawOffset),
    });
    return new Map(offsets.snapshot());
  });
  offsets.delete('g', 't');
  expect(snapshots.map((each) => each.get('g')?.get('t')?.get(0)?.offset)).toEqual([1, 2, 3]);
  expect([offsets.byGroup.size, offsets.sizeBytes]).toEqual([0, 0]);
});
