import path from 'node:path';
import process from 'node:process';
import { afterEach, expect, jest, test } from '@jest/globals';
import { dispatch } from '../dispatch.ts';
import { EXIT } from '../output/output.ts';

afterEach(() => void jest.restoreAllMocks());

async function restore(flag: string): Promise<{ code: number; warnings: string }> {
  const location = path.join(__dirname, 'no-such-store');
  let warnings = '';
  const code = await dispatch(['cluster', 'restore', '--restore-from', location, flag], {
    streams: { out: () => undefined, err: (text) => void (warnings += text) },
    signal: new AbortController().signal,
  });
  return { code, warnings };
}

test('--list says what to check if a location has no backup', async () => {
  const { code, warnings } = await restore('--list');
  expect(warnings).toContain('found no backup: --restore-from');
  expect(code).toBe(EXIT.ok);
});

test("the variables of a secured cluster's administrator stop only a node", async () => {
  const variables = { WALRUS_TLS: 'true', WALRUS_TLS_CA_FILE: 'ca.crt', WALRUS_PASSWORD: 'secret' };
  jest.replaceProperty(process, 'env', { ...process.env, ...variables });
  expect((await restore('--list')).code).toBe(EXIT.ok);
  expect((await restore('--verify')).warnings).toContain('no backup');
  expect(await restore('--yes')).toEqual({
    code: EXIT.usage,
    warnings: expect.stringContaining('WALRUS_TLS is for commands'),
  });
});
