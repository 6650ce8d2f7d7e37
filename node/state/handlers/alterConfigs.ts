/** AlterSettings: the configs of a topic, or the defaults for all topics. */
import { FEATURES, supports } from '../../../base/cluster/features.ts';
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import { whyNotSet } from '../../../base/configs/namedNumbers.ts';
import { isConfigName } from '../../../base/configs/topicConfigs.ts';
import { parseConfig } from '../../../base/configs/topicConfigValues.ts';
import {
  NUMERIC_CONFIGS,
  aliasOf,
  changedConfigs,
  hasConfigs,
} from '../../../base/configs/storedConfigs.ts';
import type { ConfigChanges } from '../../../base/configs/storedConfigs.ts';
import { EARLIER_FEATURES, hadFeature } from '../earlierLevels.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import { checkTiering, withTieringDefault } from '../tiering/configs.ts';
import type { TopicRecord } from '../types.ts';
import { findTopic } from './findTopic.ts';

/** Changes the given configs. The others stay. */
export function alterConfigs(
  state: MutableMetadata,
  { topic: identity, changes }: CommandOf<'AlterSettings'>,
): ApplyResult {
  const refusal =
    checkTopicConfigs(changes, state.featureLevel) ??
    checkTiering(state, changes, policyChangedFor(state, identity));
  if (refusal !== null) return refusal;
  if (identity === null) {
    state.setTopicDefaults(withTieringDefault(state, changedConfigs(state.topicDefaults, changes)));
    return done();
  }
  const topic = findTopic(state, identity);
  if ('ok' in topic) return topic;
  state.putTopic({ ...topic, configs: changedConfigs(topic.configs, changes) });
  return done();
}

/** The topics that a new cleanup policy would apply to. */
function policyChangedFor(
  { topics }: MutableMetadata,
  identity: CommandOf<'AlterSettings'>['topic'],
): TopicRecord[] {
  if (identity !== null) return [topics.get(identity.name)].filter((each) => each !== undefined);
  return [...topics.values()]
    .filter(({ configs }) => configs['cleanup.policy'] === undefined)
    .sort((a, b) => a.topicId - b.topicId);
}

/** Why some configs are rejected, or null. */
export function checkTopicConfigs(configs: ConfigChanges, featureLevel: number): Refusal | null {
  if (!hadFeature({ featureLevel }, 'compaction') && isCompacted(configs)) {
    return tooEarly('cleanup.policy to compact', EARLIER_FEATURES.compaction, featureLevel);
  }
  if (!hadFeature({ featureLevel }, 'topicConfigs') && hasConfigs(configs)) {
    const names = Object.keys(configs).filter(isConfigName).join(', ');
    return tooEarly(names, EARLIER_FEATURES.topicConfigs, featureLevel);
  }
  if (!hadFeature({ featureLevel }, 'backupConfig') && 'backup.enable' in configs) {
    return tooEarly('backup.enable', EARLIER_FEATURES.backupConfig, featureLevel);
  }
  if (!supports({ featureLevel }, 'queueHolds') && 'queue.holds' in configs) {
    return tooEarly('queue.holds', FEATURES.queueHolds, featureLevel);
  }
  return checkValues(configs);
}

function checkValues(configs: ConfigChanges): Refusal | null {
  for (const [name, value] of Object.entries(configs)) {
    const alias = aliasOf(name);
    const isSetTwice = alias !== undefined && alias in configs;
    const problem = isSetTwice ? `give either ${name} or ${alias}` : problemOf(name, value);
    if (problem !== null) return refuse('INVALID_CONFIG', `Cannot change configs: ${problem}`);
  }
  return null;
}

function tooEarly(what: string, level: number, featureLevel: number): Refusal {
  const why = `this needs feature level ${level}, and the cluster has ${featureLevel}`;
  return refuse(
    'FEATURE_UNAVAILABLE',
    `Cannot set ${what} yet: ${why} (see \`walrus cluster upgrade\`)`,
  );
}

function problemOf(name: string, value: number | string | null): string | null {
  if (value === null) return null;
  if (typeof value === 'number') return whyNotSet(NUMERIC_CONFIGS, name, value);
  const parsed = parseConfig(name, value);
  if (parsed.problem !== undefined) return parsed.problem;
  return parsed.value === value ? null : `${name} must be written as ${parsed.value}`;
}
