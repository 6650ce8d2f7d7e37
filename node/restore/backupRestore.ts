/** The node that creates a cluster begins with a backup, if it is given one. */
import type { Logger } from '../../base/system/log.ts';
import type { OpenStore, StoreReader } from '../../base/system/objectStore.ts';
import { offsetGapTradeOff } from '../../base/cluster/offsetGap.ts';
import { listSchemaGapAdvice } from '../../base/cluster/schemaRegistry.ts';
import { OPEN_ACCESS } from '../config/accessMode.ts';
import type { OwnAccess } from '../config/accessMode.ts';
import { checkBackupAccess } from './backupAccess.ts';
import { cannotRestore, loadBackup } from './backupSource.ts';
import type { RestoreSource } from './backupSource.ts';
import { addLaterSchemas } from './laterSchemas.ts';
import type { RescueWorld } from '../rescue/recover.ts';
import { restoreCluster } from './restore.ts';
import type { RestoreOptions, RestoreReport } from './restore.ts';
import { hasMetadata } from '../rescue/storedMetadata.ts';
import { patientReader } from '../backup/patientReader.ts';
import type { ClusterConfig } from '../state/types.ts';
import { readDiskIdentity } from '../storage/identity/formatDisk.ts';
import { beginRestoring, endRestoring, isRestoring } from './restoreIntent.ts';
import type { RestoreProgress } from './restoreProgress.ts';

/** The options of the node that a restore uses. */
interface FounderOptions {
  readonly restore?: RestoreOptions | undefined;
  readonly access?: OwnAccess | undefined;
  readonly addresses: { readonly peer: string; readonly client: string };
  readonly clusterConfig: ClusterConfig;
  readonly tiering: { readonly location: string };
}

export interface BackupWorld extends RescueWorld {
  readonly logger: Logger;
  readonly openStore: OpenStore;
  /** @throws {WalrusError} SHUTTING_DOWN */
  readonly pause: (delayMs: number) => Promise<void>;
}

/**
 * Gives the disk that creates a cluster its backup, if any. Does nothing on a disk with metadata,
 * so the settings may stay. A node that cannot restore fails: it never creates an empty cluster.
 * @throws {WalrusError} Those of `check`, `loadBackup` and `restoreCluster`.
 */
export async function restoreIfNew(
  options: FounderOptions,
  check: { require(): Promise<void> },
  world: BackupWorld & { readonly progress: RestoreProgress },
): Promise<void> {
  const { disk, logger, progress } = world;
  const { restore: source } = options;
  const wasOpened = readDiskIdentity(disk)?.bootEpoch !== 0;
  if (source === undefined ? wasOpened && !isRestoring(disk) : hasMetadata(disk)) return;
  await check.require();
  if (source === undefined) return;
  if (!wasOpened) beginRestoring(disk); // the setting was added after the bootstrap
  const store = patientStore(source, world);
  const backup = await loadBackup(store, source);
  checkBackupAccess(options.access ?? OPEN_ACCESS, backup.state);
  await addLaterSchemas(store, backup, logger);
  await world.pause(0);
  const founder = {
    peerAddress: options.addresses.peer,
    clientAddress: options.addresses.client,
    config: options.clusterConfig,
    location: options.tiering.location,
  };
  logger.log('info', 'restoring a backup', {
    name: backup.name,
    tailCount: backup.manifest.tails.length,
  });
  const restored = restoreCluster({ ...world, store }, backup, source, founder);
  logReport(logger, await restored.finally(() => progress.end()), source);
  endRestoring(disk);
}

function logReport(
  logger: Logger,
  report: RestoreReport,
  { holdsRetention = false }: RestoreSource,
): void {
  const { clusterId, backupAtMs, partitions, incomplete, newer } = report;
  for (const { topic, partition, lost, expiredRecords } of partitions) {
    const range = { from: lost[0]?.from, to: lost.at(-1)?.to };
    if (lost.length > 0)
      logger.log('warn', 'the backup lacks records', { topic, partition, ...range });
    if (expiredRecords > 0 && !holdsRetention)
      logger.log('warn', 'retention deletes restored records; see restoreHoldRetention', {
        topic,
        partition,
        expiredRecords,
      });
  }
  for (const each of incomplete) logger.log('warn', 'a partition ends before the others', each);
  if (newer !== null)
    logger.log(
      'warn',
      'passed over a later backup that is not consistent; see restoreBackup',
      newer,
    );
  for (const { key } of report.missingSnapshots)
    logger.log('warn', 'passed over a later backup that has no snapshot', { key });
  const { offsetGap } = report;
  logger.log('info', 'the partitions continue after a gap', {
    offsetGap,
    advice: offsetGapTradeOff(offsetGap, 'offsetGap'),
  });
  for (const advice of listSchemaGapAdvice(partitions))
    logger.log('warn', 'a schema registry may need a record after the gap', { advice });
  const backupTime = new Date(backupAtMs).toISOString();
  logger.log('info', 'restored a backup', { clusterId, backupTime, partitions: partitions.length });
}

/** The store of a restore. Its retries end when the node stops. */
export function patientStore(
  source: RestoreSource,
  { openStore, pause }: Pick<BackupWorld, 'openStore' | 'pause'>,
): StoreReader {
  return patientReader(openStore(source.location), pause, ({ message }) =>
    cannotRestore(source, message),
  );
}
