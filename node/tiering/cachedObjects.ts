/** Finds indexes and chunks in memory, without waiting. A miss begins the download. */
import { assertDefined } from '../../base/assert.ts';
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { sleep } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { spanAt } from '../state/tiering/remoteLog.ts';
import type { OffsetSpan } from '../state/tiering/remoteLog.ts';
import { DownloadCache } from './downloadCache.ts';
import type { Downloads, LoadedIndex, PartitionExtent } from './downloads.ts';
import type { Chunk, ChunkContent } from './layout.ts';
import type { TieringContext } from './settings.ts';

/** When to look again if the cache is full of what others wait for. */
const FULL_RETRY_MS = 50;
/** Indexes have their own share, so that chunks do not evict the way to them. */
const INDEX_SHARE = 1 / 4;
const INDEX_BYTES_MIN = MIB;
/** A decoded index takes this many times its size. */
const DECODED_FACTOR = 4;
/** The heap that an offset in a set takes. */
const OFFSET_BYTES = 32;

/** What is not in memory yet. */
export class Pending {
  /** Resolves when it is worth looking again. */
  readonly wait: () => Promise<void>;

  constructor(wait: () => Promise<void>) {
    this.wait = wait;
  }
}

export type Lookup<T> = T | Pending | WalrusError;

/** Whether a lookup has its result. */
export function isFound<T>(lookup: Lookup<T>): lookup is T {
  return !(lookup instanceof Pending || lookup instanceof WalrusError);
}

/** What a reader gets that has waited long enough. */
export function slowStore(): WalrusError {
  return new WalrusError('REPLICA_UNKNOWN', 'The object store is slow to respond: try again');
}

/** The deepest extent with an offset that is known so far: a segment, if its index is found. */
export interface Located extends PartitionExtent {
  readonly index: Lookup<LoadedIndex>;
}

export class CachedObjects {
  readonly #downloads: Downloads;
  readonly #indexes: DownloadCache;
  readonly #chunks: DownloadCache;
  readonly #buffers: BufferPool;
  readonly #full: Pending;

