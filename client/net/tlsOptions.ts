/** The options of a client for TLS. */
import { NON_EMPTY_STRING, OBJECT, checkOptions } from '../../base/arguments.ts';
import type { Kind, OptionsOf } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';

/** How to secure connections. Files are in PEM, and are read again for each new connection. */
export interface TlsOptions {
  /** CA certificates for verifying the nodes. Default: the CAs that Node.js trusts. */
  readonly caFile?: string;
  /** The same as a text in PEM, instead of a file. */
  readonly ca?: string;
  /** The client certificate for mTLS. */
  readonly certFile?: string;
  /** The private key of `certFile`. */
  readonly keyFile?: string;
  /** The expected host name in node certificates. Default: the host of each address. */
  readonly serverName?: string;
}

const OPTIONS: OptionsOf<TlsOptions> = {
  call: 'tls',
  main: 'caFile',
  kinds: {
    caFile: NON_EMPTY_STRING,
    ca: NON_EMPTY_STRING,
    certFile: NON_EMPTY_STRING,
    keyFile: NON_EMPTY_STRING,
    serverName: NON_EMPTY_STRING,
  },
};

export const TLS: Kind = {
  wanted: 'true, false or an object',
  accepts: (value) => typeof value === 'boolean' || OBJECT.accepts(value),
};

/**
 * Checks what `TLS` has accepted.
 * @returns null if TLS is off.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function checkTls(tls: boolean | TlsOptions): TlsOptions | null {
  if (typeof tls === 'boolean') return tls ? {} : null;
  const options = checkOptions(OPTIONS, tls);
  if (options.ca === undefined || options.caFile === undefined) return options;
  throw new WalrusError('INVALID_CONFIG', 'The option tls takes either ca or caFile, not both');
}
