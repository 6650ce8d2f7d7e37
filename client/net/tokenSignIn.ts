/** Authenticates one connection with a bearer token, and again before each token expires. */
import { decodeUtf8 } from '../../base/bytes.ts';
import type { Timer } from '../../base/clock.ts';
import { WalrusError, messageOf } from '../../base/errors.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponse,
} from '../../protocol/client/authenticate.ts';
import { OAUTHBEARER, bearerMessage } from '../../protocol/oauthBearer.ts';
import type { ClientWorld } from '../world.ts';

/** How long a token function may take. */
const PROVIDER_MS_MAX = 10_000;
const RENEWAL_MS_MIN = 500;

/** A bearer token, a function that returns the current one, or a file that holds it. */
export type TokenSource = string | (() => string | Promise<string>) | { readonly file: string };

type Ask = (request: AuthenticateRequest) => Promise<AuthenticateResponse>;

export class TokenSignIn {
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
        reject(new Error(`there is no token after ${PROVIDER_MS_MAX} ms`)),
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
 * @throws {Error} if the function fails or the file is empty. That is worth a retry: the issuer
 *   may be down, or the file being written. AUTHENTICATION_FAILED if the file cannot be read.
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
    const message = `there is no token: ${messageOf(cause)}`;
    if (typeof source === 'function') throw new Error(message, { cause });
    throw new WalrusError('AUTHENTICATION_FAILED', `Cannot authenticate: ${message}`, { cause });
  }
  if (typeof given === 'string' && given.trim() !== '') return given.trim();
  throw new Error('the token is empty, or not a string');
}
