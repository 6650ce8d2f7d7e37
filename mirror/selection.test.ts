import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { selectionOf } from './selection.ts';

test('exclusions win, and internal topics are never selected', () => {
  const selection = selectionOf({ topics: ['*'], excludeTopics: ['tmp.*'] });
  const names = ['tmp.a', 'tmp-a', '_schemas', '__remote_log_metadata', 'marked'];
  const selected = names.filter((name) =>
    selection.hasTopic({ name, topicId: '', isInternal: name === 'marked', partitions: [] }),
  );
  expect(selected).toEqual(['tmp-a', '_schemas']);
});

test('a pattern matches what its regular expression matches', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '*'), maxLength: 5 });
  const property = fc.property(text, text, (pattern, name) => {
    const expected = new RegExp(`^${pattern.replaceAll('*', '.*')}$`).test(name);
    expect(selectionOf({ groups: [pattern] }).hasGroup(name)).toBe(expected);
  });
  await fc.assert(property, { numRuns: 1000 });
});
