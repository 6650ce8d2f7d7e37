/** The code flow against an issuer that stands in for `fetch`. */
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { calculatePKCECodeChallenge } from 'oauth4webapi';
import { beginSignIn, finishSignIn, renewed } from './oidc.ts';

const SSO = 'https://sso.test';
const LOGIN = 'https://login.test';
const CONSOLE = 'https://ui.test/console/';
const ISSUER = { name: 'corp', url: SSO, clientId: 'ui', scopes: 'openid', tokenOrigin: LOGIN };
const DISCOVERY = {
  issuer: SSO,
  authorization_endpoint: `${LOGIN}/auth`,
  token_endpoint: `${LOGIN}/token`,
};
let respond: () => Response;
let posted: Record<string, string>[];

const tokens = (fields: object) => () =>
  Response.json({ token_type: 'Bearer', expires_in: 60, ...fields });

async function signIn(changes: Record<string, string> = {}) {
  const attempt = await beginSignIn(ISSUER, CONSOLE);
  const sent = new URL(attempt.url).searchParams;
  const query = new URLSearchParams({ code: 'c', state: sent.get('state') ?? '', ...changes });
  return { sent, credentials: await finishSignIn(attempt, query) };
}

beforeEach(() => {
  posted = [];
  respond = tokens({ access_token: 'first', refresh_token: 'r' });
  jest.spyOn(globalThis, 'fetch').mockImplementation((_, init) => {
    if (init?.method === 'GET') return Promise.resolve(Response.json(DISCOVERY));
    posted.push(Object.fromEntries(init?.body as URLSearchParams));
    return Promise.resolve(respond());
  });
});

afterEach(() => void jest.restoreAllMocks());

test('the code is redeemed with the verifier of its challenge', async () => {
  const { sent, credentials } = await signIn();
  expect(credentials.token).toBe('first');
  expect(posted).toMatchObject([{ code: 'c', client_id: 'ui', redirect_uri: CONSOLE }]);
  expect(sent.get('code_challenge')).toBe(
    await calculatePKCECodeChallenge(posted[0]?.['code_verifier'] ?? ''),
  );
});

test.each([
  [{ state: 'other' }, '"state"'],
  [{ iss: LOGIN }, '"iss"'],
  [{ error: 'access_denied', error_description: 'Not assigned' }, 'Not assigned'],
])('a response with %j is not redeemed', async (changes, message) => {
  await expect(signIn(changes)).rejects.toThrow(message);
  expect(posted).toEqual([]);
});

test('a token endpoint that the page may not call is named before the redirect', async () => {
  await expect(beginSignIn({ ...ISSUER, tokenOrigin: SSO }, CONSOLE)).rejects.toThrow(
    `tokenOrigin=${LOGIN}`,
  );
});

test('renewal outlasts an outage, follows rotation, and ends when the issuer rejects it', async () => {
  let { credentials } = await signIn();
  const seen = [];
  for (respond of [
    () => new Response('', { status: 503 }),
    tokens({ access_token: 'second' }),
    tokens({ access_token: 'third', refresh_token: 's' }),
    () => Response.json({ error: 'invalid_grant' }, { status: 400 }),
  ]) {
    credentials = await renewed(credentials);
    seen.push(`${credentials.token} ${credentials.renewal?.refreshToken ?? '-'}`);
  }
  expect(seen).toEqual(['first r', 'second r', 'third s', 'third -']);
});
