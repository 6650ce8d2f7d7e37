import { expect, test } from '@jest/globals';
import { evacuatedNodesOf } from './requests.ts';

test('evacuatedNodesOf() sorts the ids, and drops duplicates', () => {
  expect(evacuatedNodesOf({ nodes: [10, 2, 2] })).toEqual([2, 10]);
});

test.each([null, {}, { nodes: 1 }, { nodes: [0] }, { nodes: ['1'] }, { nodes: [1.5] }])(
  'evacuatedNodesOf() rejects %j',
  (body) => {
    expect(() => evacuatedNodesOf(body)).toThrow(expect.objectContaining({ code: 'MALFORMED' }));
  },
);
