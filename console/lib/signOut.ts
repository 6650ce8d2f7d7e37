/** Signing out ends the session on the nodes, and in the other tabs of this console. */
import { TIMEOUT_MS, asApiError, request } from './api.ts';
import { CREDENTIALS_KEY, forgetCredentials, signInProblem } from './credentials.ts';

/** Each tab has its own token, which only that tab can revoke. */
const tabs = new BroadcastChannel(CREDENTIALS_KEY);
tabs.addEventListener('message', () => void endOwnSession());

export function signOut(): void {
  tabs.postMessage('sign out');
  void endOwnSession();
}

async function endOwnSession(): Promise<void> {
  const token = forgetCredentials();
  if (token === '') return;
  const init = { method: 'DELETE', keepalive: true, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const failure = await request('/session', init, token).then(() => null, asApiError);
  // A token that is rejected has ended already.
  if (failure === null || failure.code === 'AUTHENTICATION_FAILED') return;
  signInProblem.set(
    `You are signed out here, but your token stays valid until it expires: ${failure.message}`,
  );
}
