/** The data directory of a stopped node, for `walrus cluster recover` and `walrus dump`. */
import fs from 'node:fs';
import path from 'node:path';
import * as zlib from 'node:zlib';
import { ClockScope } from '../../../base/scheduling/clockScope.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { dumpBatches } from '../../rescue/dump.ts';
import type { DumpOptions, DumpedBatch } from '../../rescue/dump.ts';
import { OverlayDisk } from '../../rescue/overlayDisk.ts';
import { recoverCluster } from '../../rescue/recover.ts';
import type { Confirm, RecoveryOutcome, RescueWorld } from '../../rescue/recover.ts';
import { openStorage } from '../../storage/engine.ts';
import { LOCK_PATH } from '../../storage/geometry.ts';
import { SUPERBLOCK_PATH } from '../../storage/identity/superblock.ts';
import { diskError } from './diskErrors.ts';
import { errnoOf } from '../process/errno.ts';
import { lockForReading } from './fileLock.ts';
import { RealClock } from '../process/realClock.ts';
import { RealDisk } from './realDisk.ts';
import { RealRandom } from '../process/realRandom.ts';

export type { PartitionPlan, RecoveryPlan } from '../../rescue/plan.ts';

/** Whether a node or a recovery is using the directory. */
export function isInUse(directory: string): boolean {
  try {
    lockForReading(path.join(directory, LOCK_PATH)).release();
    return false;
  } catch (error) {
    if (!isWalrusError(error, 'DATA_DIR_LOCKED')) throw error;
    return true;
  }
}

interface RecoveryOptions {
  readonly isDryRun: boolean;
  readonly confirm: Confirm;
  readonly offsetGap?: number | undefined;
}

/** Runs `recoverCluster`. A dry run changes no byte, and takes no lock. */
export async function recoverDirectory(
  directory: string,
  { isDryRun, confirm, offsetGap }: RecoveryOptions,
): Promise<RecoveryOutcome> {
  return await withOverlay(directory, (world) =>
    recoverCluster(
      isDryRun ? world : { ...world, disk: new RealDisk(directory) },
      confirm,
      offsetGap,
    ),
  );
}

/** Passes each batch to `write`, and changes no byte. @throws {WalrusError} DATA_DIR_LOCKED ... */
export async function dumpDirectory(
  directory: string,
  options: DumpOptions,
  write: (batch: DumpedBatch) => Promise<void>,
): Promise<void> {
  installZlib(zlib);
  const lock = lockForReading(path.join(directory, LOCK_PATH));
  try {
    await withOverlay(directory, async (world) => {
      const onJournalDamage = (): void =>
        options.onDamage(
          'The journal is damaged: the latest records of any partition may be missing',
        );
      const onOutdatedFile = ({ details }: WalrusError): void =>
        options.onDamage(
          `${String(details['file'])} is cut short or outdated: records of any partition may be missing`,
        );
      const tolerance = { onJournalDamage, onOutdatedFile };
      const storage = openStorage({ ...world, ...tolerance, sync: 'none', rescans: true });
      for (const batch of dumpBatches(world.disk, storage, options)) await write(batch);
    });
  } finally {
    lock.release();
  }
}

async function withOverlay<T>(
  directory: string,
  use: (world: RescueWorld) => Promise<T>,
): Promise<T> {
  checkFormatted(directory);
  const disk = new OverlayDisk(new RealDisk(directory, { isReadOnly: true }));
  const clock = new ClockScope(new RealClock());
  try {
    return await use({ disk, clock, random: new RealRandom() });
  } finally {
    clock.end();
    disk.close();
  }
}

function checkFormatted(directory: string): void {
  const file = path.join(directory, SUPERBLOCK_PATH);
  try {
    fs.accessSync(file, fs.constants.R_OK);
  } catch (cause) {
    const errno = errnoOf(cause);
    if (errno !== 'ENOENT' && errno !== 'ENOTDIR') throw diskError('read', file, { cause });
    const message = `${directory} is not the data directory of a node: it has no ${SUPERBLOCK_PATH}`;
    throw new WalrusError('WRONG_DATA_DIR', message, { cause });
  }
}
