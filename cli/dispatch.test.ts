import { expect, jest, test } from '@jest/globals';
import type { CommandBody } from './command.ts';

test('concurrent calls of a command share one client, which is closed at its end', async () => {
  const abort = jest.fn();
  const connect = jest.fn(() => Promise.resolve({ abort }));
  connect.mockRejectedValueOnce(new Error('not yet'));
  const mirrorPromote: CommandBody = {
    args: [],
    flags: {},
    async run(context) {
      await expect(context.client()).rejects.toThrow('not yet');
      await Promise.all([context.client(), context.client(), context.client()]);
      return undefined;
    },
  };
  jest.doMock('../client/index.ts', () => ({ connect }));
  jest.doMock('./commands/mirrorPromote.ts', () => ({ mirrorPromote }));
  const { dispatch } = await import('./dispatch.ts');
  const code = await dispatch(['mirror', 'promote', '--addr', '127.0.0.1:1'], {
    streams: { out: () => undefined, err: () => undefined, isTerminal: false },
    signal: new AbortController().signal,
  });
  expect(code).toBe(0);
  expect(connect).toHaveBeenCalledTimes(2);
  expect(abort).toHaveBeenCalledTimes(1);
});
