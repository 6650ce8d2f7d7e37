/** Reads a partition's remote log, on any node. Readers share their downloads. */
import { assertDefined } from '../../base/assert.ts';
import { NEW_BUFFERS } from '../../base/binary/bufferPool.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { within } from '../../base/scheduling/within.ts';
import {
  batchSizeOf,
  endOffsetOf,
  latestTimestampOf,
  nextOffsetOf,
  splitBatches,
} from '../../protocol/recordBatch.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';
import { segmentContaining } from '../state/queries.ts';
import type { Extent } from '../state/tiering/fields.ts';
import { localStartOf, overlaps, remoteOf, spanAt } from '../state/tiering/remoteLog.ts';
import type { OffsetSpan } from '../state/tiering/remoteLog.ts';
import type { PartitionRecord } from '../state/types.ts';
import type { ReadResult } from '../storage/types.ts';
import { isFound, slowStore } from './cachedObjects.ts';
import type { CachedObjects, Lookup } from './cachedObjects.ts';
import type { LoadedIndex, PartitionExtent } from './downloads.ts';
import type { Chunk, ChunkContent } from './layout.ts';
import { joined } from './layout.ts';
import { Prefetcher } from './prefetcher.ts';
import type { TieringContext } from './settings.ts';

/** How long a caller waits for downloads. They continue, so its retry gets further. */
const WAIT_MS_MAX = 3000;

type Name = Pick<PartitionIdentity, 'topic' | 'partition'>;

interface ChunkPlace extends PartitionExtent {
  readonly index: LoadedIndex;
  readonly chunk: Chunk;
}

type FoundChunk = ChunkPlace & ChunkContent;

export class RemoteReader {
  readonly #context: TieringContext;
  readonly #objects: CachedObjects;
  readonly #prefetcher: Prefetcher;

  constructor(context: TieringContext, objects: CachedObjects) {
    this.#context = context;
    this.#objects = objects;
    this.#prefetcher = new Prefetcher(context, objects);
  }

  /**
   * Copies the batch with an offset, and further ones of its segment while they fit and are there.
   * @param from - In the remote log, and in no hole.
   */
  peek(name: Name, from: Offset, maxBytes: number, buffers = NEW_BUFFERS): Lookup<ReadResult> {
    const first = this.#chunkAt(name, from);
    if (!isFound(first)) return first;
    const { start, end } = fitting(first.batches, from, maxBytes);
    if (end === first.batches.length) this.#objects.finish(first, first.chunk);
    const further =
      end < first.batches.length ? [] : this.#following(first, maxBytes - (end - start));
    const pieces = [first.batches.subarray(start, end), ...further.map(({ batches }) => batches)];
    const bytes = joined(pieces, buffers);
    // A single byte asks for one batch, as a probe.
    const begun = start === 0 && maxBytes > 1 ? [first, ...further] : further;
    for (const { at, chunk } of begun) this.#readAhead(at, chunk);
    return { bytes, nextOffset: endOffsetOf(bytes) };
  }

