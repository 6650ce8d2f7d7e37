import { expect, test } from '@jest/globals';
import { compare, excuses } from './compare.ts';
import { Normalizer } from './normalize.ts';

const read = (result: number) => ({ action: 'read', result });
const write = (isDone: boolean) => ({ action: 'write', result: isDone, hasChangedState: isDone });

test('compare() reports each mismatch until the states diverge', () => {
  const kafka = [write(true), read(1), write(true), read(2)];
  expect(compare(kafka, kafka)).toEqual([]);
  expect(compare(kafka, [write(true), read(0), write(false), read(1)])).toEqual([
    { step: 2, action: 'read', kafka: '1', walrus: '0' },
    { step: 3, action: 'write', kafka: 'true', walrus: 'false' },
  ]);
});

test('compare() reports a transcript that ends early, on either side', () => {
  expect(compare([read(1), read(2)], [read(1)])).toMatchObject([{ step: 2 }]);
  expect(compare([read(1)], [read(1), read(2)])).toMatchObject([{ step: 2 }]);
});

test('a deliberate difference in one field excuses no other field, value or action', () => {
  const entry = { reason: '', action: /^read$/, field: 'a', kafka: /^1$/, walrus: /^2$/ };
  const mismatch = { step: 1, action: 'read', kafka: '{"a":1,"b":1}', walrus: '{"a":2,"b":1}' };
  const changes = [{}, { walrus: '{"a":2,"b":2}' }, { walrus: '{"a":3,"b":1}' }, { action: 'x' }];
  const verdicts = changes.map((change) => excuses(entry, { ...mismatch, ...change }));
  expect(verdicts).toEqual([true, false, false, false]);
});

test('Normalizer hides server-chosen ids, but not which of them are equal', () => {
  const response = { leader: 'x', memberId: 'y', members: [{ memberId: 'y' }, { memberId: 'x' }] };
  expect(new Normalizer().response(response)).toEqual({
    leader: '#1',
    memberId: '#2',
    members: [{ memberId: '#1' }, { memberId: '#2' }],
  });
});
