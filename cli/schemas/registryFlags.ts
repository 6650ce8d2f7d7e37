/** The flags that choose a schema registry. Its client is loaded when it is needed. */
import process from 'node:process';
import type { RegistryClient } from '../../client/registry/registryClient.ts';
import { isGiven, textOf } from '../command.ts';
import type { CommandContext, FlagSpec, Given } from '../command.ts';
import type { Hints } from '../output/output.ts';
import { UsageError } from '../parsing/usageError.ts';

const LOOPBACK = /^(127(\.\d+){3}|\[::1\]|localhost)$/;

export const REGISTRY_ACCESS_FLAGS = {
  'registry-auth-file': {
    kind: 'text',
    value: 'FILE',
    description: 'A file with `USER:PASSWORD` for that registry.',
    default: '$WALRUS_REGISTRY_AUTH',
  },
  'registry-token-file': {
    kind: 'text',
    value: 'FILE',
    description: 'A file with a bearer token for that registry.',
  },
  'registry-ca-file': {
    kind: 'text',
    value: 'FILE',
    description: 'CA certificates (PEM) for verifying that registry.',
  },
} as const satisfies Record<string, FlagSpec>;

export const REGISTRY_FLAGS = {
  registry: {
    kind: 'text',
    value: 'URL',
    description: 'An outside, Confluent-compatible schema registry.',
    default: "the cluster's own",
  },
  ...REGISTRY_ACCESS_FLAGS,
} as const satisfies Record<string, FlagSpec>;

/** The general hints assume that a node has failed. */
export const REGISTRY_HINTS: Hints = {
  CONNECTION_FAILED: "check --addr, or the registry's URL",
  TLS_FAILED:
    'an outside registry takes --registry-ca-file; for the nodes, see docs/security.md#tls',
  SCHEMA_NOT_FOUND: 'see `walrus schema list`',
};

/** @throws {UsageError} if one of `flags` is given without any of the switches that it needs. */
export function checkNeeded(
  given: Given,
  flags: readonly string[],
  needed: readonly string[],
): void {
  const unused = flags.find((flag) => isGiven(given, flag));
  if (unused !== undefined && !needed.some((flag) => isGiven(given, flag)))
    throw new UsageError(`--${unused} needs --${needed.join(' or --')}`);
}

/** Reads REGISTRY_FLAGS. */
export async function openRegistry(context: CommandContext): Promise<RegistryClient> {
  if (isGiven(context, 'registry')) return await openOutsideRegistry(context, 'registry');
  checkNeeded(context, Object.keys(REGISTRY_ACCESS_FLAGS), ['registry']);
  return await openBuiltInRegistry(context);
}

export async function openBuiltInRegistry(context: CommandContext): Promise<RegistryClient> {
  const builtIn = await import('../../client/registry/builtInRegistry.ts');
  return (await context.client()).admin[builtIn.REGISTRY]();
}

/** Reads a flag with a URL, and REGISTRY_ACCESS_FLAGS. */
export async function openOutsideRegistry(
  context: CommandContext,
  flag: string,
): Promise<RegistryClient> {
  const { httpRegistry, parseRegistryUrl } = await import('../../client/io/httpRegistry.ts');
  const { readUserText } = await import('../../client/io/userText.ts');
  const url = parseRegistryUrl(`--${flag}`, textOf(context, flag) ?? '');
  if (url.username + url.password !== '')
    throw new UsageError(`--${flag} must not contain credentials: use --registry-auth-file`);
  const headers = await readCredentials(context);
  const isExposed = url.protocol === 'http:' && !LOOPBACK.test(url.hostname);
  if (headers !== null && isExposed && !isGiven(context, 'allow-plaintext-credentials'))
    throw new UsageError("A registry's credentials need https, or --allow-plaintext-credentials");
  const caFile = textOf(context, 'registry-ca-file');
  const tls = caFile === undefined ? {} : { ca: await readUserText(caFile) };
  return httpRegistry({
    url,
    credentials: () => headers ?? {},
    tls: () => tls,
    signal: context.signal,
  });
}

async function readCredentials(given: Given): Promise<Record<string, string> | null> {
  const { basicCredentials } = await import('../../client/io/httpRegistry.ts');
  const { readUserText } = await import('../../client/io/userText.ts');
  const authFile = textOf(given, 'registry-auth-file');
  const tokenFile = textOf(given, 'registry-token-file');
  if (tokenFile !== undefined) {
    if (authFile !== undefined)
      throw new UsageError('Give --registry-auth-file or --registry-token-file, not both');
    const token = (await readUserText(tokenFile)).trim();
    if (/^[!-~]+$/.test(token)) return { authorization: `Bearer ${token}` };
    throw new UsageError(`${tokenFile} must contain only a token`);
  }
  const variable = process.env['WALRUS_REGISTRY_AUTH'] ?? '';
  if (authFile === undefined && variable === '') return null;
  const secret = authFile === undefined ? variable : await readUserText(authFile);
  const line = secret.replace(/[\r\n]+$/, '');
  if (/^[^:\r\n]*:[^\r\n]*$/.test(line)) return basicCredentials(line);
  throw new UsageError(`${authFile ?? '$WALRUS_REGISTRY_AUTH'} must be one line, USER:PASSWORD`);
}
