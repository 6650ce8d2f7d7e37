/** How topic configs depend on the object store. */
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import { asksForRemoteDeletion, withBackupChoice } from '../../../base/configs/tieringConfigs.ts';
import { changedConfigs } from '../../../base/configs/storedConfigs.ts';
import type { ConfigChanges, StoredConfigs } from '../../../base/configs/storedConfigs.ts';
import type { ApplyResult } from '../applyResult.ts';
import { hadFeature } from '../earlierLevels.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { topicConfigsOf } from '../queries.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import type { Metadata, TopicRecord } from '../types.ts';
import { hasEvicted } from './remoteLog.ts';

const NEEDING_STORE = ['remote.storage.enable', 'backup.enable'] as const;

/** EnableTiering: the cluster has a store, which all topics use unless they opt out. */
export function enableTiering(state: MutableMetadata): ApplyResult {
  state.tiering = { ...state.tiering, isEnabled: true };
  state.setTopicDefaults(withTieringDefault(state, state.topicDefaults));
  return done();
}

/** Resetting the cluster's defaults must not stop its backups. */
export function withTieringDefault(metadata: Metadata, defaults: StoredConfigs): StoredConfigs {
  if (!metadata.tiering.isEnabled) return defaults;
  const backup = hadFeature(metadata, 'backupConfig') && { 'backup.enable': 'true' };
  return { 'remote.storage.enable': 'true', ...backup, ...defaults };
}

/** The step to feature level 10, which neither starts nor ends the uploads of any topic. */
export function adoptBackupConfig(state: MutableMetadata): void {
  state.setTopicDefaults(withBackupChoice(state.topicDefaults));
  for (const topic of [...state.topics.values()]) {
    const configs = withBackupChoice(topic.configs);
    if (configs !== topic.configs) state.putTopic({ ...topic, configs });
  }
}

/**
 * Why changes would have no effect, given the backup that applies after them; or null.
 * @param own - The topic's present settings; null for a change of the defaults.
 */
export function checkBackupConflict(
  metadata: Metadata,
  changes: ConfigChanges,
  own: StoredConfigs | null,
): Refusal | null {
  const { topicDefaults } = metadata;
  const after =
    own === null
      ? withTieringDefault(metadata, changedConfigs(topicDefaults, changes))
      : changedConfigs(topicDefaults, changedConfigs(own, changes));
  if (changes['remote.storage.enable'] === 'true' && after['backup.enable'] === 'false') {
    const why = 'backup.enable=false rules out uploads; also set backup.enable=true';
    return refuse('INVALID_CONFIG', `remote.storage.enable cannot be true: ${why}`);
  }
  const isAsked =
    changes['remote.storage.enable'] === 'false' ||
    changes['remote.log.delete.on.disable'] === 'true';
  if (!isAsked || !asksForRemoteDeletion(after) || after['backup.enable'] !== 'true') return null;
  return refuse(
    'INVALID_CONFIG',
    'remote.log.delete.on.disable would delete the backup: to confirm that, also set backup.enable=false; to keep the backup, leave remote.log.delete.on.disable false',
  );
}

/** Why changes cannot be applied to these topics, or null. */
export function checkTiering(
  metadata: Metadata,
  changes: ConfigChanges,
  topics: Iterable<TopicRecord> = [],
): Refusal | null {
  const enabled = NEEDING_STORE.find((name) => changes[name] === 'true');
  if (enabled !== undefined && !metadata.tiering.isEnabled) {
    const why =
      'the cluster has no object store (node setting objectStore), or has not reached it yet';
    return refuse('INVALID_CONFIG', `${enabled} cannot be true: ${why}`);
  }
  for (const { name, partitions } of isCompacted(changes) ? topics : []) {
    if (isCompacted(topicConfigsOf(metadata, name))) continue;
    if (!partitions.some((record) => hasEvicted(metadata, record))) continue;
    const why = 'its oldest records are only in the object store; delete them first';
    return refuse('INVALID_CONFIG', `Cannot compact topic ${name}: ${why}`);
  }
  return null;
}
