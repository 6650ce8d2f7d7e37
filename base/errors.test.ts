import { expect, test } from '@jest/globals';
import { messageOf } from './errors.ts';

test.each<[string, unknown, string]>([
  ['an error', new Error('why'), 'why'],
  ['a text', 'why', 'why'],
  ['nothing', undefined, 'undefined'],
  ['an object with a message', { message: 'why' }, 'why'],
  ['an error whose message is no text', Object.assign(new Error(), { message: 7 }), 'Error: 7'],
  ['an object without a prototype', Object.create(null), 'The error cannot be printed'],
])('messageOf() returns a text for %s', (_, thrown, text) => {
  expect(messageOf(thrown)).toBe(text);
});
