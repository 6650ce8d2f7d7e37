/**
 * Turns a source topic's effective configs into the configs of its mirror. Defaults are copied
 * too, because the destination's may differ.
 */
import { LONG_MAX } from '../base/configs/configTypes.ts';
import { parseConfig } from '../base/configs/topicConfigValues.ts';
import { HONOURED_CONFIGS, isConfigName } from '../base/configs/topicConfigs.ts';
import type { StoredConfigs } from '../base/configs/storedConfigs.ts';

export interface SkippedConfig {
  readonly name: string;
  readonly value: string;
  readonly why: string;
}

const NO_LIMIT = String(LONG_MAX);

/** What replaces a value that Walrus cannot take. The destination's default might delete more. */
const KEEPING_ALL: ReadonlyMap<string, string> = new Map([
  ['cleanup.policy', ''],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
  ['delete.retention.ms', NO_LIMIT],
  ['min.compaction.lag.ms', NO_LIMIT],
]);

/** These suit Kafka's files. Here, they would delay uploads and compaction by up to a week. */
const KAFKA_SEGMENTS: ReadonlyMap<string, string> = new Map([
  ['segment.bytes', '1073741824'],
  ['segment.ms', '604800000'],
]);

/** Kafka 3.6 split it in two (KIP-937). It applies where those are unlimited. */
const OLD_TIMESTAMP_LIMIT = 'message.timestamp.difference.max.ms';
const TIMESTAMP_LIMITS = ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms'];

/** Returns the configs of the mirror, and those of the source that they do not reflect. */
export function mirroredConfigs(configs: ReadonlyMap<string, string>): {
  configs: StoredConfigs;
  skipped: SkippedConfig[];
} {
  // A source that hides its retention must not get the destination's default either.
  const settings: Record<string, string> = { 'retention.ms': '-1', 'retention.bytes': '-1' };
  const skipped: SkippedConfig[] = [];
  for (const [name, value] of withCurrentNames(configs)) {
    // As a stored value, this default would be an owner's veto, which no worker overrides.
    if (name === 'queue.holds' && value === 'none') continue;
    const why = whySkipped(name, value);
    const parsed = why === null ? parseConfig(name, value) : { value: undefined, problem: why };
    const applied = parsed.value ?? KEEPING_ALL.get(name);
    if (applied !== undefined) settings[name] = applied;
    if (parsed.problem === undefined) continue;
    const instead =
      applied === undefined ? '' : `; the mirror has "${applied}", which deletes nothing`;
    skipped.push({ name, value, why: parsed.problem + instead });
  }
  return { configs: settings, skipped };
}

function withCurrentNames(configs: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const limit = configs.get(OLD_TIMESTAMP_LIMIT);
  if (limit === undefined) return configs;
  const current = new Map(configs);
  current.delete(OLD_TIMESTAMP_LIMIT);
  for (const name of TIMESTAMP_LIMITS) {
    if ((configs.get(name) ?? NO_LIMIT) === NO_LIMIT) current.set(name, limit);
  }
  return current;
}

function whySkipped(name: string, value: string): string | null {
  if (/^(?:remote|local)\./.test(name)) return 'the destination has its own tiered storage';
  if (name === 'backup.enable') return 'the destination has its own backup';
  if (/\.replicas$|^unclean\./.test(name)) return 'the destination has its own replication';
  if (!isConfigName(name)) return 'Walrus has no such config';
  if (!Object.hasOwn(HONOURED_CONFIGS, name)) return 'it has no effect in Walrus';
  return KAFKA_SEGMENTS.get(name) === value ? "the destination's default replaces Kafka's" : null;
}
