import { expect, test } from '@jest/globals';
import { exitText } from './nodeProcess.ts';

test('exitText() does not report a clean stop as a death', () => {
  expect([exitText(0, null), exitText(1, null), exitText(null, 'SIGKILL')]).toEqual([
    'stopped',
    'died (code 1)',
    'died (SIGKILL)',
  ]);
});
