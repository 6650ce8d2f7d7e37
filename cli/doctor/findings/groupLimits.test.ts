import { expect, test } from '@jest/globals';
import { groupsNearLimit } from './groupLimits.ts';

test('groupsNearLimit() warns from 80% on, and not about a release that reports no usage', () => {
  const found = groupsNearLimit({ groupUsage: { groups: 0.8, offsets: 0.79, members: 0 } });
  expect(found.map(({ what }) => what)).toEqual([
    'The number of consumer groups is at 80% of its limit',
  ]);
  expect(groupsNearLimit({})).toEqual([]);
});
