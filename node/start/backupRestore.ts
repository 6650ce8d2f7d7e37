/** The node that creates a cluster begins with a backup, if it is given one. */
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/log.ts';
import { storeProblemOf } from '../../base/objectStore.ts';
import type { OpenStore, StoreProblem } from '../../base/objectStore.ts';
import { cannotRestore, loadBackup } from '../rescue/backupSource.ts';
import type { LoadedBackup, RestoreSource } from '../rescue/backupSource.ts';
import type { RescueWorld } from '../rescue/recover.ts';
import { restoreCluster } from '../rescue/restore.ts';
import { hasMetadata } from '../rescue/storedMetadata.ts';
import type { WalrusNodeOptions } from './nodeOptions.ts';

/** How often it tries a store that may recover, before its start fails. */
const LOAD_COUNT_MAX = 5;
const RETRY_MS = 1000;
const PASSING: readonly (StoreProblem | undefined)[] = ['Unreachable', 'Throttled'];

interface BackupWorld extends RescueWorld {
  readonly logger: Logger;
  readonly openStore: OpenStore;
  /** @throws {WalrusError} SHUTTING_DOWN */
  readonly pause: (delayMs: number) => Promise<void>;
}

/**
 * Does nothing on a disk with metadata, so the setting may stay. A node that cannot restore fails:
 * it never creates an empty cluster instead.
 * @throws {WalrusError} Those of `loadBackup` and `restoreCluster`.
 */
export async function restoreIfNew(
  options: WalrusNodeOptions,
  source: RestoreSource,
  world: BackupWorld,
): Promise<void> {
  const { disk, logger } = world;
  if (hasMetadata(disk)) return;
  const backup = await loadPatiently(source, world);
  await world.pause(0);
  const founder = {
    peerAddress: options.addresses.peer,
    config: options.clusterConfig,
    location: options.tiering.location,
  };
  const { clusterId, backupAtMs, partitions } = await restoreCluster(
    world,
    backup,
    source,
    founder,
  );
  for (const { topic, partition, lost } of partitions) {
    const range = { from: lost[0]?.from, to: lost.at(-1)?.to };
    if (lost.length > 0)
      logger.log('warn', 'the backup lacks records', { topic, partition, ...range });
  }
  const backupTime = new Date(backupAtMs).toISOString();
  logger.log('info', 'restored a backup', { clusterId, backupTime, partitions: partitions.length });
}

async function loadPatiently(
  source: RestoreSource,
  { openStore, pause }: BackupWorld,
): Promise<LoadedBackup> {
  const store = openStore(source.location);
  for (let count = 1; ; count += 1) {
    try {
      return await loadBackup(store, source);
    } catch (error) {
      if (!isWalrusError(error) || storeProblemOf(error) === undefined) throw error;
      if (count === LOAD_COUNT_MAX || !PASSING.includes(storeProblemOf(error)))
        throw cannotRestore(source, error.message);
    }
    await pause(RETRY_MS);
  }
}
