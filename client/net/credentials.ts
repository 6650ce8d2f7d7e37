/** Signing in on a new connection, so that the node knows who sends what follows. */
import { WalrusError, isWalrusError, messageOf } from '../../base/errors.ts';
import { firstOf } from '../../base/scheduling/firstOf.ts';
import type { Clock } from '../../base/system/clock.ts';
import { randomHex } from '../../base/system/random.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponse,
} from '../../protocol/client/authenticate.ts';
import { isSignedBy, provePassword, startScram } from '../../protocol/scram.ts';
import type { ClientWorld } from '../world.ts';
import { PROVIDER_MS_MAX, type TokenSource } from './tokenAuthenticator.ts';

const MECHANISM = 'SCRAM-SHA-256';
const NONCE_BYTES = 18;

export type Credentials = UserPassword | { readonly token: TokenSource };

interface UserPassword {
  readonly user: string;
  /** A function is asked for each new connection. */
  readonly password: string | (() => string | Promise<string>);
}

/** The connection to authenticate. */
interface Link {
  readonly ask: (request: AuthenticateRequest) => Promise<AuthenticateResponse>;
  /** Resolves when it has ended. */
  readonly closed: Promise<unknown>;
}

/**
 * Proves to a node that this side knows the password, and lets the node prove the same.
 * @throws {WalrusError} AUTHENTICATION_FAILED, and what `ask` throws.
 */
export async function authenticate(
  { scram, random, clock }: ClientWorld,
  { user, password }: UserPassword,
  { ask, closed }: Link,
): Promise<void> {
  if (scram === undefined) throw failed('this environment has no cryptography');
  const given = await passwordOf(withTimeout(password, clock, closed));
  const start = startScram(user, randomHex(random, NONCE_BYTES));
  const challenge = await ask({ mechanism: MECHANISM, message: start.message });
  const proof = provePassword(scram, MECHANISM, { start, password: given }, challenge.message);
  const last = await ask({ mechanism: MECHANISM, message: proof.message });
  if (last.isDone && isSignedBy(proof, last.message)) return;
  throw failed("the node's SCRAM signature is invalid: it may not belong to the cluster");
}

/** No request's timeout runs before its connection is ready, so this wait needs its own. */
function withTimeout(
  password: UserPassword['password'],
  clock: Clock,
  closed: Link['closed'],
): UserPassword['password'] {
  // The CLI marks its function, which may wait for a person.
  if (typeof password === 'string' || 'isInteractive' in password) return password;
  return async () => {
    const given = Promise.resolve(password());
    if (await firstOf(clock, PROVIDER_MS_MAX, [given, closed])) return await given;
    throw new Error(`its function took over ${PROVIDER_MS_MAX} ms`);
  };
}

/**
 * Returns the current password.
 * @throws {WalrusError} CONNECTION_FAILED if the function fails. That is worth a retry, since a
 * secret store may be down, unless the function's own error says otherwise. Then, and for an empty
 * password, AUTHENTICATION_FAILED.
 */
export async function passwordOf(password: UserPassword['password']): Promise<string> {
  try {
    const given: unknown = typeof password === 'string' ? password : await password();
    if (typeof given === 'string' && given !== '') return given;
  } catch (cause) {
    const why = messageOf(cause);
    if (isWalrusError(cause) && !cause.retriable)
      throw failed(`there is no password: ${why}`, cause);
    const details = { problem: 'NO_PASSWORD', cause: 'AUTHENTICATION_FAILED' };
    throw new WalrusError('CONNECTION_FAILED', `Cannot get a password: ${why}`, { details, cause });
  }
  throw failed('the password function must return a non-empty string');
}

function failed(reason: string, cause?: unknown): WalrusError {
  return new WalrusError('AUTHENTICATION_FAILED', `Cannot authenticate: ${reason}`, { cause });
}
