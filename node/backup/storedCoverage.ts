/** Finds the tails that the store has, so that a new metadata leader need not upload them again. */
import type { StoreReader } from '../../base/system/objectStore.ts';
import type { Metadata } from '../state/types.ts';
import { Coverage } from './coverage.ts';
import { cutKey, tailKey, tailsFolder } from './cutLayout.ts';
import { listCuts, manifestAt } from './restorePoints.ts';

/** With more, the records are packed again. Only a partition that cannot upload gets there. */
const TAIL_COUNT_MAX = 100_000;

/** That of the last cut of the newest backup. @throws {WalrusError} A `storeError`. */
export async function storedCoverage(
  store: StoreReader,
  { clusterId, tiering }: Metadata,
): Promise<Coverage> {
  const backup = tiering.backups.findLast(({ isFinished }) => isFinished);
  // Another writer may have continued it, with other records at the same offsets (C6).
  if (backup === undefined || backup.atMs <= tiering.claimedAtMs) return new Coverage();
  const cuts = await listCuts(store, clusterId, backup);
  const cut = cuts.findLast(({ index }) => index <= tiering.lastCut.index);
  const manifest = cut && (await manifestAt(store, cutKey(clusterId, backup, cut)));
  return typeof manifest === 'object' ? new Coverage(manifest) : new Coverage();
}

/** Whether a new backup can build on these tails. @throws {WalrusError} A `storeError`. */
export async function isUsable(
  store: StoreReader,
  clusterId: string,
  { folders, tails }: Coverage,
): Promise<boolean> {
  if (tails.length > TAIL_COUNT_MAX) return false;
  const lists = await Promise.all(folders.map((each) => store.list(tailsFolder(clusterId, each))));
  const keys = new Set(lists.flat());
  return tails.every((tail) => keys.has(tailKey(clusterId, tail)));
}
