import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { explainedMessage } from './output.ts';

test('the rejection of an older metadata leader says what to do; other errors stay', () => {
  const refusal = new WalrusError('UNKNOWN_COMMAND', 'This node does not serve requests 24');
  expect(explainedMessage(refusal)).toContain('has to be upgraded first');
  expect(explainedMessage(new WalrusError('UNKNOWN_COMMAND', 'No such word'))).toBe('No such word');
});
