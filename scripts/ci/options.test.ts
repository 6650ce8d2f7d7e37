import { expect, test } from '@jest/globals';
import { parseOptions } from './options.ts';

test('--only accepts names in any usual form', () => {
  const args = '--only a,b --only=c d --minutes 0.5'.split(' ');
  expect(parseOptions('verify', args)).toMatchObject({ only: ['a', 'b', 'c', 'd'], minutes: 0.5 });
});

test.each([
  ['run', '--minutes 5', "Unknown option '--minutes'"],
  ['check', 'lint', 'Select suites with --only'],
  ['verify', '--minutes 0', 'not "0"'],
  ['verify', '--minutes 25m', 'not "25m"'],
  ['verify', '--minutes 1e9', 'not "1e9"'],
] as const)('%s rejects %s', (command, args, message) => {
  expect(() => parseOptions(command, args.split(' '))).toThrow(message);
});
