/** The metadata leader writes snapshots to the store, each with the tombstones since the last. */
import { WalrusError } from '../../../base/errors.ts';
import { SLICE_COUNT, inTurns, visitEach } from '../../../base/sliced.ts';
import type { Backup } from '../../state/tiering/fields.ts';
import { backupKeys, encodeTombstones } from './layout.ts';
import type { TieringContext } from './settings.ts';
import type { Stores } from './stores.ts';

/** The pause after a failed attempt, which leaves an entry in the metadata. */
const RETRY_MS = 10_000;

export interface MetadataBackupsOptions extends TieringContext {
  readonly stores: Stores;
  /** The present state, in slices. */
  readonly snapshot: () => Iterable<Uint8Array>;
}

export class MetadataBackups {
  readonly #options: MetadataBackupsOptions;
  #wantedAfter = 0;
  #retryAtMs = 0;

  constructor(options: MetadataBackupsOptions) {
    this.#options = options;
  }

  /** Returns a finished backup from after an index, or has the next round take one. */
  after(index: number): Backup | null {
    const last = this.#last;
    if (last !== undefined && last.index > index) return last;
    this.#wantedAfter = Math.max(this.#wantedAfter, index);
    return null;
  }

  get #last(): Backup | undefined {
    return this.#options.metadata.metadata.tiering.backups.findLast((each) => each.isFinished);
  }

  /** Takes a backup if one is due. @throws {WalrusError} if that fails. */
  async round(nowMs: number): Promise<void> {
    const { clock, settings } = this.#options;
    const { index = 0, atMs = 0 } = this.#last ?? {};
    // The clocks may have been put back.
    const isDue = index <= this.#wantedAfter || Math.abs(nowMs - atMs) >= settings.backupIntervalMs;
    if (!isDue || clock.monotonicMs() < this.#retryAtMs) return;
    this.#retryAtMs = clock.monotonicMs() + Math.min(RETRY_MS, settings.backupIntervalMs);
    await this.#take(nowMs);
    this.#retryAtMs = 0;
  }

  async #take(nowMs: number): Promise<void> {
    const { clock, metadata, stores, snapshot } = this.#options;
    const propose = metadata.asLeader();
    await propose({ type: 'BeginBackup', nowMs });
    const { clusterId, tiering, garbage } = metadata.metadata;
    const backup = tiering.backups.at(-1);
    if (backup?.atMs !== nowMs || backup.isFinished)
      throw new WalrusError('CONFLICT', 'Another backup has begun');
    const tombstones = garbage.filter(({ droppedAt }) => droppedAt < backup.index);
    const slices: Uint8Array[] = [];
    await inTurns(
      clock,
      visitEach(
        snapshot(),
        (slice) => slices.push(slice),
        () => SLICE_COUNT,
      ),
    );
    const keys = backupKeys(clusterId, backup);
    if (tombstones.length > 0) await stores.put(keys.tombstones, encodeTombstones(tombstones));
    await stores.put(keys.snapshot, slices);
    await propose({ type: 'FinishBackup', index: backup.index });
  }
}
