import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { Clock } from '../../../base/system/clock.ts';
import { SILENT } from '../../../base/system/log.ts';
import { MIB } from '../../../base/units.ts';
import { oidcIssuers } from '../../config/oidcIssuers.ts';
import type { TokenVerifier } from '../../security/tokenVerifier.ts';
import { FRESH_MS, STALE_MS_MAX } from './issuerKeys.ts';
import { oidcVerifier } from './oidcVerifier.ts';
import { TestIssuer } from './testing/testIssuer.ts';

const FINAL = { code: 'AUTHENTICATION_FAILED', retriable: false };
const ANN = { user: 'corp:ann' };
let corp: TestIssuer;
let mail: TestIssuer;
let verify: TokenVerifier;
let nowMs = 0;

/** Timers skip ahead. */
const clock: Clock = {
  monotonicMs: () => nowMs,
  wallMs: () => Date.now(),
  defer: (callback) => void setImmediate(callback),
  setTimer(delayMs, callback) {
    const handle = setImmediate(() => {
      nowMs += delayMs;
      callback();
    });
    return { cancel: () => clearImmediate(handle) };
  },
};
const inSeconds = (seconds: number) => Date.now() / 1000 + seconds;

beforeEach(async () => {
  corp = await new TestIssuer().start();
  mail = await new TestIssuer().start();
  const parsed = oidcIssuers('').parse([corp.setting(), `${mail.setting('mail')};userClaim=email`]);
  verify = await oidcVerifier(parsed.ok ? parsed.value : [], { clock, logger: SILENT });
});

afterEach(() => {
  corp.stop();
  mail.stop();
});

test('each issuer has its own users', async () => {
  expect(await verify(corp.token({ aud: ['x', 'walrus'], nbf: inSeconds(30) }))).toMatchObject(ANN);
  expect((await verify(mail.token({ email: 'a@b.example' }))).user).toBe('mail:a@b.example');
  expect((await verify(mail.token({ email: 'corp:ann' }))).user).toBe('mail:corp:ann');
});

test.each<[string, () => string, string]>([
  ['has just expired', () => corp.token({ exp: inSeconds(-1) }), 'expired'],
  ['expired long ago', () => corp.token({ exp: 1 }), 'expired'],
  ['never expires', () => corp.token({ exp: undefined }), '"exp"'],
  ['is not valid yet', () => corp.token({ nbf: inSeconds(500) }), '"nbf"'],
  ['is unsigned', () => corp.token({}, { alg: 'none' }).replace(/[^.]+$/, ''), '"alg"'],
  ['lacks its signature', () => corp.token().replace(/[^.]+$/, ''), 'signature'],
  ['has a symmetric algorithm', () => corp.token({}, { alg: 'HS256' }), '"alg"'],
  [
    'is from another issuer',
    () => corp.token({ iss: `${corp.url}/other` }),
    'not trusted (iss: http:',
  ],
  [
    "has another issuer's key",
    () => mail.token({ iss: corp.url }, { kid: undefined }),
    'signature',
  ],
  ['is for another audience', () => corp.token({ aud: 'vault' }), 'audience (aud: vault)'],
  ['has no audience', () => corp.token({ aud: undefined }), 'audience'],
  ['has no subject', () => corp.token({ sub: 7 }), 'no claim sub'],
  ['has an invalid subject', () => corp.token({ sub: 'a\nb' }), 'control character'],
  ['has an unverified address', () => mail.token({ email: 'a@b', email_verified: false }), 'verif'],
  ['is too long', () => corp.token({ more: 'x'.repeat(MIB) }), 'too long'],
  ['is no JWT', () => 'x', 'not a signed JWT'],
])('a token that %s is rejected', async (_, token, reason) => {
  const message: unknown = expect.stringContaining(reason);
  await expect(verify(token())).rejects.toMatchObject({ ...FINAL, message });
});

/** Verifies a token with entries that all name one issuer. */
async function verifyWith(entries: readonly string[], claims: object) {
  const parsed = oidcIssuers('').parse(entries.map((entry) => `url=${corp.url};${entry}`));
  const own = await oidcVerifier(parsed.ok ? parsed.value : [], { clock, logger: SILENT });
  const { user, groups } = await own(corp.token(claims));
  return [user, ...groups].join(' ');
}

const KEYCLOAK = [
  'name=corp;audience=walrus;userClaim=email;groupsClaim=groups',
  'name=apps;audience=walrus;userClaim=client_id;groupsClaim=realm_access.roles',
];
const COGNITO = [
  'name=corp;audienceClaim=scope;audience=walrus/use;userClaim=username;groupsClaim=cognito:groups',
  'name=apps;audienceClaim=scope;audience=walrus/use',
];
const ENTRA = ['name=corp;audience=walrus;userClaim=oid;groupsClaim=roles'];
const OKTA = ['name=corp;audience=walrus;groupsClaim=groups'];
const SCOPED = {
  aud: undefined,
  scope: 'openid walrus/use',
  client_id: 'abc',
  token_use: 'access',
};

