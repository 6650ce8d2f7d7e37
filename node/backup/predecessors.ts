/**
 * Finds the clusters in the store that this one may have replaced by accident. On new addresses,
 * the check before its creation (C10) cannot tell them from others that share the store. But those
 * keep taking backups.
 */
import type { StoreReader } from '../../base/system/objectStore.ts';
import type { Predecessor } from '../../protocol/admin/tiering.ts';
import type { Metadata } from '../state/types.ts';
import { ALL_CLUSTERS } from '../tiering/settings.ts';
import type { TieringContext } from '../tiering/settings.ts';
import type { Stores } from '../tiering/stores.ts';
import { listClusters, listCuts, listSnapshots } from './restorePoints.ts';
import { successorsFolder } from './otherWriters.ts';

const RECHECK_MS = 60_000;

type Options = TieringContext & { readonly stores: Stores };

/** On the metadata leader. */
export class Predecessors {
  found: readonly Predecessor[] = [];
  readonly #options: Options;
  /** Monotonic. Infinity once there are none, because no further one can appear. */
  #dueAtMs = -Infinity;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Searches the store if that is due. @throws {WalrusError} A `storeError`. */
  async round(): Promise<void> {
    const { clock, stores, metadata, settings, logger } = this.#options;
    if (clock.monotonicMs() < this.#dueAtMs) return;
    this.#dueAtMs = clock.monotonicMs() + RECHECK_MS;
    const found = await findPredecessors(
      stores.storeOf(stores.own),
      metadata.state,
      settings.ignoredBackups,
    );
    const [latest] = found;
    if (latest === undefined) this.#dueAtMs = Infinity;
    else if (this.found.length === 0)
      logger.log(
        'warn',
        'this cluster began empty beside the backups of another; see `walrus doctor`',
        { otherClusterId: latest.clusterId },
      );
    this.found = found;
  }
}

/**
 * The clusters without a backup since this one began empty, the latest first.
 * @throws {WalrusError} A `storeError`.
 */
async function findPredecessors(
  store: StoreReader,
  metadata: Metadata,
  ignoredIds: readonly string[],
): Promise<Predecessor[]> {
  if (ignoredIds.includes(ALL_CLUSTERS) || metadata.tiering.ancestors.length > 0) return [];
  const begunAtMs = earliestTraceMs(metadata);
  const found: Predecessor[] = [];
  for (const clusterId of await listClusters(store)) {
    if (clusterId === metadata.clusterId || ignoredIds.includes(clusterId)) continue;
    const backup = (await listSnapshots(store, clusterId)).at(-1);
    if (backup === undefined || backup.atMs > begunAtMs) continue;
    const { atMs: lastBackupAtMs } = (await listCuts(store, clusterId, backup)).at(-1) ?? backup;
    const isAdopted = (await store.list(successorsFolder(clusterId))).length > 0;
    if (lastBackupAtMs <= begunAtMs && !isAdopted) found.push({ clusterId, lastBackupAtMs });
  }
  return found.sort((a, b) => b.lastBackupAtMs - a.lastBackupAtMs);
}

/** The metadata does not say when the cluster was created. Infinity for a brand-new one. */
function earliestTraceMs({ topics, tiering }: Metadata): number {
  let earliestMs = tiering.backups[0]?.atMs ?? Infinity;
  for (const { createdAtMs } of topics.values()) earliestMs = Math.min(earliestMs, createdAtMs);
  return earliestMs;
}
