/** Takes over the session that `kubectl walrus console` has opened. */
import { CONSOLE_URL, setCredentials } from '../lib/credentials.ts';

/** Signs in with the token in the URL's fragment, and removes it from the history. */
export function acceptHandover(): void {
  if (!location.hash.startsWith('#token=')) return;
  const token = new URLSearchParams(location.hash.slice(1)).get('token') ?? '';
  history.replaceState(null, '', CONSOLE_URL);
  dispatchEvent(new Event('hashchange'));
  // On a shared host, a link could otherwise sign somebody in as its author.
  if (location.hostname === '127.0.0.1') setCredentials({ token });
}
