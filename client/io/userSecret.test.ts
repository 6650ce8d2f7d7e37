import { afterEach, beforeEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { connect } from '../index.ts';
import { withSecret } from './userSecret.ts';

const LOGIN = { address: 'sea.ocean.svc:9091', username: 'shop', password: 'first' };
let secretDir: string;

beforeEach(() => {
  secretDir = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-secret-'));
});

afterEach(() => {
  fs.rmSync(secretDir, { recursive: true });
});

function mount(texts: Readonly<Record<string, string>>): void {
  for (const [key, text] of Object.entries(texts)) fs.writeFileSync(fileOf(key), text);
}

function fileOf(key: string): string {
  return path.join(secretDir, key);
}

test('a Secret gives the address, the CA and the present password', async () => {
  mount({ ...LOGIN, 'ca.crt': 'CA' });
  const { password, ...options } = withSecret({ secretDir, clientName: 'mine' });
  expect(options).toEqual({
    addresses: [LOGIN.address],
    user: 'shop',
    tls: { caFile: fileOf('ca.crt') },
    clientName: 'mine',
  });
  mount({ password: 'second\n' });
  expect(typeof password === 'function' && (await password())).toBe('second');
});

test('a Secret with a certificate gives mTLS, and no user', () => {
  mount({ address: LOGIN.address, username: 'certificate:shop', 'tls.crt': 'certificate' });
  expect(withSecret({ secretDir })).toEqual({
    addresses: [LOGIN.address],
    tls: { caFile: fileOf('ca.crt'), certFile: fileOf('tls.crt'), keyFile: fileOf('tls.key') },
  });
  expect(() => withSecret({ secretDir, password: 'unused' })).toThrow('takes no password');
});

test('a user with spec.password passes it, and an external client its addresses', () => {
  mount({ address: LOGIN.address, username: 'shop' });
  expect(() => withSecret({ secretDir })).toThrow('also pass the option password');
  const given = { addresses: ['outside:9094'], password: 'mine' };
  expect(withSecret({ secretDir, ...given })).toEqual({ ...given, user: 'shop', tls: false });
});

test('an unreadable CA does not turn TLS off', async () => {
  mount({ ...LOGIN, address: '127.0.0.1:1' });
  fs.symlinkSync(fileOf('gone'), fileOf('ca.crt'));
  await expect(connect({ secretDir })).rejects.toThrow(/ca\.crt.*no such file/);
});

test.each([
  [{ user: 'ann' }, 'either secretDir or user'],
  [{ tls: false }, 'either secretDir or tls'],
  [{ token: 'text' }, 'either secretDir or token'],
  [{ secretDir: '' }, 'must be a string that is not empty'],
  [{ secretDir: undefined, secretdir: 'here' }, 'did you mean "secretDir"?'],
  [{}, 'address: there is no such file'],
])('connect() rejects an empty directory with %j', async (options, message) => {
  await expect(connect({ secretDir, ...options } as { secretDir: string })).rejects.toMatchObject({
    code: 'INVALID_CONFIG',
    message: expect.stringContaining(message),
  });
});
