/** How topic configs depend on the object store. */
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import type { TopicSettingChanges, TopicSettings } from '../../../base/configs/topicSettings.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { settingsOf } from '../queries.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import type { Metadata, TopicRecord } from '../types.ts';
import { hasEvicted } from './remoteLog.ts';

/** EnableTiering: the cluster has a store, which all topics use unless they opt out. */
export function enableTiering(state: MutableMetadata): ApplyResult {
  state.tiering = { ...state.tiering, isEnabled: true };
  state.setTopicDefaults(withTieringDefault(state, state.topicDefaults));
  return done();
}

/** Resetting the cluster's defaults must not stop its backups. */
export function withTieringDefault({ tiering }: Metadata, defaults: TopicSettings): TopicSettings {
  return tiering.isEnabled ? { 'remote.storage.enable': 'true', ...defaults } : defaults;
}

/** Why changes cannot be applied to these topics, or null. */
export function checkTiering(
  metadata: Metadata,
  changes: TopicSettingChanges,
  topics: Iterable<TopicRecord> = [],
): Refusal | null {
  if (changes['remote.storage.enable'] === 'true' && !metadata.tiering.isEnabled) {
    const why =
      'the cluster has no object store (node setting objectStore), or has not reached it yet';
    return refuse('INVALID_CONFIG', `remote.storage.enable cannot be true: ${why}`);
  }
  for (const { name, partitions } of isCompacted(changes) ? topics : []) {
    if (isCompacted(settingsOf(metadata, name))) continue;
    if (!partitions.some((record) => hasEvicted(metadata, record))) continue;
    const why = 'its oldest records are only in the object store; delete them first';
    return refuse('INVALID_CONFIG', `Cannot compact topic ${name}: ${why}`);
  }
  return null;
}
