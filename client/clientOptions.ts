/** The options of a client, with their defaults. */
import { likelyAddresses, parseAddress } from '../base/net/address.ts';
import {
  BOOLEAN,
  NON_EMPTY_STRING,
  STRING,
  checkArgument,
  checkOptions,
  listOf,
  number,
  required,
} from '../base/arguments.ts';
import type { Kind, OptionsOf } from '../base/arguments.ts';
import { WalrusError } from '../base/errors.ts';
import { SIGNAL } from './abort.ts';
import type { Credentials } from './net/credentials.ts';
import { TLS } from './net/tlsOptions.ts';
import type { TlsOptions } from './net/tlsOptions.ts';
import type { TokenSource } from './net/tokenAuthenticator.ts';

/** How to connect to a cluster. Times in ms. */
export interface ClientOptions {
  /** `host:port` of one or more nodes. The client learns the others from them. */
  readonly addresses: readonly string[];
  /** Authenticates as this user. Needs `password`. */
  readonly user?: string;
  /** The password of `user`. A function is called for each new connection. */
  readonly password?: string | (() => string | Promise<string>);
  /**
   * Authenticates with an OIDC token instead. Needs `tls`. A function is called, and a `{ file }`
   * read, for each new connection and again before the token expires.
   */
  readonly token?: TokenSource;
  /** Sends a token without TLS, for a service mesh that encrypts the connection. Default false. */
  readonly allowPlaintextCredentials?: boolean;
  /** The name of the program, for the nodes' logs. */
  readonly clientName?: string;
  /** Connection timeout per node, default 3 s. */
  readonly connectTimeoutMs?: number;
  /** Request timeout, including retries, default 15 s. */
  readonly requestTimeoutMs?: number;
  /** Request timeout until a node first responds, default `requestTimeoutMs`. */
  readonly firstContactMs?: number;
  /** Whether and how to use TLS, default false. */
  readonly tls?: boolean | TlsOptions;
  /** Calls `abort` on the client. */
  readonly signal?: AbortSignal | undefined;
}

/** How to connect as a WalrusUser on Kubernetes. */
export interface SecretClientOptions extends Omit<
  ClientOptions,
  'addresses' | 'user' | 'password' | 'token' | 'tls' | 'allowPlaintextCredentials'
> {
  /** Where the user's Secret is mounted. It has the address, the CA and the credentials. */
  readonly secretDir: string;
  /** Replaces the address in the Secret, for an external listener. */
  readonly addresses?: readonly string[];
  /** For a user with `spec.password`, whose Secret has none. */
  readonly password?: string | (() => string | Promise<string>);
}

/** The checked options, with all defaults. */
type ClientSettings = Required<
  Omit<ClientOptions, 'user' | 'password' | 'token' | 'signal' | 'allowPlaintextCredentials'>
> & {
  readonly credentials: Credentials | undefined;
};

type GivenCredentials = {
  readonly [Name in 'user' | 'password' | 'token' | 'tls' | 'allowPlaintextCredentials']?:
    | ClientOptions[Name]
    | undefined;
};

const DEFAULTS = {
  clientName: 'walrus-client',
  connectTimeoutMs: 3000,
  requestTimeoutMs: 15_000,
  firstContactMs: Infinity,
  tls: false,
} as const;

const ADDRESS: Kind = {
  wanted: 'HOST:PORT of a node',
  accepts: (value) => typeof value === 'string' && addressOf(value) !== undefined,
  suggest: (value) => {
    if (typeof value !== 'string') return undefined;
    const likely = likelyAddresses(value).map((each) => `"${each}"`);
    return likely.length === 0 ? undefined : likely.join(', ');
  },
};

/** Checked by `credentialsOf`, whose message does not have the value. */
const ANYTHING: Kind = { wanted: 'a string or a function', accepts: () => true };
/** The options for authentication. */
export const CREDENTIALS = {
  user: NON_EMPTY_STRING,
  password: ANYTHING,
  token: ANYTHING,
  allowPlaintextCredentials: BOOLEAN,
} as const;

type GivenOptions = ClientOptions & { readonly secretDir?: string };

const OPTIONS: OptionsOf<GivenOptions> = {
  call: 'connect()',
  main: 'addresses',
  kinds: {
    addresses: required(listOf('addresses', ADDRESS)),
    // `connect` has already replaced it. It is listed for the hint about a misspelled name.
    secretDir: NON_EMPTY_STRING,
    ...CREDENTIALS,
    clientName: STRING,
    connectTimeoutMs: number(0),
    requestTimeoutMs: number(0),
    firstContactMs: number(0, Infinity),
    tls: TLS,
    signal: SIGNAL,
  },
};

/**
 * Checks the options and adds the defaults.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function settingsOf(options: ClientOptions): ClientSettings {
  const { user, password, token, ...settings } = {
    ...DEFAULTS,
    ...checkOptions<GivenOptions>(OPTIONS, options),
  };
  return {
    ...settings,
    addresses: settings.addresses.map((each) => addressOf(each) ?? each),
    credentials: credentialsOf('connect()', { ...settings, user, password, token }),
  };
}

/**
 * Checks a user and a password, which belong together, or a token.
 * @returns undefined without either.
 * @throws {WalrusError} INVALID_CONFIG, without the password in its message.
 */
export function credentialsOf(call: string, given: GivenCredentials): Credentials | undefined {
  const { user, password, token } = given;
  if (token !== undefined) {
    const problem = tokenProblem(given);
    if (problem === null) return { token };
    throw new WalrusError('INVALID_CONFIG', `${call} ${problem}`);
  }
  const isPassword =
    typeof password === 'function' || (typeof password === 'string' && password !== '');
  if (user === undefined && password === undefined) return undefined;
  if (user !== undefined && isPassword) return { user, password };
  const message = `${call} needs both user and password (a string or a function) to authenticate`;
  throw new WalrusError('INVALID_CONFIG', message);
}

function tokenProblem({
  user,
  password,
  token,
  tls = false,
  allowPlaintextCredentials = false,
}: GivenCredentials): string | null {
  if ((user ?? password) !== undefined) return 'takes a token or a user, not both';
  if (tls === false && !allowPlaintextCredentials)
    return 'sends the token itself, so it needs the option tls';
  const text = typeof token === 'object' ? (token as { file?: unknown } | null)?.file : token;
  const isValid = typeof token === 'function' || NON_EMPTY_STRING.accepts(text);
  return isValid ? null : 'needs a string, a function or { file } as the token';
}

/**
 * Checks the address of one node.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function checkAddress(what: string, address: string): string {
  checkArgument(what, address, ADDRESS);
  return addressOf(address) ?? address;
}

/**
 * An address in the form that is used to connect; undefined if it is invalid. An IPv6 address may
 * be written without brackets.
 */
function addressOf(text: string): string | undefined {
  const address = text.trim();
  if (parseAddress(address) !== undefined) return address;
  const bracketed = address.replace(
    /^([\da-f:.]*::[\da-f:.]*|(?:[\da-f]+:){7}[\da-f]+):(\d+)$/i,
    '[$1]:$2',
  );
  return parseAddress(bracketed) === undefined ? undefined : bracketed;
}
