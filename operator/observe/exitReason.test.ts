import { expect, test } from '@jest/globals';
import { exitReason } from './exitReason.ts';

test.each([
  ['{"message":"cut', ''],
  [
    '"x"}\n{"level":"error","message":"the node stops","reason":"no disk"}\nwalrus: no disk (DISK_FAILED)\n',
    'no disk (DISK_FAILED)',
  ],
  ['{"level":"error","message":"the node stops","reason":"no disk"}\n', 'the node stops: no disk'],
  [
    'file:///app/a.js:1\n  throw e;\n  ^\n\nTypeError: x is not a function\n    at b\n\nNode.js v24.9.0\n',
    'TypeError: x is not a function',
  ],
  ['exec: walrus: not found', 'exec: walrus: not found'],
  ['', ''],
])('the reason in %j', (log, said) => {
  expect(exitReason(log)).toBe(said === '' ? log.trim() : said);
});
