/**
 * The identity that kubectl takes from a user of a kubeconfig. The client library ignores several
 * of its fields, and so could act with more rights than kubectl has. Pure.
 * @see tools/clientcmd and transport/round_trippers.go in k8s.io/client-go
 */
import path from 'node:path';
import type { User } from '@kubernetes/client-node';

/** A user as the file has it. */
export interface UserFields {
  readonly token?: string;
  readonly tokenFile?: string;
  readonly username?: string;
  readonly password?: string;
  readonly 'client-certificate'?: string;
  readonly 'client-certificate-data'?: string;
  readonly 'client-key'?: string;
  readonly 'client-key-data'?: string;
  readonly exec?: { readonly command?: string } | null;
  readonly 'auth-provider'?: { readonly name?: string } | null;
  readonly as?: string;
  readonly 'as-uid'?: string;
  readonly 'as-groups'?: readonly string[] | null;
  readonly 'as-user-extra'?: Readonly<Record<string, readonly string[]>> | null;
}

/** A user for the client library, and what `Credentials` adds to its requests. */
export interface Identity extends User {
  /** It takes precedence over `token` while it can be read. */
  readonly tokenFile?: string;
  /** The values of headers, by their names. */
  readonly impersonation?: Readonly<Record<string, readonly string[]>>;
}

export interface DeclaredUser {
  readonly name: string;
  readonly fields: UserFields;
  /** That of its kubeconfig, to which its paths are relative. */
  readonly directory: string;
}

/** Node.js would not send other characters of a header in UTF-8, as kubectl does. */
const PRINTABLE_ASCII = /^[ -~]*$/;

/** Each is true for a user that kubectl rejects too. */
const CONFLICTS: Readonly<Record<string, (user: UserFields) => unknown>> = {
  'it has both a token and a password': (user) =>
    (user.token || user.tokenFile) && (user.username || user.password),
  'it has both client-certificate and client-certificate-data': (user) =>
    user['client-certificate'] && user['client-certificate-data'],
  'it has both client-key and client-key-data': (user) =>
    hasCertificate(user) && user['client-key'] && user['client-key-data'],
  'its client certificate has no key': (user) =>
    hasCertificate(user) && !user['client-key'] && !user['client-key-data'],
  'it has both exec and auth-provider': (user) => user.exec && user['auth-provider'],
  'its exec has no command': ({ exec }) => exec && !exec.command,
  'its auth-provider is not oidc: use an exec plugin': ({ 'auth-provider': provider }) =>
    provider && provider.name !== 'oidc',
};

/** @throws {Error} that says why the user cannot be used. */
export function identityOf(user: DeclaredUser, server: string): Identity {
  const { name, fields } = user;
  const conflict = Object.entries(CONFLICTS).find(([, applies]) => Boolean(applies(fields)));
  if (conflict !== undefined) throw new Error(conflict[0]);
  // kubectl sends no credentials without TLS.
  const credentials = server.startsWith('https:') ? credentialsOf(user) : {};
  return { name, ...credentials, impersonation: impersonationOf(fields) };
}

function hasCertificate(user: UserFields): boolean {
  return Boolean(user['client-certificate'] || user['client-certificate-data']);
}

function credentialsOf(user: DeclaredUser): Omit<Identity, 'name'> {
  const { token, tokenFile, username, password = '', 'auth-provider': authProvider } = user.fields;
  const own = {
    ...(token && { token }),
    ...(tokenFile && { tokenFile: path.resolve(user.directory, tokenFile) }),
    ...(username && { username, password }),
    ...(hasCertificate(user.fields) && certificateOf(user)),
  };
  // A plugin runs only for a user that has no credentials of its own.
  return { ...own, authProvider, exec: Object.keys(own).length === 0 ? execOf(user) : null };
}

function certificateOf({ fields, directory }: DeclaredUser): Omit<Identity, 'name'> {
  const { 'client-certificate': certFile, 'client-certificate-data': certData = '' } = fields;
  const { 'client-key': keyFile, 'client-key-data': keyData = '' } = fields;
  return {
    ...(certFile ? { certFile: path.resolve(directory, certFile) } : { certData }),
    ...(keyFile ? { keyFile: path.resolve(directory, keyFile) } : { keyData }),
  };
}

/** A command without a directory is looked up in PATH. */
function execOf({ fields: { exec = null }, directory }: DeclaredUser): UserFields['exec'] {
  const command = exec?.command ?? '';
  return command.includes(path.sep) ? { ...exec, command: path.resolve(directory, command) } : exec;
}

function impersonationOf(user: UserFields): Readonly<Record<string, readonly string[]>> {
  const extras = Object.entries(user['as-user-extra'] ?? {});
  const all: (readonly [string, readonly string[]])[] = [
    ['Impersonate-User', user.as ? [user.as] : []],
    ['Impersonate-Uid', user['as-uid'] ? [user['as-uid']] : []],
    ['Impersonate-Group', user['as-groups'] ?? []],
    ...extras.map(([key, values]) => [`Impersonate-Extra-${escaped(key)}`, values] as const),
  ];
  if (!all.every(([, values]) => isAsciiList(values)))
    throw new Error('its impersonation needs ASCII text, in lists for as-groups and as-user-extra');
  const given = all.filter(([, values]) => values.length > 0);
  if (given.length > 0 && !user.as)
    throw new Error('it has as-uid, as-groups or as-user-extra, but no user in as');
  return Object.fromEntries(given);
}

function isAsciiList(values: unknown): boolean {
  return (
    Array.isArray(values) &&
    values.every((each) => typeof each === 'string' && PRINTABLE_ASCII.test(each))
  );
}

/** The name of a header cannot have parentheses, which URLs can. */
function escaped(key: string): string {
  return encodeURIComponent(key).replaceAll('(', '%28').replaceAll(')', '%29');
}
