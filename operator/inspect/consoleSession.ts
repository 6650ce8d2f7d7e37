/** Signs in to the console through a port-forward, so that the browser gets only a token. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { json } from 'node:stream/consumers';
import type { Token } from '../../protocol/http/access.ts';
import type { ConsoleTarget } from './consoleTarget.ts';
import type { Login } from './firstLogin.ts';

const TIMEOUT_MS = 15_000;

/**
 * @param address - `host:port` of the port-forward.
 * @returns the session's token.
 * @throws {Error} with the node's reason.
 */
export async function openSession(
  { scheme, serverName }: Pick<ConsoleTarget, 'scheme' | 'serverName'>,
  address: string,
  { username: user, password, ca }: Login,
): Promise<string> {
  const url = `${scheme}://${address}/api/v1/session`;
  const options = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    agent: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  const request =
    scheme === 'http'
      ? http.request(url, options)
      : https.request(url, { ...options, ca, servername: serverName });
  request.end(JSON.stringify({ user, password }));
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  const { token, message } = (await json(response)) as Partial<Token> & { message?: string };
  if (token === undefined) throw new Error(message ?? `status ${response.statusCode}`);
  return token;
}