  /** The next chunks, as far as they fit whole. It begins no download. */
  #following(first: FoundChunk, maxBytes: number): FoundChunk[] {
    const { index } = first;
    const found: FoundChunk[] = [];
    for (let leftBytes = maxBytes; ;) {
      const chunk = spanAt(index.chunks, (found.at(-1) ?? first).chunk.to);
      if (chunk === undefined || chunk.sizeBytes > leftBytes) return found;
      const content = this.#objects.cached(first, chunk);
      if (!isFound(content)) return found;
      found.push({ ...first, chunk, ...content });
      leftBytes -= chunk.sizeBytes;
    }
  }

  /** As `peek`, but waits. @throws {WalrusError} CORRUPT_SEGMENT, REPLICA_UNKNOWN */
  read(name: Name, from: Offset, maxBytes: number): Promise<ReadResult> {
    return this.#awaited(() => this.peek(name, from, maxBytes));
  }

  /**
   * Whether the transaction of the batch at an offset has committed (T6).
   * @returns undefined if that is not known now, or the batch may have been compacted away.
   */
  async isCommitted(name: Name, baseOffset: Offset): Promise<boolean | undefined> {
    try {
      return await this.#awaited(() => {
        const place = this.#placeOf(name, baseOffset);
        if (!isFound(place)) return place;
        if (place.extent.isCompacted) return undefined;
        const aborted = this.#objects.aborted(place, place.index, place.chunk);
        return isFound(aborted) ? !aborted.has(baseOffset) : aborted;
      });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return undefined;
    }
  }

  /**
   * The first batch within a range that has this time or a later one, or null.
   * @throws {WalrusError} As `read`.
   */
  async findTime(name: Name, range: OffsetSpan, timestampMs: number): Promise<Uint8Array | null> {
    const { at, record } = this.#partition(name);
    const isCandidate = (each: Extent | Chunk): boolean =>
      overlaps(each, range) && each.maxTimestampMs >= timestampMs;
    const isMatch = (batch: Uint8Array): boolean =>
      nextOffsetOf(batch) > range.from && latestTimestampOf(batch) >= timestampMs;
    const left = remoteOf(record).extents.filter(isCandidate);
    for (let extent = left.shift(); extent !== undefined; extent = left.shift()) {
      const source = { at, extent };
      const index = await this.#awaited(() => this.#objects.index(source));
      left.unshift(...index.extents.filter(isCandidate));
      for (const chunk of index.chunks.filter(isCandidate)) {
        const batch = await this.#awaited(() => {
          const content = this.#objects.chunk(source, index, chunk);
          if (!isFound(content)) return content;
          this.#objects.finish(source, chunk);
          return splitBatches(content.batches).find(isMatch)?.slice();
        });
        if (batch !== undefined) return batch;
      }
    }
    return null;
  }

  #partition({ topic, partition }: Name): {
    at: PartitionIdentity;
    record: PartitionRecord | undefined;
  } {
    const { topicId = 0, partitions = [] } = this.#context.metadata.state.topics.get(topic) ?? {};
    return { at: { topic, topicId, partition }, record: partitions[partition] };
  }

  #chunkAt(name: Name, from: Offset): Lookup<FoundChunk> {
    const place = this.#placeOf(name, from);
    if (!isFound(place)) return place;
    const content = this.#objects.chunk(place, place.index, place.chunk);
    return isFound(content) ? { ...place, ...content } : content;
  }

  #placeOf(name: Name, from: Offset): Lookup<ChunkPlace> {
    const { at, record } = this.#partition(name);
    const located = this.#objects.locate(at, remoteOf(record).extents, from);
    if (located === undefined) return notInStore(name, from);
    const { extent, index } = located;
    if (!isFound(index)) return index;
    const chunk = spanAt(index.chunks, from);
    return chunk === undefined ? notInStore(name, from) : { at, extent, index, chunk };
  }

  #readAhead(at: PartitionIdentity, chunk: Chunk): void {
    const metadata = this.#context.metadata.state;
    const record = assertDefined(this.#partition(at).record, 'The partition was just read');
    const end =
      segmentContaining(metadata, at, chunk.from)?.endOffset ?? localStartOf(metadata, record);
    this.#prefetcher.follow(at, remoteOf(record).extents, chunk, end);
  }

  async #awaited<T>(look: () => Lookup<T>): Promise<T> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + WAIT_MS_MAX;
    for (;;) {
      const found = look();
      if (isFound(found)) return found;
      if (found instanceof WalrusError) throw found;
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs > 0 && (await within(clock, leftMs, found.wait()))) continue;
      throw slowStore();
    }
  }
}

/** The positions of the batch with an offset, and of the end of those that fit with it. */
function fitting(
  batches: Uint8Array,
  from: Offset,
  maxBytes: number,
): { start: number; end: number } {
  let start = 0;
  while (nextOffsetOf(batches, start) <= from) start += batchSizeOf(batches, start);
  let end = start + batchSizeOf(batches, start);
  while (end < batches.length && end + batchSizeOf(batches, end) - start <= maxBytes) {
    end += batchSizeOf(batches, end);
  }
  return { start, end };
}

function notInStore({ topic, partition }: Name, at: Offset): WalrusError {
  const what = `Offset ${at} of ${topic}/${partition}`;
  return new WalrusError('REPLICA_UNKNOWN', `${what} has just left the object store: try again`);
}
