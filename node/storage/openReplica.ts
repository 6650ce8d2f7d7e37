/** Turns a record of the catalog into a replica, while its disk is being opened. */
import type { Logger } from '../../base/system/log.ts';
import { DAMAGE_EVENT } from './damage.ts';
import { recoverLog } from './recovery.ts';
import { StoredReplica } from './replica.ts';
import { ReplicaLog } from './replicaLog.ts';
import type { ReplicaRecord } from './replicaRecord.ts';
import type { StorageContext } from './storageContext.ts';

/** Recovers a replica. What it reports as durable is so once the start has synced the arenas. */
export function openReplica(
  context: StorageContext,
  record: ReplicaRecord,
  { isSynced, provenTail }: { readonly isSynced: boolean; readonly provenTail: number },
  logger: Logger,
): StoredReplica {
  const { commit, catalog, allocator } = context;
  const log = new ReplicaLog(context, record);
  const result = recoverLog(context, log, { rewrites: isSynced, provenTail });
  log.restIndex();
  const replica = new StoredReplica(context, log);
  replica.damage = result.damage;
  const { segmentId } = record;
  if (result.damage) {
    logger.log('error', DAMAGE_EVENT, { problem: result.damage.message });
  } else if (result.isTorn) {
    logger.log('info', 'A torn write was cut off', { segmentId, tail: log.tail });
  }
  if (result.removedBlocks.length > 0) {
    catalog.append({ kind: 'TRIM', segmentId, blockCount: record.blocks.length });
    for (const block of result.removedBlocks) allocator.free(block.address, block.blockClass);
  }
  if (result.needsMark) commit.markLater(log);
  // That sync proves nothing about data that was not written again.
  if (isSynced) log.syncedPlace = log.endPlace;
  log.durableTail = log.tail;
  replica.cool();
  return replica;
}
