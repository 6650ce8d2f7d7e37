/** `npm run e2e:kafka -- access` compares random subjects and rules with Kafka's own classes. */
import { X509Certificate } from 'node:crypto';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { isWalrusError } from '../errors.ts';
import { encodeSubject, makeCertificate } from '../testing/certificates.ts';
import { objectId, sequence, tagged } from './der.ts';
import { mappedName, parseMappingRules } from './mappingRules.ts';
import { certificateNamesOf, subjectOf } from './names.ts';

function certificate(subject: string, ...hosts: string[]): Uint8Array {
  return new X509Certificate(
    makeCertificate({ name: 'any', subject: encodeSubject(subject), hosts }).certificate,
  ).raw;
}

const SHOP = certificate('/O=Acme, Inc./OU=Sales/CN=Shop');
const SPIFFE = certificate('/O=SPIRE', 'app.example.org', 'spiffe://example.org/app');

test.each<[string, string | null, Uint8Array]>([
  ['DEFAULT', String.raw`CN=Shop,OU=Sales,O=Acme\, Inc.`, SHOP],
  ['DEFAULT', '1.2.840.113549.1.9.1=#0c0161', certificate('/1.2.840.113549.1.9.1=a')],
  [
    'RULE:^CN=(.*?),OU=Staff.*$/$1/,\n RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/L, DEFAULT',
    'shop@sales',
    SHOP,
  ],
  ['RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$10/U', 'SHOP0', SHOP],
  [String.raw`RULE:.*CN[\s]?=[\s]?([a-zA-Z0-9.]*)?.*/$1/`, 'Shop', SHOP],
  ['RULE:^CN=(.*?)?(.*)$/$1-$2/', '-ab', certificate('/CN=ab')],
  [String.raw`RULE:CN=corp\\\\svc/x/`, 'x', certificate(String.raw`/CN=corp\svc`)],
  ['RULE:CN=Shop/x/', null, SHOP],
  ['RULE:(?i)cn=k/x/', 'x', certificate('/CN=K')],
  ['RULE:(?i)cn=k/x/', null, certificate('/CN=\u212a')],
  [String.raw`RULE:CN=(\w+)\s\d/$1/`, 'till', certificate('/CN=till 7')],
  [String.raw`RULE:CN=a\sb/x/`, null, certificate('/CN=a\u00a0b')],
  [String.raw`RULE:CN=\S+/x/`, 'x', certificate('/CN=a\u00a0b')],
  [String.raw`RULE:CN=\S+/x/`, null, certificate('/CN=a b')],
  ['RULE:CN=(?<app>.+)/${app}:$0/', 'a:CN=a', certificate('/CN=a')],
  ['URI,CN', 'Shop', SHOP],
  ['URI,CN', 'spiffe://example.org/app', SPIFFE],
  [String.raw`URI:spiffe:\/\/example\.org\/(.*)/$1/`, 'app', SPIFFE],
  ['URI', null, certificate('', 'spiffe://a/b', 'spiffe://a/c')],
  ['CN', null, certificate('/CN=Users/CN=billing')],
  ['DEFAULT', null, certificate('/CN=admin\n')],
])('%j gives %s', (rules, name, der) => {
  expect(mappedName(parseMappingRules(rules), certificateNamesOf(der))).toBe(name);
});

test.each([
  ['default', 'expected DEFAULT'],
  ['RULE:a/b', 'expected DEFAULT'],
  ['RULE:a/b/X', 'expected DEFAULT'],
  ['RULE:(a/b/', 'Unterminated group'],
  ['RULE:(a)/$2/', 'names no group'],
  ['RULE:(?:(a)|b)+/$1/', 'within a repeated group'],
  ['RULE:(a)?+/x/', 'not supported'],
  ['RULE:(a*)+/x/', 'not supported'],
  [String.raw`RULE:CN=(\\w+).*/$1/,DEFAULT`, String.raw`write \\w as \w`],
  ['RULE:[a&&b]/x/', 'not supported'],
  [String.raw`RULE:\p{Alpha}/x/`, 'not supported'],
])('%s is rejected: %s', (rules, reason) => {
  expect(() => parseMappingRules(rules)).toThrow(reason);
});

function subjectWith(id: string, tag: number, bytes: readonly number[]): string {
  return subjectOf(
    sequence(tagged(0x31, sequence(objectId(id), tagged(tag, Uint8Array.from(bytes))))),
  );
}

test.each([
  ['PrintableString', 'CN=ab', 0x13, [0x61, 0x62]],
  ['T61String', 'CN=é', 0x14, [0xe9]],
  ['BMPString', 'CN=aΩ', 0x1e, [0, 0x61, 0x03, 0xa9]],
])('a %s is read as %s', (_, subject, tag, bytes) => {
  expect(subjectWith('2.5.4.3', tag, bytes)).toBe(subject);
});

test('an overlong object id is rejected', () => {
  expect(() => subjectWith(`2.5${'.1'.repeat(64)}`, 0x13, [0x61])).toThrow('not valid DER');
});

function bugOf(use: () => unknown): unknown {
  try {
    use();
    return null;
  } catch (error) {
    return isWalrusError(error) ? null : error;
  }
}

test('any rules are applied or rejected', async () => {
  const part = fc.string({
    unit: fc.constantFrom(...String.raw`a.*+?()[]{}^$|\/,1<>-&`.split(''), '(?i)'),
  });
  const names = certificateNamesOf(SHOP);
  await fc.assert(
    fc.property(part, part, (from, to) => {
      expect(bugOf(() => mappedName(parseMappingRules(`RULE:${from}/${to}/`), names))).toBeNull();
    }),
    { numRuns: 3000 },
  );
});

test('a damaged certificate is read or rejected', () => {
  for (const at of SPIFFE.keys()) {
    const damaged = [0, 0x1e, 0x80, 0xff].map((byte) => SPIFFE.with(at, byte));
    for (const der of [...damaged, SPIFFE.subarray(0, at)])
      expect(bugOf(() => certificateNamesOf(der))).toBeNull();
  }
});
