/** Gathers the facts for foundingVerdict.ts from the disk, the settings and the object store. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { storeProblemOf } from '../../base/system/objectStore.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import { cannotRestore, listBackups, newestCandidate } from '../restore/backupSource.ts';
import type { ListedBackup } from '../restore/backupSource.ts';
import { snapshotAt } from '../backup/restorePoints.ts';
import { ALL_CLUSTERS } from '../tiering/settings.ts';
import { patientStore } from '../restore/backupRestore.ts';
import type { BackupWorld } from '../restore/backupRestore.ts';
import { whyNotFounding } from './foundingVerdict.ts';
import type { OriginalCluster, StoreFindings, StoredCluster } from './foundingVerdict.ts';
import type { WalrusNodeOptions } from './nodeOptions.ts';
import { isRestoring } from '../restore/restoreIntent.ts';

/** How often a waiting node examines the store again, and the same while it cannot be read. */
const RECHECK_MS = 60_000;
const RETRY_MS = 2000;
/** How many of a cluster's newest backups are tried, if they are damaged. */
const TRIED_COUNT_MAX = 3;

interface Outcome {
  readonly why: string | null;
  /** The store could not be read. */
  readonly isUnread: boolean;
  /** Monotonic. */
  readonly untilMs: number;
}

export class FoundingCheck {
  readonly #options: WalrusNodeOptions;
  readonly #world: BackupWorld;
  #last: Outcome | null = null;
  #waitReason: string | undefined;

  constructor(options: WalrusNodeOptions, world: BackupWorld) {
    this.#options = options;
    this.#world = world;
  }

  /**
   * @returns why this node must not found a cluster; null if it may.
   * @throws {WalrusError} INVALID_CONFIG if the backup to restore cannot be found; SHUTTING_DOWN.
   */
  async obstacle(): Promise<string | null> {
    const { clock, disk } = this.#world;
    if (this.#last !== null && clock.monotonicMs() < this.#last.untilMs) return this.#last.why;
    const { restore, join, addresses, tiering } = this.#options;
    const store = await this.#examineStore();
    const why = whyNotFounding({
      wasRestoring: isRestoring(disk),
      restore,
      peerAddresses: [addresses.peer, ...join],
      ignoredIds: tiering.ignoredBackups,
      location: tiering.location,
      store,
    });
    const isUnread = typeof store === 'string';
    const untilMs = clock.monotonicMs() + (isUnread ? RETRY_MS : RECHECK_MS);
    this.#last = { why, isUnread, untilMs };
    return why;
  }

  /** Why `require` waits. */
  get waitReason(): string | undefined {
    return this.#waitReason;
  }

  /**
   * For a node that has no seeds to wait with. It waits only for a store that cannot be read,
   * because the store or its keys may arrive after the node.
   * @throws {WalrusError} INVALID_CONFIG, SHUTTING_DOWN
   */
  async require(): Promise<void> {
    const { logger, pause } = this.#world;
    let why = await this.obstacle();
    while (why !== null && this.#last?.isUnread === true) {
      if (why !== this.#waitReason) logger.log('warn', 'waiting to create the cluster', { why });
      this.#waitReason = why;
      await pause(RETRY_MS);
      why = await this.obstacle();
    }
    this.#waitReason = undefined;
    if (why === null) return;
    const { restore } = this.#options;
    if (restore !== undefined) throw cannotRestore(restore, why);
    throw new WalrusError('INVALID_CONFIG', `Cannot create a cluster: ${why}`);
  }

  async #examineStore(): Promise<StoreFindings | string> {
    const { tiering } = this.#options;
    if (tiering.location === '' || tiering.ignoredBackups.includes(ALL_CLUSTERS))
      return { clusters: [], original: null };
    const original = await this.#original();
    try {
      return { clusters: await clustersIn(this.#world.openStore(tiering.location)), original };
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return storeProblemOf(error) === 'NoSuchBucket' ? { clusters: [], original } : error.message;
    }
  }

  async #original(): Promise<OriginalCluster | null> {
    const { restore } = this.#options;
    if (restore === undefined) return null;
    const { clusterId, atMs } = await newestCandidate(patientStore(restore, this.#world), restore);
    return { clusterId, lastBackupAtMs: atMs };
  }
}

async function clustersIn(store: StoreReader): Promise<StoredCluster[]> {
  const clusters: StoredCluster[] = [];
  const byCluster = Map.groupBy(await listBackups(store), ({ clusterId }) => clusterId);
  for (const [clusterId, backups] of byCluster) {
    const lastBackupAtMs = backups.at(-1)?.atMs ?? 0;
    clusters.push({ clusterId, lastBackupAtMs, content: await contentOf(store, backups) });
  }
  return clusters;
}

async function contentOf(
  store: StoreReader,
  backups: readonly ListedBackup[],
): Promise<StoredCluster['content']> {
  for (const { key } of backups.slice(-TRIED_COUNT_MAX).reverse()) {
    const state = await snapshotAt(store, key).catch((error: unknown) => {
      if (!isWalrusError(error, 'UNSUPPORTED_VERSION')) throw error;
      return error.message;
    });
    if (typeof state === 'string') continue;
    const peerAddresses = [...state.nodes.values()].map(({ peerAddress }) => peerAddress);
    // Without its time, a restore counts as made after the original's end.
    const ancestors = state.tiering.ancestors.map(({ clusterId, restoredAtMs, isAdopted }) => ({
      clusterId,
      isAdopted,
      restoredAtMs: restoredAtMs ?? Infinity,
    }));
    return { peerAddresses, ancestors };
  }
  return null;
}
