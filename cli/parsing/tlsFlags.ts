/** The flags for TLS that every command takes, and their environment variables. */
import type { TlsOptions } from '../../client/index.ts';
import type { FlagSpec } from '../command.ts';
import { UsageError } from './usageError.ts';

const FILES = {
  'tls-ca-file': {
    option: 'caFile',
    description: 'CA certificates (PEM) for verifying the nodes.',
  },
  'tls-cert-file': {
    option: 'certFile',
    description: 'Client certificate for mTLS.',
  },
  'tls-key-file': { option: 'keyFile', description: 'The private key of that certificate.' },
  'tls-server-name': {
    option: 'serverName',
    description: 'Expected host name in node certificates, if it differs from the address.',
  },
} as const satisfies Record<string, { option: keyof TlsOptions; description: string }>;

const NAMES = Object.keys(FILES) as (keyof typeof FILES)[];

export const TLS_FLAGS: Readonly<Record<string, FlagSpec>> = {
  tls: {
    kind: 'switch',
    description: 'Connects with TLS. Implied by the other TLS flags.',
    default: '$WALRUS_TLS (true or false)',
  },
  ...Object.fromEntries(
    NAMES.map((name) => [
      name,
      {
        kind: 'text',
        value: name === 'tls-server-name' ? 'HOST' : 'FILE',
        description: FILES[name].description,
        default: `$${variableOf(name)}`,
      } satisfies FlagSpec,
    ]),
  ),
};

/**
 * How to connect with TLS; null: without it. The variables for files also belong to nodes, so they
 * alone do not turn it on.
 * @throws {UsageError} if WALRUS_TLS is neither true nor false.
 */
export function tlsOf(
  flags: ReadonlyMap<string, readonly string[]>,
  environment: Readonly<Record<string, string | undefined>>,
): TlsOptions | null {
  const word = environment['WALRUS_TLS']?.trim().toLowerCase() ?? '';
  if (!['', 'true', 'false'].includes(word)) {
    throw new UsageError(`The variable WALRUS_TLS must be true or false, not "${word}"`);
  }
  const isGiven = ['tls', ...NAMES].some((name) => flags.has(name));
  if (!isGiven && word !== 'true') return null;
  const options = NAMES.flatMap((name) => {
    const value = flags.get(name)?.at(-1) ?? environment[variableOf(name)] ?? '';
    return value === '' ? [] : [[FILES[name].option, value]];
  });
  return Object.fromEntries(options) as TlsOptions;
}

/** The variable that gives a flag its default. */
export function variableOf(flag: string): string {
  return `WALRUS_${flag.replaceAll('-', '_').toUpperCase()}`;
}

/** Of the command that runs. Set by the dispatcher. */
let present: TlsOptions | null = null;

export function setPresentTls(tls: TlsOptions | null): void {
  present = tls;
}

/** How the command that runs connects, also to the http ports of nodes. */
export function presentTls(): TlsOptions | null {
  return present;
}
