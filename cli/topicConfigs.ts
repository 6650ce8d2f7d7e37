/** The flags for configs of topics, and how configs are shown. Pure. */
import type { NumberKind } from '../base/configs/namedNumbers.ts';
import { TOPIC_CONFIG_NAMES, isConfigName } from '../base/configs/topicConfigs.ts';
import { parseConfig } from '../base/configs/topicConfigValues.ts';
import { NUMERIC_CONFIGS, NUMERIC_CONFIG_NAMES } from '../base/configs/storedConfigs.ts';
import type { DescribedConfig, DescribedConfigs, TopicConfigUpdates } from '../client/index.ts';
import type { FlagSpec, Given } from './command.ts';
import { textOf } from './command.ts';
import { PLAIN_NUMBER, numberFlags, numbersOf, showNumber } from './parsing/numberFlags.ts';
import { UsageError } from './parsing/usageError.ts';
import { frameRemedy, isHighestRecordLimit } from '../base/net/frameLimit.ts';

/** A smaller retention in milliseconds or bytes is taken for a forgotten unit. */
const PLAIN_RETENTION_MIN = 1000;

/** Configs whose flags take units. Unlike TOPIC_SETTINGS, they are sent as text. */
const LOCAL_RETENTION = {
  'local.retention.ms': {
    ...NUMERIC_CONFIGS.retentionMs,
    flag: 'local-retention',
    help: 'Evicts an uploaded segment from the disks this long after it was sealed. It stays readable in the object store.',
  },
  'local.retention.bytes': {
    ...NUMERIC_CONFIGS.retentionBytes,
    flag: 'local-retention-bytes',
    help: 'Evicts the oldest uploaded segments of a partition from the disks beyond this size.',
  },
} satisfies Record<string, NumberKind>;

/** Of every command that sets them. */
export const CONFIG_FLAGS: Readonly<Record<string, FlagSpec>> = {
  ...numberFlags(NUMERIC_CONFIGS),
  ...numberFlags(LOCAL_RETENTION),
  config: {
    kind: 'text',
    value: 'NAME=VALUE',
    description:
      'Sets a topic config by its Kafka name, such as compression.type=zstd. Can be repeated.',
  },
};

/** For the help of these commands. */
export const CONFIG_VALUES =
  'TIME needs a unit: 90m, 36h, 7d, 2w. SIZE accepts one (500MB, 1.5GiB), and `--retention-bytes` requires it. `default` restores the cluster default. All retention flags accept `unlimited`.';

/**
 * The configs that were given; null for `default`.
 * @throws {UsageError}
 */
export function readConfigFlags(given: Given): TopicConfigUpdates {
  const { flag } = NUMERIC_CONFIGS.retentionBytes;
  const text = textOf(given, flag)?.trim() ?? '';
  // A few bytes would delete nearly everything.
  if (PLAIN_NUMBER.test(text)) {
    throw new UsageError(
      `--${flag} needs a unit: ${text}MB, ${text}GB or ${text}GiB; ${text}B for bytes`,
    );
  }
  const local = Object.entries(numbersOf(LOCAL_RETENTION, given)).map(
    ([name, value]) => `${name}=${value === 'unlimited' ? -1 : (value ?? 'default')}`,
  );
  const configs = Object.fromEntries(
    [...local, ...(given.flags.get('config') ?? [])].map(configOf),
  );
  return { ...(numbersOf(NUMERIC_CONFIGS, given) as TopicConfigUpdates), ...configs };
}

function configOf(pair: string): [string, string | null] {
  const at = pair.indexOf('=');
  if (at < 0) throw new UsageError(`--config must be NAME=VALUE, not ${JSON.stringify(pair)}`);
  const name = pair.slice(0, at);
  const text = pair.slice(at + 1);
  if (text === 'default' && isConfigName(name)) return [name, null];
  const parsed = parseConfig(name, text);
  if (parsed.problem !== undefined) throw new UsageError(`--config ${parsed.problem}`);
  checkRetention(name, Number(parsed.value));
  return [name, parsed.value];
}

/** Whoever writes `retention.ms=7` means days, and would lose the topic's records. */
function checkRetention(name: string, value: number): void {
  const { retentionMs, retentionBytes } = NUMERIC_CONFIGS;
  const kind = [retentionMs, retentionBytes].find(({ config }) => config === name);
  if (kind === undefined || value <= 0 || value >= PLAIN_RETENTION_MIN) return;
  const example = `--${kind.flag} ${value}${kind.unit === 'ms' ? 'd' : 'GB'}`;
  throw new UsageError(
    `--config ${name}=${value} means ${value} ${kind.unit}, which deletes nearly all records. Give a unit, as in ${example}`,
  );
}

const SOURCES: Readonly<Record<Exclude<DescribedConfig['source'], 'built-in'>, string>> = {
  topic: 'set for the topic',
  default: 'cluster default',
};

/** The others follow from how the nodes are configured. */
const BUILT_IN: readonly string[] = ['retentionMs', 'retentionBytes'];

function sourceOf(name: string, source: DescribedConfig['source']): string {
  if (source !== 'built-in') return SOURCES[source];
  return BUILT_IN.includes(name) ? 'built in' : 'node setting';
}

type Row = [string, string, string];

/** Configs as rows of a table: flag, value, source. */
export function configRows(settings: DescribedConfigs): Row[] {
  const aliases = NUMERIC_CONFIG_NAMES.flatMap((name): Row[] => {
    const setting = settings[name];
    if (setting === undefined) return [];
    const kind = NUMERIC_CONFIGS[name];
    const { value, source, effective } = setting;
    const isCut = name === 'segmentMs' && effective !== undefined;
    const remark = isCut ? `; the retention closes it at ${showNumber(kind, effective)}` : '';
    return [[kind.flag, showNumber(kind, value), `${sourceOf(name, source)}${remark}`]];
  });
  const configs = TOPIC_CONFIG_NAMES.flatMap((name): Row[] => {
    const config = settings[name];
    return config === undefined ? [] : [[name, config.value, sourceOf(name, config.source)]];
  });
  return [...aliases, ...configs];
}

/** Says that the nodes' frames are too small for the largest record that a topic would take. */
export function frameRemark({ maxRecordBytes }: DescribedConfigs): string | null {
  const effective = maxRecordBytes?.effective;
  if (effective === undefined) return null;
  const remedy = isHighestRecordLimit(effective)
    ? 'no setting allows more'
    : frameRemedy(Number(maxRecordBytes?.value));
  return (
    `The nodes accept records of up to ${effective} bytes over the text and binary protocols, ` +
    `regardless of max-record-bytes: ${remedy}`
  );
}
