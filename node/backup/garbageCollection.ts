/**
 * Deletes expired backups. With the oldest go the objects that were dropped before it (C2): no
 * backup that stays names them, and by then no reader or late write is under way. A folder of tails
 * goes with the last backup that needs it (C8).
 */
import { assert } from '../../base/assert.ts';
import type { Backup, Garbage } from '../state/tiering/fields.ts';
import { intactContent } from '../tiering/intactContent.ts';
import { backupKeys, decodeTombstones, encodeTombstones } from '../tiering/layout.ts';
import { backupPolicyOf } from './backupPolicy.ts';
import { cutsFolder, pointName, tailsFolder } from './cutLayout.ts';
import { nextExpiry } from './expiry.ts';
import type { BackupExpiry } from './expiry.ts';
import { deleteGarbage } from './objectDeletion.ts';
import type { DeletionOptions } from './objectDeletion.ts';
import type { Ownership } from './ownership.ts';

export interface CollectorOptions extends DeletionOptions {
  readonly ownership: Ownership;
}

/** Whether anything may be deleted now. A topic's restore reads objects that have tombstones. */
export async function mayCollect(
  { ownership, metadata }: CollectorOptions,
  nowMs: number,
): Promise<boolean> {
  const isRestoring = metadata.state.tiering.restores.some(({ stage }) => stage === 'Copying');
  return !isRestoring && (await ownership.mayDelete(nowMs));
}

/** On the metadata leader. @throws {WalrusError} if it has to be repeated. */
export async function collectGarbage(options: CollectorOptions, nowMs: number): Promise<void> {
  const { metadata, logger, stores } = options;
  const next = (): BackupExpiry | null => {
    const { backupRetentionMs } = backupPolicyOf(options);
    const expiry = nextExpiry(metadata.state.tiering, backupRetentionMs, nowMs);
    return expiry?.successor === null || stores.isWritable ? expiry : null;
  };
  for (const propose = metadata.asLeader(); next() !== null;) {
    const expiry = (await mayCollect(options, nowMs)) ? next() : null;
    if (expiry === null) return;
    await deleteBackup(options, expiry, nowMs);
    await propose({ type: 'ForgetBackup', index: expiry.backup.index });
    logger.log('info', 'deleted a backup', {
      name: pointName(expiry.backup),
      reason: expiry.successor === null ? 'expired' : 'thinned',
      ageMs: nowMs - expiry.backup.atMs,
    });
  }
}

async function deleteBackup(
  options: CollectorOptions,
  { backup, successor }: BackupExpiry,
  nowMs: number,
): Promise<void> {
  const { stores } = options;
  const {
    clusterId,
    tiering: { backups },
  } = options.metadata.state;
  const others = backups.filter((each) => each !== backup);
  assert(
    others.some(({ index, isFinished }) => isFinished && index > backup.index),
    'The newest backup stays',
  );
  assert(
    successor === null ? backup === backups[0] : successor.index > backup.index,
    'Tombstones outlast every earlier backup',
  );
  const needed = new Set(others.flatMap(({ folders }) => folders));
  const unneeded = backup.folders.filter((each) => !needed.has(each));
  // From here on, no restore finds it.
  await stores.delete(stores.own, [backupKeys(clusterId, backup).snapshot]);
  for (const folder of [
    cutsFolder(clusterId, backup),
    ...unneeded.map((each) => tailsFolder(clusterId, each)),
  ])
    await stores.delete(stores.own, await stores.list(stores.own, folder));
  await settleTombstones(options, { backup, successor }, nowMs);
}

/** Carries out a backup's tombstones, or hands them to its successor. */
export async function settleTombstones(
  options: DeletionOptions,
  { backup, successor }: BackupExpiry,
  nowMs: number,
): Promise<void> {
  const { stores } = options;
  const { clusterId } = options.metadata.state;
  const { tombstones, deferred } = backupKeys(clusterId, backup);
  const keys = [tombstones, ...(await stores.list(stores.own, deferred))];
  // The tombstones of an unfinished one have stayed in the metadata, for the next.
  for (const key of backup.isFinished ? keys : []) {
    const garbage = await tombstonesAt(options, key, backup);
    if (successor === null) await deleteGarbage(options, garbage, nowMs);
    else if (garbage.length > 0)
      await stores.put(
        backupKeys(clusterId, successor).deferred + key.slice(key.lastIndexOf('/') + 1),
        encodeTombstones(garbage),
      );
  }
  await stores.delete(stores.own, keys);
}

/** If the list is damaged, its objects stay permanently. */
async function tombstonesAt(
  { stores, logger }: DeletionOptions,
  key: string,
  { index }: Backup,
): Promise<readonly Garbage[]> {
  const list = await intactContent(key, () => stores.get(stores.own, key), decodeTombstones);
  if (list === 'corrupt')
    logger.log('warn', 'cannot delete unused objects: their list is corrupt', { key });
  if (typeof list === 'string') return [];
  assert(
    list.every(({ droppedAt }) => droppedAt < index),
    'A backup has only tombstones from before it',
  );
  return list;
}
