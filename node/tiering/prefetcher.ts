/** Downloads ahead of readers that continue where they left off, further the longer they do. */
import { MIB } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { partitionKey } from '../state/partitionKey.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { positionAfter } from '../state/tiering/remoteLog.ts';
import { isFound } from './cachedObjects.ts';
import type { CachedObjects } from './cachedObjects.ts';
import type { LoadedIndex, PartitionExtent } from './downloads.ts';
import type { Chunk } from './layout.ts';
import type { TieringContext } from './settings.ts';

const WINDOW_BYTES_MAX = 48 * MIB;
/** The share of the cache that all windows together take. */
const WINDOWS_SHARE = 1 / 3;
/** A window is this many times what its reader has read. */
const GROWTH_FACTOR = 4;
const CHUNKS_PER_REQUEST_MAX = 4;
const READER_COUNT_MAX = 10_000;
const READER_IDLE_MS = 5000;

export class Prefetcher {
  readonly #context: TieringContext;
  readonly #objects: CachedObjects;
  /** By partition and the offset at which each will continue, least recent first. */
  readonly #readers = new Map<string, { readonly chunkCount: number; readonly atMs: number }>();

  constructor(context: TieringContext, objects: CachedObjects) {
    this.#context = context;
    this.#objects = objects;
  }

  /** A reader has begun a chunk. @param end - From where it reads the disks. */
  follow(at: PartitionIdentity, extents: readonly Extent[], chunk: Chunk, end: Offset): void {
    const { chunkBytes } = this.#context.settings;
    const window = this.#windowAfter(at, chunk);
    // Requests are aligned, or a window that moves chunk by chunk would request each alone.
    const stride = window >= 4 * CHUNKS_PER_REQUEST_MAX ? CHUNKS_PER_REQUEST_MAX : 1;
    for (let from = chunk.to, left = window; left > 0 && from < end;) {
      const found = this.#objects.locate(at, extents, from, true);
      if (found === undefined) return;
      const { extent, index } = found;
      if (isFound(index)) {
        const first = positionAfter(index.chunks, from);
        const chunks = index.chunks.slice(first, stride * Math.floor((first + left) / stride));
        if (!this.#load(found, index, chunks)) return;
        left -= Math.max(1, index.chunks.length - first);
      } else left -= Math.max(extent.segmentCount, Math.ceil(extent.sizeBytes / chunkBytes));
      from = extent.to;
    }
  }

  /** @returns false if the cache has no room. */
  #load(source: PartitionExtent, index: LoadedIndex, chunks: readonly Chunk[]): boolean {
    const requests: Chunk[][] = [];
    for (const chunk of chunks.filter((each) => !this.#objects.has(source, each))) {
      const request = requests.at(-1) ?? [];
      const last = request.at(-1);
      const follows = last?.to === chunk.from && last.part === chunk.part;
      if (follows && request.length < CHUNKS_PER_REQUEST_MAX) request.push(chunk);
      else requests.push([chunk]);
    }
    return requests.every((request) => this.#objects.load(source, index, request, true));
  }

  /** In chunks. A small one counts in full, since it takes a request as well. */
  #windowAfter(at: PartitionIdentity, { from, to }: Chunk): number {
    const { clock, settings } = this.#context;
    const nowMs = clock.monotonicMs();
    const keys = [`${partitionKey(at)}@${from}`, `${partitionKey(at)}@${to}`] as const;
    const [before = 0, again = 0] = keys.map((key) => this.#readers.get(key)?.chunkCount);
    for (const key of keys) this.#readers.delete(key);
    for (const [key, { atMs }] of this.#readers) {
      if (nowMs - atMs < READER_IDLE_MS && this.#readers.size < READER_COUNT_MAX) break;
      this.#readers.delete(key);
    }
    const chunkCount = Math.max(before + 1, again);
    this.#readers.set(keys[1], { chunkCount, atMs: nowMs });
    const shareBytes = Math.min(
      WINDOW_BYTES_MAX,
      (WINDOWS_SHARE * settings.cacheBytes) / this.#readers.size,
    );
    return Math.min(GROWTH_FACTOR * chunkCount, Math.floor(shareBytes / settings.chunkBytes));
  }
}
