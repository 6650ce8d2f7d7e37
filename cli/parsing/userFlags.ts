/** The flags with which every command signs in. What reads the password is loaded when needed. */
import process from 'node:process';
import { WalrusError, messageOf } from '../../base/errors.ts';
import type { Environment, FlagSpec, Given, AuthOptions } from '../command.ts';
import { isGiven, textOf } from '../command.ts';
import { UsageError } from './usageError.ts';

export const USER_FLAGS: Readonly<Record<string, FlagSpec>> = {
  user: {
    kind: 'text',
    value: 'NAME',
    description: 'Authenticates as this user.',
    default: '$WALRUS_USER',
  },
  'password-file': {
    kind: 'text',
    value: 'FILE',
    description: 'A file with the password of that user.',
    default: '$WALRUS_PASSWORD, $WALRUS_PASSWORD_FILE, or a prompt',
  },
  'token-file': {
    kind: 'text',
    value: 'FILE',
    description: 'A file with an OIDC token, in place of a user. Needs TLS.',
    default: '$WALRUS_TOKEN or $WALRUS_TOKEN_FILE',
  },
  'allow-plaintext-credentials': {
    kind: 'switch',
    description: 'Sends credentials without TLS, for a service mesh that encrypts them.',
  },
};

/**
 * @param isAtPrompt - Whether standard input belongs to the prompt.
 * @returns null if no user or token is named.
 * @throws {UsageError} for a password without a user.
 */
export function parseAuthOptions(
  given: Given,
  isAtPrompt: boolean,
  env: Environment,
): AuthOptions | null {
  const token = tokenOf(given, env);
  const consent = isGiven(given, 'allow-plaintext-credentials') && {
    allowPlaintextCredentials: true,
  };
  if (token !== undefined) return { token, ...consent };
  const user = textOf(given, 'user') ?? env['WALRUS_USER'] ?? '';
  const file = textOf(given, 'password-file');
  if (user === '') {
    if (file === undefined) return null;
    throw new UsageError('--password-file needs --user');
  }
  let known: Promise<string> | null = null;
  const ask = (): Promise<string> =>
    (known ??= passwordOf(user, file, isAtPrompt, env).catch(failWithoutRetry));
  // Without the mark, the client would time out a person at the prompt.
  return { user, ...consent, password: Object.assign(ask, { isInteractive: true }) };
}

/** The client would retry any other error of a password function. */
function failWithoutRetry(cause: unknown): never {
  throw new WalrusError('AUTHENTICATION_FAILED', messageOf(cause), { cause });
}

/** Flags take precedence over variables, and among variables a user does. */
function tokenOf(given: Given, env: Environment): AuthOptions['token'] {
  const file = textOf(given, 'token-file');
  const hasUser = ['user', 'password-file'].some((flag) => given.flags.has(flag));
  if (file !== undefined) {
    if (hasUser) throw new UsageError('Give --token-file or --user, not both');
    return { file };
  }
  const [user, token, usual] = ['USER', 'TOKEN', 'TOKEN_FILE'].map(
    (name) => env[`WALRUS_${name}`] || undefined,
  );
  if (hasUser || user !== undefined) return undefined;
  return token ?? (usual === undefined ? undefined : { file: usual });
}

/** Asks once, however many connections need it. */
async function passwordOf(
  user: string,
  file: string | undefined,
  isAtPrompt: boolean,
  env: Environment,
): Promise<string> {
  const { onlyLine, passwordIn, unseen } = await import('../input/newPassword.ts');
  if (file !== undefined) return passwordIn(file, isAtPrompt);
  const given = env['WALRUS_PASSWORD'] ?? '';
  if (given !== '') return onlyLine(given, '$WALRUS_PASSWORD');
  const usual = env['WALRUS_PASSWORD_FILE'] ?? '';
  if (usual !== '') return passwordIn(usual, isAtPrompt);
  if (!process.stdin.isTTY || isAtPrompt) {
    const otherwise = env === process.env ? ', or set WALRUS_PASSWORD' : '';
    throw new UsageError(`The password of ${user} is needed: give --password-file${otherwise}`);
  }
  const say = (text: string): void => void process.stderr.write(text);
  return await unseen({ input: process.stdin, say }, (ask) => ask(`Password of ${user}: `));
}

/** Of the command that runs. Set by the dispatcher. */
let present: Environment = process.env;

export function setPresentEnvironment(env: Environment): void {
  present = env;
}

/** Where the command that runs finds its admin token. */
export function presentEnvironment(): Environment {
  return present;
}
