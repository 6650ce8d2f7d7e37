/**
 * Deletes the oldest backup, with the objects that were dropped before it (C2). No snapshot that
 * stays names them, and by then no reader or late write is under way. Nothing else deletes objects.
 */
import { assertDefined } from '../../../base/assert.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { MAX_BACKUPS } from '../../state/tiering/backups.ts';
import type { Backup, Garbage, TieringRecord } from '../../state/tiering/fields.ts';
import type { Downloads } from './downloads.ts';
import { intactContent } from './intactContent.ts';
import { backupKeys, decodeTombstones } from './layout.ts';
import type { TieringContext } from './settings.ts';
import type { Stores } from './stores.ts';

const PAGES_AT_ONCE = 16;

export interface CollectorOptions extends TieringContext {
  readonly stores: Stores;
  readonly downloads: Downloads;
}

/** The oldest backup, if its time is over and a later one is complete. */
function expiredBackup(
  { backups }: TieringRecord,
  retentionMs: number,
  nowMs: number,
): Backup | undefined {
  if (backups.findLastIndex(({ isFinished }) => isFinished) < 1) return undefined;
  // One from the future goes once a later one is old.
  const isOld = backups.some(({ atMs }) => nowMs - atMs >= retentionMs);
  return isOld || backups.length > MAX_BACKUPS / 2 ? backups[0] : undefined;
}

/** On the metadata leader. @throws {WalrusError} if it has to be repeated. */
export async function collectGarbage(options: CollectorOptions, nowMs: number): Promise<void> {
  const { metadata, stores, settings } = options;
  for (const propose = metadata.asLeader(); ;) {
    const { clusterId, tiering } = metadata.metadata;
    const backup = expiredBackup(tiering, settings.backupRetentionMs, nowMs);
    if (backup === undefined) return;
    const keys = backupKeys(clusterId, backup);
    // The tombstones of an unfinished one have stayed in the metadata, for the next.
    if (backup.isFinished) await deleteAll(options, await tombstonesAt(options, keys.tombstones));
    await stores.delete(stores.own, [keys.snapshot, keys.tombstones]);
    await propose({ type: 'ForgetBackup', index: backup.index });
  }
}

/** If the list is damaged, its objects stay permanently. */
async function tombstonesAt(
  { stores, logger }: CollectorOptions,
  key: string,
): Promise<readonly Garbage[]> {
  const list = await intactContent(key, () => stores.get(stores.own, key), decodeTombstones);
  if (typeof list !== 'string') return list;
  if (list === 'corrupt')
    logger.log('warn', 'cannot delete unused objects: their list is corrupt', { key });
  return [];
}

/**
 * A page goes after what it lists, so that an interrupted deletion finds the rest again. Each call
 * is one level further down.
 */
async function deleteAll(options: CollectorOptions, garbage: readonly Garbage[]): Promise<void> {
  const { stores, settings } = options;
  const own = garbage.filter(({ lineage }) => lineage === stores.own || settings.adoptsObjects);
  const pages = own.filter(({ page }) => page !== null);
  for (let at = 0; at < pages.length; at += PAGES_AT_ONCE) {
    const some = pages.slice(at, at + PAGES_AT_ONCE);
    await deleteAll(
      options,
      (await Promise.all(some.map((each) => listedIn(options, each)))).flat(),
    );
    await deleteObjects(stores, some);
  }
  await deleteObjects(
    stores,
    own.filter(({ page }) => page === null),
  );
}

async function deleteObjects(stores: Stores, garbage: readonly Garbage[]): Promise<void> {
  for (const [lineage, some] of Map.groupBy(garbage, (each) => each.lineage)) {
    const keysOf = (each: Garbage): string[] =>
      Array.from({ length: each.partCount }, (_, part) => stores.keyOf(each, each, part));
    await stores.delete(lineage, some.flatMap(keysOf));
  }
}

async function listedIn({ downloads }: CollectorOptions, garbage: Garbage): Promise<Garbage[]> {
  const { topicId, partition, droppedAt, page } = garbage;
  try {
    // Without a topic, a missing page is not reported: an earlier attempt has deleted it.
    const source = {
      at: { topic: '', topicId, partition },
      extent: assertDefined(page, 'It is a page'),
    };
    const { extents } = await downloads.index(source);
    return extents.map((each) => ({
      ...each,
      topicId,
      partition,
      droppedAt,
      page: each.level > 0 ? each : null,
    }));
  } catch (error) {
    if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
    return [];
  }
}
