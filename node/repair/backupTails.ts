/** Reads segments that are not uploaded from the tails of a backup. */
import type { Offset } from '../../base/units.ts';
import { baseOffsetOf, endOffsetOf, filterBatches } from '../../protocol/recordBatch.ts';
import type { CopyTarget } from '../replication/segmentCopier.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';
import { Coverage, isPending } from '../backup/coverage.ts';
import { TailReader } from '../backup/tailReader.ts';
import type { Stores } from '../tiering/stores.ts';
import { BackupSearch } from './backupSearch.ts';

/** Looks the backup up once. Its methods throw CORRUPT_SEGMENT, or a `storeError`. */
export class BackupTails {
  readonly #stores: Stores;
  readonly #metadata: Metadata;
  readonly #backupCount: number;
  #search: BackupSearch | null = null;

  /** @param backupCount - How many of the newest backups are searched. */
  constructor(stores: Stores, metadata: Metadata, backupCount = 1) {
    this.#backupCount = backupCount;
    this.#stores = stores;
    this.#metadata = metadata;
  }

  /** Returns where the backup's records of a segment end; its base offset if it has none. */
  async endOf(segment: SegmentRecord): Promise<Offset> {
    return (await this.#coverageOf(segment)).spans[0]?.to ?? segment.baseOffset;
  }

  /** Gives a target what it lacks, as far as the backup has it. */
  async fill(
    segment: SegmentRecord,
    target: CopyTarget,
    producerSnapshot: Uint8Array,
  ): Promise<void> {
    if (((await target.next()) ?? Infinity) >= (await this.endOf(segment))) return;
    const manifest = await this.#coverageOf(segment);
    const point = { clusterId: this.#metadata.clusterId, state: this.#metadata, manifest };
    const reader = new TailReader(this.#stores.storeOf(this.#stores.own), point);
    for (const tail of manifest.tails) {
      for (const piece of await reader.read(await reader.piecesOf(tail))) {
        const from = await target.next();
        if (from === null) return;
        const batches = filterBatches(
          piece.batches,
          (bytes, at) => baseOffsetOf(bytes, at) >= from,
        );
        if (batches.length > 0)
          await target.take({ batches, nextOffset: endOffsetOf(batches), producerSnapshot });
      }
    }
  }

  async #coverageOf(segment: SegmentRecord): Promise<Coverage> {
    if (!isPending(this.#metadata, segment.segmentId)) return new Coverage();
    const store = this.#stores.storeOf(this.#stores.own);
    this.#search ??= new BackupSearch(store, this.#metadata, this.#backupCount);
    return await this.#search.find(segment);
  }
}
