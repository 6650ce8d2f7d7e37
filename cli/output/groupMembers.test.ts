import { expect, test } from '@jest/globals';
import { readsText } from './groupMembers.ts';

test.each([
  [[], '-'],
  [['a/0'], 'a/0'],
  [['b/2', 'a/5', 'b/0', 'a/10', 'b/1'], 'a/5,10 b/0-2'],
])('readsText(%j) is %s', (places, text) => {
  const reads = places.map((place) => {
    const [topic = '', partition] = place.split('/');
    return { topic, partition: Number(partition) };
  });
  expect(readsText(reads)).toBe(text);
});
