import { expect, test } from '@jest/globals';
import { problemText } from './problemText.ts';

test.each([
  ['Invalid request: body.name is not valid: it is empty', 'Topic name is not valid: it is empty'],
  ['Invalid request: body.add[0].name is missing', 'Topic name is missing'],
  ['Invalid request: parameters.user must be a string', 'The user must be a string'],
  ['Invalid request: an ACL is not valid: why', 'An ACL is not valid: why'],
  ['Invalid request: body.to is not valid: why', 'The position is not valid: why'],
  ['Topic a exists', 'Topic a exists'],
])('"%s" is shown as "%s"', (message, text) => {
  expect(problemText(message, (name) => (name === 'name' ? 'Topic name' : undefined))).toBe(text);
});
