/** Checks the objects that some metadata names, from the store alone and without writing. */
import { crc32c } from '../../base/binary/crc32c.ts';
import { isWalrusError } from '../../base/errors.ts';
import { allInOrder } from '../../base/scheduling/inOrder.ts';
import type { ByteRange, StoreReader } from '../../base/system/objectStore.ts';
import type { DamagedObject } from '../../protocol/admin/tiering.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import type { Metadata } from '../state/types.ts';
import { intactContent } from '../tiering/intactContent.ts';
import { decodeIndex, partKey, partitionFolder } from '../tiering/layout.ts';
import type { Chunk, ObjectIndex } from '../tiering/layout.ts';
import { allPartitions } from '../tiering/partitions.ts';
import type { VisitedPartition } from '../tiering/partitions.ts';
import type { LoadedPoint } from './restorePoints.ts';
import { TailReader } from './tailReader.ts';

/** At each of two levels. A deep audit holds one part, about 8 MiB, for each request. */
const REQUESTS_AT_ONCE = 4;
/** Further damage is only counted. */
const NAMED_COUNT_MAX = 100;

/** `Quick`: every object exists. `Deep`: every checksum matches. */
export type AuditDepth = 'Quick' | 'Deep';

/** These grow while the audit runs. */
export interface AuditTotals {
  objects: number;
  downloadedBytes: number;
  damagedCount: number;
  /** The first damaged objects of sealed segments. */
  readonly damaged: DamagedObject[];
  /** A message for each of the first damaged tails. */
  readonly damagedTails: string[];
}

/** Returns the totals before an audit. */
export function emptyTotals(): AuditTotals {
  return { objects: 0, downloadedBytes: 0, damagedCount: 0, damaged: [], damagedTails: [] };
}

export interface AuditOptions {
  readonly state: Metadata;
  readonly depth: AuditDepth;
  readonly storeOf: (lineage: number) => StoreReader;
  readonly totals: AuditTotals;
}

interface Part {
  readonly at: PartitionIdentity;
  readonly extent: Extent;
  readonly part: number;
}

/** Its methods throw what the stores throw. */
export class ObjectAudit {
  readonly #options: AuditOptions;

  constructor(options: AuditOptions) {
    this.#options = options;
  }

  /** Checks the uploaded segments of all partitions. */
  async segments(): Promise<void> {
    await allInOrder(allPartitions(this.#options.state), REQUESTS_AT_ONCE, (each) =>
      this.#partition(each),
    );
  }

  /** Checks the tails with the reader that restores them. */
  async tails(point: LoadedPoint): Promise<void> {
    const { state, depth, storeOf, totals } = this.#options;
    const reader = new TailReader(storeOf(state.tiering.ancestors.length), point);
    if (reader.spans.size === 0) return;
    await allInOrder(point.manifest.tails, REQUESTS_AT_ONCE, async (tail) => {
      totals.objects += 1;
      try {
        const pieces = await reader.piecesOf(tail);
        if (depth === 'Quick') return;
        for (const { sizeBytes } of await reader.read(pieces)) totals.downloadedBytes += sizeBytes;
      } catch (error) {
        if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
        totals.damagedCount += 1;
        if (totals.damagedTails.length < NAMED_COUNT_MAX) totals.damagedTails.push(error.message);
      }
    });
  }

  async #partition({ at, record }: VisitedPartition): Promise<void> {
    const extents = this.#segmentsIn(at, remoteOf(record).extents, record.logStartOffset);
    if (this.#options.depth === 'Quick') await this.#lookUp(at, extents);
    else await allInOrder(extents, REQUESTS_AT_ONCE, (extent) => this.#download(at, extent));
  }

  async *#segmentsIn(
    at: PartitionIdentity,
    extents: readonly Extent[],
    from: number,
  ): AsyncGenerator<Extent> {
    const isKept = ({ to }: Extent): boolean => to > from;
    const left = extents.filter(isKept);
    for (let extent = left.shift(); extent !== undefined; extent = left.shift()) {
      this.#options.totals.objects += extent.partCount;
      if (extent.level === 0) yield extent;
      else left.unshift(...((await this.#index(at, extent))?.extents.filter(isKept) ?? []));
    }
  }

  /**
   * One listing covers a thousand objects. It includes archived ones, which cannot be read.
   * Lifecycle rules go by age, so this also reads the first index under each cluster's folder.
   */
  async #lookUp(at: PartitionIdentity, extents: AsyncIterable<Extent>): Promise<void> {
    const listings = new Map<number, ReadonlySet<string>>();
    for await (const extent of extents) {
      const { lineage, partCount } = extent;
      const folder = partitionFolder(this.#clusterIdOf(lineage), at);
      const isOldest = !listings.has(lineage);
      const keys =
        listings.get(lineage) ?? new Set(await this.#options.storeOf(lineage).list(folder));
      listings.set(lineage, keys);
      for (let part = 0; part < partCount; part += 1)
        if (!keys.has(this.#keyOf({ at, extent, part }))) this.#note({ at, extent, part });
      if (isOldest && keys.has(this.#keyOf({ at, extent, part: partCount - 1 })))
        await this.#index(at, extent);
    }
  }

  async #download(at: PartitionIdentity, extent: Extent): Promise<void> {
    const { chunks = [] } = (await this.#index(at, extent)) ?? {};
    for (const [part, inPart] of Map.groupBy(chunks, (chunk) => chunk.part)) {
      const sizeBytes = inPart.reduce(
        (end, chunk) => Math.max(end, chunk.position + chunk.sizeBytes),
        0,
      );
      await this.#read({ at, extent, part }, { position: 0, sizeBytes }, (bytes) =>
        inPart.every((chunk) => isIntact(chunk, bytes)) ? bytes : null,
      );
    }
  }

  #index(at: PartitionIdentity, extent: Extent): Promise<ObjectIndex | null> {
    const { partCount, indexAt: position, indexBytes: sizeBytes, indexCrc } = extent;
    return this.#read({ at, extent, part: partCount - 1 }, { position, sizeBytes }, (bytes) =>
      crc32c(bytes) === indexCrc ? decodeIndex(bytes) : null,
    );
  }

  /** @returns null if the object is damaged. */
  async #read<T extends object>(
    part: Part,
    range: ByteRange,
    decode: (bytes: Uint8Array) => T | null,
  ): Promise<T | null> {
    const { storeOf, totals } = this.#options;
    const key = this.#keyOf(part);
    const found = await intactContent(
      key,
      () => storeOf(part.extent.lineage).get(key, range),
      decode,
    );
    if (typeof found === 'string') {
      this.#note(part);
      return null;
    }
    totals.downloadedBytes += range.sizeBytes;
    return found;
  }

  #note(part: Part): void {
    const { totals } = this.#options;
    const { topic, partition } = part.at;
    const { from, to } = part.extent;
    totals.damagedCount += 1;
    if (totals.damaged.length < NAMED_COUNT_MAX)
      totals.damaged.push({ topic, partition, from, to, key: this.#keyOf(part) });
  }

  #keyOf({ at, extent, part }: Part): string {
    return partKey(this.#clusterIdOf(extent.lineage), at, extent, part);
  }

  #clusterIdOf(lineage: number): string {
    const { clusterId, tiering } = this.#options.state;
    return tiering.ancestors[lineage]?.clusterId ?? clusterId;
  }
}

function isIntact({ position, sizeBytes, crc }: Chunk, part: Uint8Array): boolean {
  return (
    part.length >= position + sizeBytes &&
    crc32c(part.subarray(position, position + sizeBytes)) === crc
  );
}
