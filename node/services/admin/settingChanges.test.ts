import { expect, test } from '@jest/globals';
import { storableChanges } from './settingChanges.ts';

test('storableChanges() uses only the names of release 0.2.0 at feature level 2', () => {
  const changes = {
    'retention.ms': '5000',
    'segment.ms': null,
    'cleanup.policy': 'delete',
    'flush.ms': null,
  };
  expect(storableChanges(changes, {}, 2)).toEqual({ retentionMs: 5000, segmentMs: null });
  expect(storableChanges(changes, {}, 3)).toEqual(changes);
  expect(() => storableChanges({ 'flush.ms': '1' }, {}, 2)).toThrow('needs feature level 3');
});

test.each([2, 3])('storableChanges() does not trust a client to validate, at level %d', (level) => {
  for (const value of ['soon', ' 5', '-2']) {
    expect(() => storableChanges({ 'retention.ms': value }, {}, level)).toThrow(
      'retention.ms must be',
    );
  }
});
