/** Sends the browser to an issuer, and brings it back to the page that it was on. */
import { messageOf } from '../../base/errors.ts';
import type { SignInIssuer } from '../../protocol/http/access.ts';
import { CONSOLE_URL, setCredentials, signInProblem } from '../lib/credentials.ts';
import { beginSignIn, finishSignIn } from '../lib/oidc.ts';
import type { Attempt } from '../lib/oidc.ts';

const KEY = `walrus.attempt ${CONSOLE_URL}`;

/** Leaves the console. */
export async function redirectTo(issuer: SignInIssuer): Promise<null> {
  const attempt = await beginSignIn(issuer, CONSOLE_URL);
  sessionStorage.setItem(KEY, JSON.stringify({ ...attempt, hash: location.hash }));
  location.assign(attempt.url);
  return null;
}

/** Signs in, if the URL has an issuer's response. */
export async function finishRedirect(): Promise<void> {
  const query = new URLSearchParams(location.search);
  if (!query.has('state')) return;
  const attempt = JSON.parse(sessionStorage.getItem(KEY) ?? 'null') as
    | (Attempt & { hash: string })
    | null;
  sessionStorage.removeItem(KEY);
  history.replaceState(null, '', CONSOLE_URL + (attempt?.hash ?? ''));
  dispatchEvent(new Event('hashchange'));
  try {
    if (attempt === null) throw new Error('This sign-in did not begin in this tab: try again');
    setCredentials(await finishSignIn(attempt, query));
  } catch (error) {
    signInProblem.set(messageOf(error));
  }
}
