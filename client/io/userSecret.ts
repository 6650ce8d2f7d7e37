/** Turns the mounted Secret of a WalrusUser into the options of a client. */
import fs from 'node:fs';
import path from 'node:path';
import { NON_EMPTY_STRING, checkArgument } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ClientOptions, SecretClientOptions } from '../clientOptions.ts';
import { readUserBytesSync, unreadable } from './userFile.ts';

/** The Secret decides these. */
const EXCLUDED = ['user', 'token', 'tls', 'allowPlaintextCredentials'] as const;

/**
 * Returns options without `secretDir` as they are. The password and the TLS files are read again
 * for each connection, so a client follows their rotation.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function withSecret(options: ClientOptions | SecretClientOptions): ClientOptions {
  if (!hasSecretDir(options)) return options;
  const { secretDir, ...given } = options;
  checkArgument('Option "secretDir" of connect()', secretDir, NON_EMPTY_STRING);
  const excluded = EXCLUDED.find((name) => (given as Partial<ClientOptions>)[name] !== undefined);
  if (excluded !== undefined)
    throw invalid(`connect() takes either secretDir or ${excluded}, not both`);
  const secret = new MountedSecret(secretDir);
  const addresses = given.addresses ?? [secret.read('address')];
  return { ...given, addresses, ...loginOf(secret, given.password) };
}

/** JavaScript may pass anything, which the check of the options then explains. */
function hasSecretDir(options: unknown): options is SecretClientOptions {
  return (options as Partial<SecretClientOptions> | null | undefined)?.secretDir !== undefined;
}

function loginOf(
  secret: MountedSecret,
  password: ClientOptions['password'],
): Pick<ClientOptions, 'user' | 'password' | 'tls'> {
  const caFile = secret.pathOf('ca.crt');
  if (secret.has('tls.crt')) {
    if (password !== undefined)
      throw invalid(`The user in ${secret.dir} has a certificate, so connect() takes no password`);
    const certFile = secret.pathOf('tls.crt');
    const keyFile = secret.pathOf('tls.key');
    return { tls: { caFile, certFile, keyFile } };
  }
  const user = secret.read('username');
  if (password === undefined && !secret.has('password')) {
    throw invalid(
      `${secret.dir} has no password. If the WalrusUser has spec.password, also pass the option password to connect()`,
    );
  }
  return {
    user,
    password: password ?? ((): string => secret.read('password')),
    tls: secret.has('ca.crt') && { caFile },
  };
}

class MountedSecret {
  readonly dir: string;
  /** From the listing, so that an unreadable `ca.crt` is an error, and never turns TLS off. */
  readonly #keys: readonly string[];

  constructor(dir: string) {
    this.dir = path.resolve(dir);
    try {
      this.#keys = fs.readdirSync(this.dir);
    } catch (error) {
      throw unreadable(this.dir, error);
    }
  }

  has(key: string): boolean {
    return this.#keys.includes(key);
  }

  pathOf(key: string): string {
    return path.join(this.dir, key);
  }

  /** A copy that an editor has saved ends with a line feed. */
  read(key: string): string {
    const text = readUserBytesSync(this.pathOf(key)).toString();
    return text.replace(/\r?\n$/, '');
  }
}

function invalid(message: string): WalrusError {
  return new WalrusError('INVALID_CONFIG', message);
}
