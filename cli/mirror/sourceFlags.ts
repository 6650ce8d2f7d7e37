/** The flags that name a mirror's source, and what is copied from it. */
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { parseAddress } from '../../base/net/address.ts';
import { itemsOf } from '../../base/configs/configTypes.ts';
import { quoted } from '../../base/text/quoting.ts';
import { securedWorld } from '../../client/io/system.ts';
import type { KafkaSourceOptions } from '../../mirror/kafka/brokers.ts';
import { KafkaSource } from '../../mirror/kafka/kafkaSource.ts';
import { selectionOf } from '../../mirror/selection.ts';
import type { Selection } from '../../mirror/selection.ts';
import type { ClientWorld } from '../../client/world.ts';
import { textOf } from '../command.ts';
import type { CommandContext, FlagSpec, Given } from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';
import { followSourceConfig } from './sourceConfig.ts';
import type { SourceConfig } from './sourceConfig.ts';

export const SOURCE_FLAGS = {
  from: {
    kind: 'text',
    value: 'BROKERS',
    description: "The source's brokers: HOST:PORT, comma-separated.",
    default: 'bootstrap.servers of --from-config',
  },
  'from-config': {
    kind: 'text',
    value: 'FILE',
    description: 'A Kafka client.properties file with the TLS and SASL options for the source.',
  },
} as const satisfies Record<string, FlagSpec>;

const REACH =
  "check that --from names the source and --addr a Walrus node, and that the source's advertised addresses are reachable";
/** The general hints assume that the destination has failed. */
export const SOURCE_HINTS = {
  CONNECTION_FAILED: REACH,
  TIMED_OUT: REACH,
  METADATA_UNAVAILABLE: 'retry when the cluster is healthy',
  MALFORMED: REACH,
  TLS_FAILED:
    'check that --from and --addr are not swapped, and see docs/reference/mirror-sources.md for the source, and docs/security.md#tls for the destination',
};

const PATTERNS = { kind: 'list', value: 'PATTERNS' } as const;

export const SELECTION_FLAGS = {
  topics: {
    ...PATTERNS,
    description: 'The topics to copy: comma-separated names, in which * matches any text.',
    default: "all but Kafka's internal topics",
  },
  'exclude-topics': { ...PATTERNS, description: 'The topics to leave out.' },
  groups: { ...PATTERNS, description: 'The groups whose offsets are copied.', default: 'all' },
  'exclude-groups': { ...PATTERNS, description: 'The groups to leave out.' },
} as const satisfies Record<string, FlagSpec>;

/** Reads `--from-config`. Call it once, because the file may be a pipe. */
export function followConfig(flags: Given['flags']): () => SourceConfig {
  const file = textOf({ flags, args: [] }, 'from-config');
  return file === undefined ? (): SourceConfig => ({}) : followSourceConfig(file);
}

/** Reads SOURCE_FLAGS. The source connects on first use, and closes on Ctrl-C or by `close`. */
export function openSource(
  flags: Given['flags'],
  { signal }: Pick<CommandContext, 'signal'>,
  current = followConfig(flags),
): KafkaSource {
  const { world, options } = readSourceFlags(flags, current);
  const source = new KafkaSource(world, options);
  signal.addEventListener('abort', () => source.close(), { once: true });
  return source;
}

/** Returns how to reach the source. */
export function readSourceFlags(
  flags: Given['flags'],
  current: () => SourceConfig,
): { readonly world: ClientWorld; readonly options: KafkaSourceOptions } {
  const given = { flags, args: [] };
  const { brokers, clientId, tls } = current();
  // Hosted services route by the server name, which cannot be an IP address (RFC 6066).
  const to = (host: string): ConnectionOptions => ({
    ...current().tls,
    ...(isIP(host) === 0 ? { servername: host } : {}),
  });
  const options: KafkaSourceOptions = {
    addresses: addressesOf(textOf(given, 'from') ?? brokers),
    clientId,
    get sasl() {
      return current().sasl;
    },
  };
  return { world: securedWorld(tls === undefined ? null : { to }), options };
}

function addressesOf(brokers = ''): string[] {
  // Kafka's clients ignore a listener name before an address.
  const addresses = itemsOf(brokers)
    .filter(Boolean)
    .map((each) => each.replace(/^\w+:\/\//, ''));
  if (addresses.length === 0) throw new UsageError('Name the source with --from HOST:PORT');
  const invalid = addresses.find((each) => parseAddress(each) === undefined);
  if (invalid === undefined) return addresses;
  throw new UsageError(
    `A broker of the source must be HOST:PORT, such as kafka:9092, not ${quoted(invalid)}`,
  );
}

/** Reads SELECTION_FLAGS. */
export function selectionFrom(flags: Given['flags']): Selection {
  const patternsOf = (flag: keyof typeof SELECTION_FLAGS): string[] => {
    const patterns = (flags.get(flag) ?? [])
      .flatMap((text) => text.split(','))
      .map((each) => each.trim());
    // MirrorMaker takes regular expressions, which would silently match nothing here.
    const valid = flag.endsWith('topics') ? /^[\w.*-]+$/ : /./;
    const invalid = patterns.find((each) => each === '.*' || !valid.test(each));
    if (invalid === undefined) return patterns;
    throw new UsageError(
      `--${flag} takes names with * as the only wildcard, such as "orders-*", not ${quoted(invalid)}`,
    );
  };
  return selectionOf({
    topics: patternsOf('topics'),
    excludeTopics: patternsOf('exclude-topics'),
    groups: patternsOf('groups'),
    excludeGroups: patternsOf('exclude-groups'),
  });
}
