import { PassThrough } from 'node:stream';
import { expect, test } from '@jest/globals';
import { typedPassword } from './newPassword.ts';

async function typed(keys: string): Promise<{ password: string; said: string }> {
  const input = new PassThrough();
  let said = '';
  const password = typedPassword('alice', { input, say: (text) => void (said += text) });
  input.end(keys);
  return { password: await password, said };
}

test('typedPassword() does not echo, and allows corrections', async () => {
  expect(await typed('secrex\x7ft\rsecret\r')).toEqual({
    password: 'secret',
    said: 'New password for alice: \nRetype the password: \n',
  });
});

test.each([
  ['a\rb\r', 'The two passwords differ'],
  ['\r', 'at least one character'],
  ['\x04', 'at least one character'],
  ['', 'at least one character'],
])('typedPassword() rejects %j', async (keys, message) => {
  await expect(typed(keys)).rejects.toThrow(message);
});
