/** Requests of the admin API to a node's http port (docs/reference/admin-api.md). */
import { ERROR_CODES, WalrusError } from '../base/errors.ts';
import type { ErrorCode } from '../base/errors.ts';
import type { AdminError } from '../protocol/admin/types.ts';
import { sendAdmin } from './adminRequest.ts';
import type { AdminRequest } from './adminRequest.ts';

/** The node may have to ask the metadata leader, and to give up on it. */
const ASK_TIMEOUT_MS = 8000;
/** The leader first downloads a backup's metadata. */
const SLOW_REQUESTS: Readonly<Record<string, number>> = {
  'POST /topic-restores': 65_000,
  'POST /backup/verify': 65_000,
};
const ROOT = '/admin/v1';

/**
 * Sends a request to a node.
 * @param address - `host:port` of its HTTP port.
 * @param content - The body of the request.
 * @throws {WalrusError} The refusal of the node; CONNECTION_FAILED if it does not answer.
 */
export async function askAdmin(
  address: string,
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  content?: unknown,
): Promise<unknown> {
  return (await askForTime(address, method, path, { content })).answer;
}

/**
 * The same with the node's clock, in ms since 1970 and to the half second; NaN if it is not told.
 */
export async function askForTime(
  address: string,
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  options: Pick<AdminRequest, 'content' | 'signal'>,
): Promise<{ readonly answer: unknown; readonly wallMs: number }> {
  const timeoutMs = SLOW_REQUESTS[`${method} ${path}`] ?? ASK_TIMEOUT_MS;
  const request = { address, method, path: `${ROOT}${path}`, timeoutMs, ...options };
  const { status, date, body } = await sendAdmin(request);
  if (status < 300) return { answer: body, wallMs: Date.parse(date) + 500 }; // it has whole seconds
  const { code, message, reason } = body as Partial<AdminError>;
  if (code === undefined || message === undefined || !isKnown(code)) {
    const why = message ?? "is it a node's HTTP port?";
    throw new WalrusError('UNSUPPORTED_VERSION', `${address} returned ${status}: ${why}`, {
      details: { status },
    });
  }
  const advice =
    code === 'NOT_AUTHORIZED'
      ? '; this command reads the token from $WALRUS_ADMIN_TOKEN_FILE, or with a context, from its --admin-token-file'
      : '';
  throw new WalrusError(code, `${message}${advice}`, { details: { reason: reason ?? '' } });
}

/**
 * Reads from a node that may be out of reach.
 * @throws {WalrusError} CONNECTION_FAILED if it does not answer as wanted within the time.
 */
export async function readAdmin(
  address: string,
  path: string,
  timeoutMs: number,
): Promise<unknown> {
  const request = { address, method: 'GET', path: `${ROOT}${path}`, timeoutMs } as const;
  const { status, body } = await sendAdmin(request);
  if (status < 300) return body;
  throw new WalrusError('CONNECTION_FAILED', `${address}${request.path} returned ${status}`);
}

function isKnown(code: string): code is ErrorCode {
  return Object.hasOwn(ERROR_CODES, code);
}
