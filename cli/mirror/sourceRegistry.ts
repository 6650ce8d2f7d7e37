/** The schema registry of a mirror's source: from a flag or client properties, or its own. */
import type { ConnectionOptions } from 'node:tls';
import { itemsOf } from '../../base/configs/configTypes.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { basicCredentials, httpRegistry, parseRegistryUrl } from '../../client/io/httpRegistry.ts';
import { systemWorld } from '../../client/io/system.ts';
import type { SourceRegistry } from '../../mirror/worker/sides.ts';
import { RegistryClient } from '../../client/registry/registryClient.ts';
import { textOf } from '../command.ts';
import type { FlagSpec, Given } from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';
import { Options } from './options.ts';
import { invalid } from './properties.ts';
import type { SourceConfig } from './sourceConfig.ts';
import { readSourceFlags } from './sourceFlags.ts';
import { tlsOptionsOf } from './sourceTls.ts';
import { checkedToken } from './tokens.ts';
import { openWalrusRegistry } from './walrusRegistry.ts';

const URL_OPTION = 'schema.registry.url';
const PREFIX = 'schema.registry.';
const NONE = 'none';
const NO_OPTIONS = new Options(new Map(), '.');
/** Confluent Cloud needs these beside a token. */
const BEARER_HEADERS = {
  'target-sr-cluster': 'bearer.auth.logical.cluster',
  'confluent-identity-pool-id': 'bearer.auth.identity.pool.id',
};

export const SOURCE_REGISTRY_FLAG = {
  'from-registry': {
    kind: 'text',
    value: 'URL',
    description:
      "The source's schema registry, from which the topics' schemas are copied; or none. Its credentials go into --from-config.",
    default: `${URL_OPTION} of --from-config, or else a Walrus source's own`,
  },
} as const satisfies Record<string, FlagSpec>;

/**
 * @param config - Returns the properties, which are read again from time to time.
 * @returns undefined for `--from-registry none`.
 */
export function openSourceRegistry(
  given: Given,
  config: () => SourceConfig,
  signal: AbortSignal,
): SourceRegistry | undefined {
  const current = (): Options => config().options ?? NO_OPTIONS;
  const flag = textOf(given, 'from-registry');
  const [listed = ''] = itemsOf(current().text(URL_OPTION) ?? '');
  if (flag === NONE) return undefined;
  if (flag === undefined && listed === '') {
    const { world, options } = readSourceFlags(given.flags, config);
    return { registry: openWalrusRegistry(world, options, signal), origin: 'source' };
  }
  if (flag !== undefined) {
    const url = parseRegistryUrl('--from-registry', flag);
    if (url.username + url.password !== '')
      throw new UsageError('--from-registry must not contain credentials: use --from-config');
    return { registry: connect(url, current, signal), origin: 'flag' };
  }
  try {
    const url = parseRegistryUrl(URL_OPTION, listed);
    return { registry: connect(url, current, signal), origin: 'properties' };
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    // The file may be shared with an application, so a fault here must not stop the records.
    const transport = (): Promise<never> => Promise.reject(error);
    const { clock } = systemWorld();
    return {
      registry: new RegistryClient({ name: URL_OPTION, clock, transport }),
      origin: 'properties',
    };
  }
}

function connect(url: URL, current: () => Options, signal: AbortSignal): RegistryClient {
  credentialsOf(url, current());
  const secured = new WeakMap<Options, ConnectionOptions>();
  const tlsOf = (options: Options): ConnectionOptions =>
    secured.getOrInsertComputed(options, () => tlsOptionsOf(withoutPrefix(options)));
  return httpRegistry({
    url,
    signal,
    credentials: () => credentialsOf(url, current()),
    tls: url.protocol === 'https:' ? () => tlsOf(current()) : undefined,
  });
}

/** The registry's TLS options are those of a broker, after a prefix. */
function withoutPrefix({ values, directory }: Options): Options {
  const own = [...values].filter(([name]) => name.startsWith(PREFIX));
  return new Options(
    new Map(own.map(([name, value]) => [name.slice(PREFIX.length), value])),
    directory,
  );
}

function credentialsOf(url: URL, options: Options): Record<string, string> {
  const text = (name: string): string | undefined => options.text(name, PREFIX + name);
  for (const [name, supported] of [
    ['basic.auth.credentials.source', /^(URL|USER_INFO)$/i],
    ['bearer.auth.credentials.source', /^STATIC_TOKEN$/i],
  ] as const) {
    if (supported.test(text(name) ?? '') || text(name) === undefined) continue;
    throw invalid(`this ${name} is not supported: set basic.auth.user.info or bearer.auth.token`);
  }
  try {
    const token = text('bearer.auth.token');
    if (token !== undefined) {
      const extras = Object.entries(BEARER_HEADERS).flatMap(([header, name]) =>
        text(name) === undefined ? [] : [[header, checkedToken(text(name))] as const],
      );
      return { authorization: `Bearer ${checkedToken(token)}`, ...Object.fromEntries(extras) };
    }
    const inUrl = url.username === '' ? undefined : `${url.username}:${url.password}`;
    const secret = text('basic.auth.user.info') ?? (inUrl && decodeURIComponent(inUrl));
    return secret === undefined ? {} : basicCredentials(secret);
  } catch {
    throw new WalrusError('INVALID_CONFIG', "the registry's credentials have an invalid character");
  }
}