  constructor({ clock, buffers, settings: { cacheBytes } }: TieringContext, downloads: Downloads) {
    this.#downloads = downloads;
    this.#buffers = buffers;
    this.#indexes = new DownloadCache(clock, Math.max(INDEX_BYTES_MIN, INDEX_SHARE * cacheBytes));
    this.#chunks = new DownloadCache(clock, (1 - INDEX_SHARE) * cacheBytes);
    let pause: Promise<void> | null = null; // shared by all that wait
    this.#full = new Pending(
      () => (pause ??= sleep(clock, FULL_RETRY_MS).then(() => void (pause = null))),
    );
  }

  get sizeBytes(): number {
    return this.#indexes.sizeBytes + this.#chunks.sizeBytes;
  }

  /** As DownloadCache. */
  expire(): void {
    this.#indexes.expire();
    this.#chunks.expire();
  }

  /** Descends through the pages. @returns undefined if these extents do not have the offset. */
  locate(
    at: PartitionIdentity,
    extents: readonly Extent[],
    from: number,
    isAhead = false,
  ): Located | undefined {
    for (let extent = spanAt(extents, from); extent !== undefined;) {
      const index = this.index({ at, extent }, isAhead);
      if (extent.level === 0 || !isFound(index)) return { at, extent, index };
      extent = spanAt(index.extents, from);
    }
    return undefined;
  }

  index(source: PartitionExtent, isAhead = false): Lookup<LoadedIndex> {
    const key = cacheKey(source, source.extent);
    if (this.#indexes.peek(key) === undefined) this.#loadIndex(source, isAhead);
    return this.#take(this.#indexes, key);
  }

  /** The records that come with a small segment's index count as chunks, or they would evict it. */
  #loadIndex(source: PartitionExtent, isAhead: boolean): void {
    const { extent } = source;
    const sizeBytes = DECODED_FACTOR * extent.indexBytes;
    const bodyBytes = this.#downloads.bodyBytesOf(extent);
    const keepsBody = bodyBytes > 0 && this.#chunks.peek(bodyKey(source)) === undefined;
    if (!this.#indexes.admits(sizeBytes, isAhead)) return;
    if (keepsBody && !this.#chunks.admits(bodyBytes, isAhead)) return;
    const download = this.#downloads.index(source);
    if (keepsBody)
      this.#chunks.add(
        bodyKey(source),
        bodyBytes,
        download.then(({ body }) => body),
      );
    this.#indexes.add(
      cacheKey(source, extent),
      sizeBytes,
      download.then((index) => ({ ...index, body: null })),
    );
  }

  /**
   * Its batches are valid until the next download begins, or the turn ends. It stays for a while,
   * unless the reader calls `finish`.
   */
  chunk(source: PartitionExtent, index: LoadedIndex, chunk: Chunk): Lookup<ChunkContent> {
    if (!this.has(source, chunk)) this.load(source, index, [chunk], false);
    return this.#take(this.#chunks, cacheKey(source, chunk), 'usePart');
  }

  /** Lets a chunk be evicted that `chunk` has just returned. */
  finish(source: PartitionExtent, chunk: Chunk): void {
    this.#chunks.use(cacheKey(source, chunk));
  }

  /** Both of these, without beginning a download. */
  cached(source: PartitionExtent, chunk: Chunk): Lookup<ChunkContent> {
    return this.#take(this.#chunks, cacheKey(source, chunk));
  }

  /** Outlasts its chunk, which a reader has usually finished by the time that it asks. */
  aborted(
    source: PartitionExtent,
    index: LoadedIndex,
    chunk: Chunk,
  ): Lookup<ChunkContent['aborted']> {
    if (chunk.abortedCount === 0) return new Set();
    const key = abortedKey(source, chunk);
    if (this.#indexes.peek(key) !== undefined) return this.#take(this.#indexes, key);
    const content = this.chunk(source, index, chunk);
    return isFound(content) ? content.aborted : content;
  }

  has(source: PartitionExtent, chunk: Chunk): boolean {
    return this.#chunks.peek(cacheKey(source, chunk)) !== undefined;
  }

  /** Begins to download adjacent chunks of one part. @returns false if there is no room. */
  load(
    source: PartitionExtent,
    index: LoadedIndex,
    wanted: readonly Chunk[],
    isAhead: boolean,
  ): boolean {
    const body = this.#chunks.peek(bodyKey(source))?.outcome;
    if (body instanceof Uint8Array) {
      // Its chunks take its place.
      this.#chunks.drop(bodyKey(source));
      for (const chunk of index.chunks)
        if (!this.has(source, chunk)) this.#add(source, [chunk], body);
      return true;
    }
    const totalBytes = wanted.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    if (!this.#chunks.admits(totalBytes, isAhead)) return false;
    this.#add(source, wanted, null);
    return true;
  }

  #add(source: PartitionExtent, chunks: readonly Chunk[], body: Uint8Array | null): void {
    const taken = chunks.map(({ sizeBytes }) => this.#buffers.take(sizeBytes, false));
    for (const [at, download] of this.#downloads.chunks(source, chunks, body, taken).entries()) {
      const chunk = assertDefined(chunks[at], 'Each download has its chunk');
      const buffer = assertDefined(taken[at], 'Each chunk has its buffer');
      this.#chunks.add(cacheKey(source, chunk), buffer.length, download, () =>
        this.#buffers.give(buffer),
      );
      const key = abortedKey(source, chunk);
      if (chunk.abortedCount === 0 || this.#indexes.peek(key) !== undefined) continue;
      const aborted = download.then((content) => content.aborted);
      const { ready } = this.#indexes.add(key, OFFSET_BYTES * chunk.abortedCount, aborted);
      void ready.then(() => this.#indexes.use(key));
    }
  }

  #take<T>(cache: DownloadCache, key: string, how: 'use' | 'usePart' = 'use'): Lookup<T> {
    const entry = cache.peek<T>(key);
    if (entry === undefined) return this.#full;
    if (cache.isOverdue(entry)) return slowStore();
    if (entry.outcome === undefined) return new Pending(() => entry.ready);
    if (isFound(entry.outcome)) cache[how](key);
    return entry.outcome;
  }
}

function cacheKey({ at, extent }: PartitionExtent, { from }: OffsetSpan): string {
  return `${at.partition}/${extent.objectId}@${from}`;
}

function bodyKey({ extent }: PartitionExtent): string {
  return extent.objectId;
}

function abortedKey(source: PartitionExtent, chunk: Chunk): string {
  return `${cacheKey(source, chunk)} aborted`;
}
