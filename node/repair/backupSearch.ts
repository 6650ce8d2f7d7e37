/**
 * Finds the backup that has most of a segment whose disks are lost. That need not be the newest:
 * after damage, a backup starts again from the disks. A backup that cannot be read is an error,
 * because the answer decides what is given up (S8).
 */
import { WalrusError } from '../../base/errors.ts';
import { inOrder } from '../../base/scheduling/inOrder.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import type { SegmentId } from '../../base/units.ts';
import { hasLostMember } from '../state/loss.ts';
import type { Backup } from '../state/tiering/fields.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';
import { Coverage } from '../backup/coverage.ts';
import { cutKey, pointName } from '../backup/cutLayout.ts';
import { listCuts, listSnapshots, manifestAt } from '../backup/restorePoints.ts';

/** A day's backups, with the default interval. */
export const SEARCHED_COUNT_MAX = 300;
const BACKUPS_AT_ONCE = 8;

export class BackupSearch {
  readonly #store: StoreReader;
  readonly #metadata: Metadata;
  /** Oldest first. */
  readonly #backups: readonly Backup[];
  /** Only of segments with a lost member, so they are small. */
  readonly #coverages = new Map<Backup, Promise<Coverage>>();

  /** @param count - How many of the newest backups are searched. */
  constructor(store: StoreReader, metadata: Metadata, count: number) {
    const { backups, claimedAtMs } = metadata.tiering;
    this.#store = store;
    this.#metadata = metadata;
    // Another writer may have continued an earlier one, with other records (C6).
    this.#backups = backups
      .filter(({ isFinished, atMs }) => isFinished && atMs > claimedAtMs)
      .slice(-count);
  }

  /** Returns this segment's tails. @throws {WalrusError} CORRUPT_SEGMENT, a `storeError` */
  async find({ segmentId, openedAtMs }: SegmentRecord): Promise<Coverage> {
    const first = this.#backups.findLastIndex(({ atMs }) => atMs < openedAtMs);
    const backups = this.#backups.slice(Math.max(0, first)).reverse();
    for await (const all of inOrder(backups, BACKUPS_AT_ONCE, (each) => this.#coverageOf(each))) {
      const coverage = new Coverage(all);
      coverage.keepOnly((id) => id === segmentId);
      if (coverage.spans.length > 0) return coverage;
    }
    return new Coverage();
  }

  #coverageOf(backup: Backup): Promise<Coverage> {
    return this.#coverages.getOrInsertComputed(backup, () => this.#read(backup));
  }

  async #read(backup: Backup): Promise<Coverage> {
    const { clusterId, tiering } = this.#metadata;
    if (backup.folders.length === 0) return new Coverage();
    const cuts = await listCuts(this.#store, clusterId, backup);
    const cut = cuts.findLast(({ index }) => index <= tiering.lastCut.index);
    if (cut === undefined) {
      const stored = await listSnapshots(this.#store, clusterId);
      if (stored.some(({ index }) => index === backup.index)) return new Coverage();
      throw new WalrusError('CORRUPT_SEGMENT', `backup ${pointName(backup)} is missing`);
    }
    const key = cutKey(clusterId, backup, cut);
    const manifest = await manifestAt(this.#store, key);
    if (typeof manifest === 'string')
      throw new WalrusError('CORRUPT_SEGMENT', `${key} is ${manifest}`);
    const coverage = new Coverage(manifest);
    coverage.keepOnly((id) => this.#isAtRisk(id));
    return coverage;
  }

  #isAtRisk(id: SegmentId): boolean {
    const segment = this.#metadata.segments.get(id);
    return segment !== undefined && hasLostMember(this.#metadata, segment);
  }
}
