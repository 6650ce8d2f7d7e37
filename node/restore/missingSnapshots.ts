/** Backups are listed by their snapshots. This finds the ones of which only the cuts are there. */
import type { StoreReader } from '../../base/system/objectStore.ts';
import { allCutsFolder, cutKey } from '../backup/cutLayout.ts';
import { listCuts, listSnapshots, manifestAt } from '../backup/restorePoints.ts';
import type { RestorePoint } from '../backup/restorePoints.ts';
import { isAmong } from '../backup/otherWriters.ts';
import { backupKeys, stampOf } from '../tiering/layout.ts';
import type { Stamp } from '../tiering/layout.ts';
import { decodeCommand } from '../state/codec/commandCodec.ts';

export interface MissingSnapshot {
  readonly key: string;
  readonly atMs: number;
  /** Whether it is known to have been there. Otherwise, its upload may never have finished. */
  readonly wasUploaded: boolean;
}

/**
 * Those that a restore would have preferred to this point, the oldest first.
 * @throws {WalrusError} A `storeError`.
 */
export async function missingSnapshotsAfter(
  store: StoreReader,
  point: RestorePoint,
  { clusterIds, untilMs }: { readonly clusterIds: readonly string[]; readonly untilMs: number },
): Promise<MissingSnapshot[]> {
  const found: MissingSnapshot[] = [];
  for (const clusterId of clusterIds) {
    const isListed = isAmong(await listSnapshots(store, clusterId));
    const later = (await backupsWithCuts(store, clusterId)).filter(
      (each) => each.atMs >= point.atMs && each.atMs <= untilMs && !isListed(each),
    );
    for (const backup of later) {
      const missing = await examine(store, clusterId, backup);
      if (missing !== null) found.push(missing);
    }
  }
  return found.sort((a, b) => a.atMs - b.atMs);
}

async function backupsWithCuts(store: StoreReader, clusterId: string): Promise<Stamp[]> {
  const folder = allCutsFolder(clusterId);
  const names = (await store.list(folder)).map(
    (key) => key.slice(folder.length).split('/')[0] ?? '',
  );
  return [...new Set(names)].flatMap((name) => stampOf(folder + name) ?? []);
}

async function examine(
  store: StoreReader,
  clusterId: string,
  backup: Stamp,
): Promise<MissingSnapshot | null> {
  const cuts = await listCuts(store, clusterId, backup);
  let wasUploaded = false;
  for (const cut of cuts.slice(1)) {
    const manifest = await manifestAt(store, cutKey(clusterId, backup, cut));
    if (typeof manifest === 'string') continue;
    wasUploaded = manifest.entries
      .map(({ command }) => decodeCommand(command))
      .some((command) => command.type === 'FinishBackup' && command.index === backup.index);
    if (wasUploaded) break;
  }
  // A cluster that still runs may have uploaded it meanwhile.
  if (cuts.length === 0 || isAmong(await listSnapshots(store, clusterId))(backup)) return null;
  return { key: backupKeys(clusterId, backup).snapshot, atMs: backup.atMs, wasUploaded };
}
