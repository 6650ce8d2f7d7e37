/** What the topic configs of backups and tiered storage mean. */
import type { TopicSettings } from './topicSettings.ts';

/** Open segments are not uploaded, so this bounds what the loss of all disks costs. */
export const TIERED_SEGMENT_MS = 15 * 60_000;

/**
 * Whether records are uploaded. From feature level 10, the defaults of a cluster with a store have
 * `backup.enable`. Below it, nothing has, and `remote.storage.enable` decides.
 */
export function isBackedUp(settings: TopicSettings): boolean {
  const choice = settings['backup.enable'] ?? settings['remote.storage.enable'];
  return choice === 'true' && settings['remote.log.copy.disable'] !== 'true';
}

/** Whether the store may hold the only copy of uploaded segments. */
export function isTiered(settings: TopicSettings): boolean {
  return isBackedUp(settings) && settings['remote.storage.enable'] === 'true';
}

/** Spells out what settings from below feature level 10 have chosen for the backup. */
export function withBackupChoice(settings: TopicSettings): TopicSettings {
  const choice = settings['remote.storage.enable'];
  return choice === undefined ? settings : { 'backup.enable': choice, ...settings };
}

/** Whether what has been uploaded is to be deleted. */
export function isRemoteDeleted(settings: TopicSettings): boolean {
  return asksForRemoteDeletion(settings) && settings['backup.enable'] !== 'true';
}

/** Whether Kafka's configs ask for that. It happens only to a topic without a backup. */
export function asksForRemoteDeletion(settings: TopicSettings): boolean {
  return (
    settings['remote.storage.enable'] === 'false' &&
    settings['remote.log.delete.on.disable'] === 'true'
  );
}

export interface LocalRetention {
  readonly ageMs: number;
  readonly sizeBytes: number;
  /** Replicas are moved and restored as without a store. Only a lack of space evicts them. */
  readonly isPinned: boolean;
}

/** How long uploaded segments stay on disk. Infinity: until the total retention deletes them. */
export function localRetentionOf(settings: TopicSettings): LocalRetention {
  const limitOf = (text = '-2'): number =>
    isTiered(settings) && Number(text) >= 0 ? Number(text) : Infinity;
  return {
    ageMs: limitOf(settings['local.retention.ms']),
    sizeBytes: limitOf(settings['local.retention.bytes']),
    isPinned: settings['local.retention.ms'] === '-1',
  };
}