test.each<[string, string[], object]>([
  ['corp:a@b Group:corp:/x/y', KEYCLOAK, { email: 'a@b', groups: ['/x/y', ''] }],
  [
    'apps:shop Group:apps:r',
    KEYCLOAK,
    { client_id: 'shop', email_verified: false, realm_access: { roles: ['r'] } },
  ],
  ['corp:al Group:corp:x', COGNITO, { ...SCOPED, username: 'al', 'cognito:groups': ['x'] }],
  ['apps:abc', COGNITO, { ...SCOPED, sub: 'abc', groups: ['ignored'] }],
  [
    'corp:1-2 Group:corp:Read',
    ENTRA,
    { oid: '1-2', roles: ['Read'], _claim_names: { groups: 'src1' } },
  ],
  ['corp:ann Group:corp:my team', OKTA, { cid: '0oa', groups: 'my team' }],
])('one issuer serves people and services: %s', async (expected, entries, claims) => {
  expect(await verifyWith(entries, claims)).toBe(expected);
});

test.each<[string, string[], object]>([
  ['not verified', KEYCLOAK, { email: 'a@b', email_verified: false, client_id: 'shop' }],
  ['no claim email', KEYCLOAK, { azp: 'shop' }],
  ['another audience (scope', COGNITO, { ...SCOPED, scope: 'walrus/user' }],
  ['set audienceClaim', OKTA, { ...SCOPED, client_id: 'walrus' }],
  ['too many', OKTA, { _claim_names: { groups: 'src1' } }],
  ['too many', OKTA, { hasgroups: true }],
  ['not a list of names', OKTA, { groups: [{ name: 'x' }] }],
])('no entry accepts a doubtful token: %s', async (reason, entries, claims) => {
  await expect(verifyWith(entries, claims)).rejects.toThrow(reason);
});

test('a new key works at once, and a withdrawn one until the next fetch', async () => {
  await verify(corp.token());
  corp.rotate();
  const token = corp.token();
  expect(await verify(token)).toMatchObject(ANN);
  corp.rotate();
  expect(await verify(token)).toMatchObject(ANN);
  nowMs += FRESH_MS + 1;
  await expect(verify(token)).rejects.toMatchObject(FINAL);
});

test('tokens with unknown keys share a fetch', async () => {
  await verify(corp.token());
  const perFetch = corp.requestCount;
  const tokens = Array.from({ length: 50 }, (_, kid) => corp.token({}, { kid: String(kid) }));
  await Promise.allSettled(tokens.map(verify));
  expect(corp.requestCount).toBe(2 * perFetch);
});

test('while the issuer is down, known keys work for a day, and no failure is final', async () => {
  const known = corp.token();
  await verify(known);
  corp.status = 503;
  corp.rotate();
  nowMs += FRESH_MS + 1;
  expect(await verify(known)).toMatchObject(ANN);
  await expect(verify(corp.token())).rejects.toMatchObject({ retriable: true });
  nowMs += STALE_MS_MAX;
  await expect(verify(known)).rejects.toMatchObject({ retriable: true });
  corp.status = 200;
  expect(await verify(corp.token())).toMatchObject(ANN);
});

test.each([
  ['too large', { padding: 'x'.repeat(MIB) }],
  ['of another issuer', { issuer: 'other' }],
  ['without keys', { keys: 7 }],
])('a response that is %s counts as an outage', async (_, overrides) => {
  corp.overrides = overrides;
  await expect(verify(corp.token())).rejects.toMatchObject({ retriable: true });
});

test('keys are not fetched from an unsafe URL that discovery names', async () => {
  // The same server, in a spelling that does not count as loopback.
  corp.overrides = { jwks_uri: `${corp.url.replace('127.0.0.1', '127.1')}/keys` };
  await expect(verify(corp.token())).rejects.toMatchObject({ retriable: true });
  expect(corp.requestCount).toBe(1);
});

test("without a url, only the issuer of the node's own token is trusted", async () => {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-oidc-'));
  const file = path.join(directory.path, 'token');
  const parsed = oidcIssuers('').parse([
    `name=corp;audience=walrus;jwksUrl=${corp.url}/keys;tokenFile=${file}`,
  ]);
  const open = () => oidcVerifier(parsed.ok ? parsed.value : [], { clock, logger: SILENT });
  await expect(open()).rejects.toThrow(`Cannot use the token ${file}`);
  fs.writeFileSync(file, corp.token({ iss: undefined }));
  await expect(open()).rejects.toThrow('it names no issuer');
  fs.writeFileSync(file, `${corp.token({ iss: 'cluster' })}\n`);
  const own = await open();
  expect(await own(corp.token({ iss: 'cluster' }))).toMatchObject(ANN);
  await expect(own(corp.token())).rejects.toThrow('its issuer is not trusted');
});

test.each([
  'name=a;url=http://sso.example;audience=w',
  'name=a;url=http://localhost.example;audience=w',
  'name=a;url=https://sso.example',
  'name=a;url=https://sso.example;audience=w;scopes=openid',
  'name=a;url=https://sso.example;audience=w;clientId=c;tokenOrigin=https://a.example/token',
  'name=a:b;url=https://sso.example;audience=w',
  'name=a;url=https://sso.example;audience=w;claim=email',
  'name=a;url=https://sso.example;audience=w;tokenFile=token',
  'name=a;url=https://a.example;audience=w,name=a;url=https://b.example;audience=w',
])('the setting %s is rejected', (text) => {
  expect(oidcIssuers('').parse([text]).ok).toBe(false);
});
