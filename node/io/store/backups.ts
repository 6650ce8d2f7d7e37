/** Looks at the backups in a store without a node, for `walrus cluster restore`. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../../base/assert.ts';
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { ObjectStore, OpenStore, StoreReader } from '../../../base/system/objectStore.ts';
import type { NodeSettings } from '../../config/settings.ts';
import { listPoints } from '../../restore/backupSource.ts';
import type { ListedBackup, RestoreSource } from '../../restore/backupSource.ts';
import { RAFT_DIRECTORY } from '../../rescue/markers.ts';
import { OverlayDisk } from '../../rescue/overlayDisk.ts';
import { reportOn } from '../../restore/restore.ts';
import type { RestoreReport } from '../../restore/restore.ts';
import { hasMetadata } from '../../rescue/storedMetadata.ts';
import { verifyBackup } from '../../restore/verifyBackup.ts';
import type { VerifiedReport, VerifyOptions } from '../../restore/verifyBackup.ts';
import { patientStore } from '../../restore/backupRestore.ts';
import { restoreSourceOf } from '../../start/nodeOptions.ts';
import { RealClock } from '../process/realClock.ts';
import { RealDisk } from '../disk/realDisk.ts';
import { RealStores } from './realStores.ts';

export type { RestoreReport, VerifiedReport };
export { emptyTotals } from '../../backup/objectAudit.ts';

/** The backups that the settings could restore. @throws {WalrusError} A `storeError`. */
export function backupsIn(settings: NodeSettings): Promise<ListedBackup[]> {
  return withStore(settings, (store, { clusterId }) => listPoints(store, clusterId));
}

/** What a node with these settings would restore. @throws {WalrusError} As `loadBackup`. */
export function reportRestore(settings: NodeSettings): Promise<RestoreReport> {
  return withStore(settings, (store, source) => reportOn(store, source, Date.now()));
}

/** The same, after an audit of the objects. It retries requests as a restore does. */
export function verifyRestore(
  settings: NodeSettings,
  {
    signal,
    ...options
  }: Pick<VerifyOptions, 'depth' | 'totals' | 'intact'> & { readonly signal: AbortSignal },
): Promise<VerifiedReport> {
  const pause = async (delayMs: number): Promise<void> => {
    if (delayMs > 0) await sleep(new RealClock(), delayMs);
    if (signal.aborted) throw new WalrusError('SHUTTING_DOWN', 'it was interrupted');
  };
  return withStore(settings, (store, source, openStore) => {
    const opened = new Map<string, StoreReader>();
    const storeAt = (location: string): StoreReader =>
      opened.getOrInsertComputed(location, () =>
        patientStore({ ...source, location }, { openStore, pause }),
      );
    return verifyBackup(store, source, { ...options, storeAt, nowMs: Date.now() });
  });
}

/** Whether a node would keep what this directory has, instead of restoring. */
export function holdsCluster(directory: string): boolean {
  if (!existsSync(path.join(directory, RAFT_DIRECTORY))) return false;
  const disk = new OverlayDisk(new RealDisk(directory, { isReadOnly: true }));
  try {
    return hasMetadata(disk);
  } finally {
    disk.close();
  }
}

async function withStore<T>(
  settings: NodeSettings,
  use: (store: ObjectStore, source: RestoreSource, open: OpenStore) => Promise<T>,
): Promise<T> {
  const source = assertDefined(restoreSourceOf(settings), 'The caller has checked the settings');
  const stores = new RealStores(settings, new RealClock());
  try {
    return await use(stores.open(source.location), source, (location) => stores.open(location));
  } finally {
    stores.close();
  }
}
