import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { Output, explainedMessage } from './output.ts';

test('the rejection of an older metadata leader says what to do; other errors stay', () => {
  const refusal = new WalrusError('UNKNOWN_COMMAND', 'This node does not serve requests 24');
  expect(explainedMessage(refusal)).toContain('has to be upgraded first');
  expect(explainedMessage(new WalrusError('UNKNOWN_COMMAND', 'No such word'))).toBe('No such word');
});

test.each([
  [true, 'a\\u001b[2J\\u009b\\u000d\tb\r\n'],
  [false, 'a\u001b[2J\u009b\r\tb\r\n'],
])("another user's text cannot control a terminal (isTerminal: %s)", (isTerminal, result) => {
  const written: unknown[] = [];
  const write = (text: unknown) => void written.push(text);
  const output = new Output({ out: write, err: write, isTerminal }, false);
  output.result(null, 'a\u001b[2J\u009b\r\tb\r\n');
  output.table(null, [['\u001b]0;x\u0007\nroot', '1']]);
  output.error(new Error('no user \u001b[8m'));
  expect(written).toEqual([
    `${result}\n`,
    '\\u001b]0;x\\u0007\\nroot  1\n',
    'walrus: no user \\u001b[8m\n',
  ]);
});

test('a record cannot control a terminal, and reaches a pipe unchanged', async () => {
  const record = Buffer.concat([Buffer.from('é\u001b]52;c;eA==\u0007\t\n'), Buffer.of(0x9b)]);
  const written: unknown[] = [];
  const out = (content: unknown, done?: () => void): void => {
    written.push(content);
    done?.();
  };
  for (const isTerminal of [true, false])
    await new Output({ out, err: out, isTerminal }, false).bytes(record);
  expect(written).toEqual(['é\\u001b]52;c;eA==\\u0007\t\n\ufffd', record]);
});
