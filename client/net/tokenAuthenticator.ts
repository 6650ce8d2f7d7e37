/** Authenticates one connection with a bearer token, and again before each token expires. */
import { decodeUtf8 } from '../../base/binary/bytes.ts';
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError, messageOf } from '../../base/errors.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponse,
} from '../../protocol/client/authenticate.ts';
import { OAUTHBEARER, bearerMessage } from '../../protocol/oauthBearer.ts';
import type { ClientWorld } from '../world.ts';

/** How long a token or password function may take. */
export const PROVIDER_MS_MAX = 10_000;
const RENEWAL_MS_MIN = 500;

/** A bearer token, a function that returns the current one, or a file that holds it. */
export type TokenSource = string | (() => string | Promise<string>) | { readonly file: string };

type Ask = (request: AuthenticateRequest) => Promise<AuthenticateResponse>;

export class TokenAuthenticator {
  readonly #world: ClientWorld;
  readonly #source: TokenSource;
  readonly #ask: Ask;
  /** The function's timeout, or the next renewal. */
  #timer: Timer | null = null;
  #expiresAtMs = 0;
  #isStopped = false;

  constructor(world: ClientWorld, source: TokenSource, ask: Ask) {
    this.#world = world;
    this.#source = source;
    this.#ask = ask;
  }

  /** Authenticates, and plans the next time. */
  async run(): Promise<void> {
    const { clock } = this.#world;
    const token = await new Promise<string>((resolve, reject) => {
      this.#after(PROVIDER_MS_MAX, () =>
        reject(noToken(`its function took over ${PROVIDER_MS_MAX} ms`)),
      );
      tokenOf(this.#world, this.#source).then(resolve, reject);
    });
    if (this.#isStopped) return;
    const { message } = await this.#ask({ mechanism: OAUTHBEARER, message: bearerMessage(token) });
    this.#expiresAtMs = clock.monotonicMs() + (Number(decodeUtf8(message)) || 0);
    this.#plan();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /**
   * Halving the time left finds a token that is replaced late. If every attempt fails, the node
   * closes the connection, and the next one reports why.
   */
  #plan(): void {
    const leftMs = this.#expiresAtMs - this.#world.clock.monotonicMs();
    this.#after(Math.max(RENEWAL_MS_MIN, leftMs / 2), () => {
      this.run().catch(() => this.#plan());
    });
  }

  #after(delayMs: number, callback: () => void): void {
    this.#timer?.cancel();
    if (!this.#isStopped) this.#timer = this.#world.clock.setTimer(delayMs, callback);
  }
}

/**
 * Returns the current token.
 * @throws {WalrusError} CONNECTION_FAILED if the function fails or the file is empty. That is worth
 *   a retry: the issuer may be down, or the file being written. Otherwise AUTHENTICATION_FAILED.
 */
export async function tokenOf(
  world: Pick<ClientWorld, 'readText'>,
  source: TokenSource,
): Promise<string> {
  let given: unknown = source;
  try {
    if (typeof source === 'function') given = await source();
    else if (typeof source === 'object') given = await world.readText?.(source.file);
  } catch (cause) {
    throw noToken(messageOf(cause), { cause, isFinal: typeof source !== 'function' });
  }
  if (typeof given !== 'string') throw noToken('its function must return a string');
  const token = given.trim();
  if (token === '') throw noToken('it is empty');
  if (/[\s"]/.test(token))
    throw noToken('give only the token itself, without "Bearer", quotes or JSON', {
      isFinal: true,
    });
  return token;
}

function noToken(
  why: string,
  { cause, isFinal = false }: { cause?: unknown; isFinal?: boolean } = {},
): WalrusError {
  const code = isFinal ? 'AUTHENTICATION_FAILED' : 'CONNECTION_FAILED';
  const details = { problem: 'NO_TOKEN', cause: 'AUTHENTICATION_FAILED' };
  return new WalrusError(code, `Cannot get a token: ${why}`, { details, cause });
}

/** Whether a failure is that of a token's or a password's source, and not of a node. */
export function lacksCredentials({ details }: WalrusError): boolean {
  return details['problem'] === 'NO_TOKEN' || details['problem'] === 'NO_PASSWORD';
}
