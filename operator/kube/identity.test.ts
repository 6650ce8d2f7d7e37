import { expect, test } from '@jest/globals';
import { identityOf } from './identity.ts';
import type { Identity } from './identity.ts';

const CERTIFICATE = { 'client-certificate': 'me.crt', 'client-key-data': 'a2V5' };
const EXEC = { command: 'aws' };

function identity(fields: object, server = 'https://kube'): Identity {
  return identityOf({ name: 'u', fields, directory: '/conf' }, server);
}

test.each([
  [{ token: 't', username: 'ann' }, 'both a token and a password'],
  [{ ...CERTIFICATE, 'client-certificate-data': 'eA==' }, 'both client-certificate'],
  [{ ...CERTIFICATE, 'client-key': 'me.key' }, 'both client-key'],
  [{ 'client-certificate': 'me.crt' }, 'has no key'],
  [{ exec: EXEC, 'auth-provider': { name: 'oidc' } }, 'both exec'],
  [{ exec: {} }, 'no command'],
  [{ 'auth-provider': { name: 'gcp' } }, 'not oidc'],
  [{ 'as-uid': '7' }, 'no user in as'],
  [{ as: 'ann', 'as-groups': 'viewers' }, 'in lists'],
  [{ as: 'josé' }, 'ASCII'],
])('identityOf() rejects %j', (fields, reason) => {
  expect(() => identity(fields)).toThrow(reason);
});

test('identityOf() takes empty fields for missing ones, and a token beside a certificate', () => {
  const empty = { username: '', as: '', 'as-groups': [], 'as-user-extra': null, exec: null };
  expect(identity({ ...empty, ...CERTIFICATE, token: 't' })).toEqual({
    name: 'u',
    token: 't',
    certFile: '/conf/me.crt',
    keyData: 'a2V5',
    exec: null,
    impersonation: {},
  });
});

test('identityOf() keeps a plugin only for a user without other credentials', () => {
  expect(identity({ exec: EXEC }).exec).toEqual(EXEC);
  expect(identity({ exec: { command: 'bin/aws' } }).exec).toEqual({ command: '/conf/bin/aws' });
  for (const own of [CERTIFICATE, { username: 'ann' }, { token: 't' }])
    expect(identity({ ...own, exec: EXEC }).exec).toBeNull();
});

test('identityOf() presents no credentials without TLS, but impersonates', () => {
  expect(identity({ token: 't', as: 'ann' }, 'http://127.0.0.1:8001')).toEqual({
    name: 'u',
    impersonation: { 'Impersonate-User': ['ann'] },
  });
});
