/** The user's token, which lasts for the browser tab. */
import { renewed, revoke } from './oidc.ts';
import type { Credentials } from './oidc.ts';
import { Store } from './store.ts';

/** With any prefix under which a proxy serves it. */
export const CONSOLE_URL = new URL('.', location.href).href;
/** Several clusters may share an origin, and must not get each other's tokens. */
export const CREDENTIALS_KEY = `walrus.credentials ${CONSOLE_URL}`;

/** Changes with the user, but not when a token is renewed. */
export const signInCount = new Store(0);
/** Why the last sign-in failed or ended; empty if there is nothing to tell. */
export const signInProblem = new Store('');

let credentials = JSON.parse(
  sessionStorage.getItem(CREDENTIALS_KEY) ?? '{"token":""}',
) as Credentials;
/** Requests share it, because a refresh token may work only once. */
let renewing: Promise<void> | null = null;

function keep(next: Credentials): void {
  credentials = next;
  sessionStorage.setItem(CREDENTIALS_KEY, JSON.stringify(next));
}

/** Continues as another user. */
export function setCredentials(next: Credentials): void {
  keep(next);
  signInProblem.set('');
  signInCount.set(signInCount.get() + 1);
}

/** Drops this tab's token, and returns it. The user stays signed in at the issuer. */
export function forgetCredentials(): string {
  const { token } = credentials;
  void revoke(credentials);
  setCredentials({ token: '' });
  return token;
}

/** Signs out, unless the token has been replaced since. */
export function tokenRejected(token: string, reason: string): void {
  if (token === '' || token !== credentials.token) return;
  setCredentials({ token: '' });
  // The node says the same of any token that it does not know, but this one has worked before.
  const hasEnded = reason.includes('invalid user name or token');
  signInProblem.set(hasEnded ? 'Your session has ended. Sign in again.' : reason);
}

/** Renews on demand, because timers stop while a laptop sleeps. */
export async function currentToken(): Promise<string> {
  const before = credentials;
  if (Date.now() < (before.renewal?.dueAtMs ?? Infinity)) return before.token;
  await (renewing ??= renewed(before).then((next) => {
    renewing = null;
    if (credentials === before) keep(next);
  }));
  return credentials.token;
}
