/** Walks over extents in the store, and copies them. What is copied is verified. */
import type { PartitionIdentity } from '../state/partitionKey.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { overlaps } from '../state/tiering/remoteLog.ts';
import type { OffsetSpan } from '../state/tiering/remoteLog.ts';
import type { Downloads, PartitionExtent } from './downloads.ts';
import type { ChunkContent } from './layout.ts';

const CHUNKS_PER_REQUEST = 2;

/** Descends to the segments within a range. @throws {WalrusError} As `Downloads.index`. */
export async function* segmentsIn(
  downloads: Downloads,
  at: PartitionIdentity,
  extents: readonly Extent[],
  range: OffsetSpan,
): AsyncGenerator<PartitionExtent> {
  const isWanted = (each: Extent): boolean => overlaps(each, range);
  const left = extents.filter(isWanted);
  for (let extent = left.shift(); extent !== undefined; extent = left.shift()) {
    if (extent.level === 0) yield { at, extent };
    else left.unshift(...(await downloads.index({ at, extent })).extents.filter(isWanted));
  }
}

/** Downloads a segment, past the cache. @throws {WalrusError} As `Downloads.index`. */
export async function* chunksOf(
  downloads: Downloads,
  source: PartitionExtent,
): AsyncGenerator<ChunkContent> {
  const index = await downloads.index(source);
  const requests = Map.groupBy(
    index.chunks,
    ({ part }, at) => `${part}/${Math.floor(at / CHUNKS_PER_REQUEST)}`,
  );
  for (const chunks of requests.values()) {
    const buffers = chunks.map(({ sizeBytes }) => new Uint8Array(sizeBytes));
    yield* await Promise.all(downloads.chunks(source, chunks, index.body, buffers));
  }
}
