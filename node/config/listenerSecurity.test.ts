import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { resolveConfig } from './config.ts';
import { listenersOf, nameFormsOf } from './listenerSecurity.ts';
import { SETTINGS } from './settings.ts';

const MTLS = 'out.clientTls=required,out.tlsClientCertificates=required';

function resolve(overrides: string, ...flags: string[]) {
  const files = ['cert', 'key', 'ca'].map((file) => `--tls-${file}-file=a`);
  return resolveConfig({
    argv: ['--client-listeners=out=9094', ...files, ...flags],
    env: { WALRUS_CLIENT_LISTENER_SETTINGS: overrides },
  });
}

test('a listener overrides some settings and inherits the others', () => {
  const mappingRules = 'RULE:CN=(.*),2.5.4.5=.*/$1/,URI';
  const { settings, errors } = resolve(
    `out.tlsPrincipalMappingRules=${mappingRules}, ${MTLS}`,
    '--client-authentication=required',
    '--super-users=ann, "CN=a,O=b",bob',
    '--access-control=on',
    '--admin-token-file=a',
  );
  expect(errors).toEqual([]);
  expect(listenersOf(settings)).toMatchObject([
    { tls: 'off', mappingRules: null },
    { tls: 'required', mappingRules, login: { isRequired: true } },
  ]);
  expect(nameFormsOf(settings)).toEqual(['subject', 'uri']);
  expect(settings.superUsers).toEqual(['ann', '"CN=a,O=b"', 'bob']);
});

test.each([
  ['in.clientTls=off', 'no such listener'],
  ['out.client-tls=off', 'is not one of'],
  ['out.clientTls=off,out.clientTls=off', 'twice'],
  ['out.clientMechanisms=PLAIN,GSSAPI', 'one or more of'],
  ['out.tlsClientCertificates=required', 'needs out.clientTls=required'],
  ['out.clientAuthentication=required,out.clientMechanisms=plain', 'nobody could'],
  [`${MTLS},out.clientMechanisms=PLAIN`, 'would be anonymous'],
  [`${MTLS},out.tlsPrincipalMappingRules=DEFAULT`, 'double quotes'],
])('%s is rejected: %s', (overrides, reason) => {
  expect(resolve(overrides, '--super-users=CN=a,O=b').errors.join()).toContain(reason);
});

test.each(['clientListenerSettings', 'superUsers'] as const)(
  'whatever %s accepts is printed so that it means the same',
  async (name) => {
    const unit = fc.constantFrom(
      'a.clientTls=off',
      'b.clientMechanisms=PLAIN',
      ',',
      ' ',
      '"CN=a,O=b"',
      '=',
      'PLAIN',
      '\\',
    );
    const printed = (text: string): string | null => {
      const parsed = SETTINGS[name].parse([text]);
      return parsed.ok ? SETTINGS[name].format(parsed.value as never) : null;
    };
    await fc.assert(
      fc.property(fc.string({ unit, maxLength: 5 }), (text) => {
        const once = printed(text) ?? '';
        expect(printed(once)).toBe(once);
      }),
      { numRuns: 2000 },
    );
  },
);
