/**
 * Reads records for share partitions, through the ordinary fetch path. Locking is synchronous and
 * uses only what is cached, so a slow read holds up no other partition.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { sleep } from '../../../base/system/clock.ts';
import { KIB, MIB, offset } from '../../../base/units.ts';
import type { FetchedPartition } from '../../../protocol/client/fetch.ts';
import { asWalrusError } from '../../log/append/appender.ts';
import type { Fetcher } from '../../log/read/fetcher.ts';
import { ResponseBudget } from '../../log/read/responseBudget.ts';
import type { PartitionName } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { type DeliveryChunk, chunkOf, extract } from './chunk.ts';

const READ_BYTES = 256 * KIB;
/** Reads shrink to this, so that the cache has a chunk for each of many partitions. */
const READ_BYTES_MIN = 16 * KIB;
/** How much more memory than its read a chunk may well take. */
const EXPANSION_RATIO = 8;
/** With a full cache, a backlog waits this long for each share partition of the node, at most. */
const TURN_MS = 20;
/** Of a node, and of one share partition. The oldest chunks go first. */
const CACHE_BYTES_MAX = 32 * MIB;
const CHUNK_COUNT_MAX = 64;
/** The memory of all reads in progress. */
const READING_BYTES_MAX = 32 * MIB;
/** The pause after a read that failed, or found nothing although the log has more. */
const RETRY_MS = 50;
/** The end is checked this often even without a commit here, because this replica may lag. */
export const END_CHECK_MS = 1000;
/** Retries that are further apart on average are read one by one, and cached without the rest. */
const SCATTERED_DISTANCE_MIN = 16;
/** So many of them are read ahead, so that a worker gets more than one in a response. */
export const AHEAD_COUNT_MAX = 500;
/** The memory of what one such read-ahead keeps. */
const AHEAD_BYTES_MAX = MIB;
/** Every so many failed reads are logged, which a failover does not reach. */
const LOGGED_FAILURE_COUNT = 200;

/**
 * While the cache is full, reading one backlog evicts the undelivered records of another. So a
 * request starts such reads only once it has found nothing in the cache.
 */
export interface ReadAllowance {
  leftCount: number;
  deferredCount: number;
}

/** The result of a read. Its chunk may cover no offset. */
export interface ShareRead {
  readonly chunk: DeliveryChunk;
  /** The end of what can be read. */
  readonly end: number;
}

/** What the share partitions of a node have in common for reading. */
export class ShareReads {
  readonly #fetcher: Fetcher;
  readonly #budget: ResponseBudget;
  /** Each chunk, and the map that has it by its first offset. */
  readonly #cached = new Map<DeliveryChunk, Map<number, DeliveryChunk>>();
  #sizeBytes = 0;
  #readingCount = 0;
  readonly #clock: Clock;
  /** How many share partitions are open. */
  logCount = 0;

  constructor({ buffers, clock }: ServerContext, fetcher: Fetcher) {
    this.#fetcher = fetcher;
    this.#clock = clock;
    this.#budget = new ResponseBudget({
      limitBytes: READING_BYTES_MAX,
      pool: buffers,
      wantedBytesMax: () => READ_BYTES,
    });
  }

  get #readBytes(): number {
    const partBytes = Math.floor(CACHE_BYTES_MAX / EXPANSION_RATIO / this.logCount);
    return Math.max(READ_BYTES_MIN, Math.min(READ_BYTES, partBytes));
  }

  /** Whether another read would probably evict a chunk. */
  get isFull(): boolean {
    const chunkBytes = Math.max(this.#readBytes, this.#sizeBytes / Math.max(1, this.#cached.size));
    return this.#sizeBytes + (this.#readingCount + 1) * chunkBytes > CACHE_BYTES_MAX;
  }

  /** @throws {WalrusError} The failure of the read. */
  read(name: PartitionName, from: number, isCommitted: boolean): Promise<ShareRead> {
    return this.#fetch({ ...name, from, isCommitted, maxBytes: this.#readBytes }, (result) => {
      const { highWatermark, stableOffset = highWatermark } = result;
      const chunk = { ...chunkOf(from, result), readAtMs: this.#clock.wallMs() };
      return { chunk, end: isCommitted ? stableOffset : highWatermark };
    });
  }

  /**
   * Reads the first of some offsets, and those that are close to it.
   * @param offsets - In order.
   * @returns a chunk for each of those. It may be none.
   * @throws {WalrusError} The failure of the read.
   */
  readSingles(
    name: PartitionName,
    offsets: readonly number[],
    isCommitted: boolean,
  ): Promise<DeliveryChunk[]> {
    const from = assertDefined(offsets[0], 'A read has an offset');
    return this.#fetch({ ...name, from, isCommitted, maxBytes: READ_BYTES_MIN }, (result) =>
      extract(offsets, result).map((each) => ({ ...each, readAtMs: this.#clock.wallMs() })),
    );
  }

  /** @param decode - Its argument is valid only during the call. */
  async #fetch<Result>(
    {
      topic,
      partition,
      from,
      isCommitted,
      maxBytes,
    }: PartitionName & { from: number; isCommitted: boolean; maxBytes: number },
    decode: (result: FetchedPartition) => Result,
  ): Promise<Result> {
    const reservation = this.#budget.reservation();
    this.#readingCount += 1;
    try {
      const partitions = [{ topic, partition, offset: offset(from) }];
      const request = {
        maxWaitMs: 0,
        minBytes: 1,
        maxBytes,
        partitions,
        isCommitted,
      };
      const { results } = await this.#fetcher.fetch(request, reservation);
      const result = assertDefined(results[0], 'A partition has a result');
      if (result instanceof WalrusError) throw result;
      return decode(result);
    } finally {
      this.#readingCount -= 1;
      reservation.buffers.release();
      reservation.end();
    }
  }

  keep(chunk: DeliveryChunk, owner: Map<number, DeliveryChunk>, countMax: number): void {
    this.drop(owner.get(chunk.from));
    for (const old of owner.values()) {
      if (owner.size < countMax) break;
      this.drop(old);
    }
    for (const old of this.#cached.keys()) {
      if (this.#sizeBytes <= CACHE_BYTES_MAX) break;
      this.drop(old);
    }
    this.#cached.set(chunk, owner.set(chunk.from, chunk));
    this.#sizeBytes += chunk.sizeBytes;
  }

  drop(chunk: DeliveryChunk | undefined): void {
    if (chunk === undefined) return;
    this.#cached.get(chunk)?.delete(chunk.from);
    if (this.#cached.delete(chunk)) this.#sizeBytes -= chunk.sizeBytes;
  }
}

/** Each has one read at a time, so that an unreadable retry does not keep new records back. */
type Purpose = 'new' | 'retry' | 'dead';

interface ShareLogOptions {
  readonly context: ServerContext;
  readonly reads: ShareReads;
  readonly name: PartitionName;
  /** Asks to be tried again at a time, which is now after a read. */
  readonly wakeAt: (atMs: number) => void;
}

/** The cached records of one share partition. */
export class ShareLog {
  readonly #options: ShareLogOptions;
  readonly #chunks = new Map<number, DeliveryChunk>();
  /** Chunks of one offset. */
  readonly #singles = new Map<number, DeliveryChunk>();
  readonly #reading = new Set<Purpose>();
  readonly #pausedUntilMs = new Map<Purpose, number>();
  readonly #deferredSinceMs = new Map<Purpose, number>();
  /** The end of the log at the last read. */
  #end = 0;
  #lastUsed: DeliveryChunk | null = null;
  #lastWanted = Infinity;
  #lastMissed = -1;
  #moveCount = 0;
  #failureCount = 0;
  #isCommitted = false;
  #isClosed = false;
  /** Why new records cannot be read, if no retry will help. */
  failure: WalrusError | null = null;

  constructor(options: ShareLogOptions) {
    this.#options = options;
    options.reads.logCount += 1;
  }

  get isReading(): boolean {
    return this.#reading.size > 0;
  }

  /** The log may have grown. */
  moved(): void {
    this.#moveCount += 1;
    this.#pausedUntilMs.delete('new');
  }

  /** Whether an offset is cached. */
  has(from: number): boolean {
    return this.cachedAt(from) !== undefined;
  }

  cachedAt(from: number): DeliveryChunk | undefined {
    const last = this.#lastUsed;
    if (last !== null && this.#chunks.get(last.from) === last && covers(last, from)) return last;
    for (const chunk of this.#chunks.values())
      if (covers(chunk, from)) return (this.#lastUsed = chunk);
    return this.#singles.get(from);
  }

  /**
   * Returns the chunk with an offset. If there is none, it starts a read, or defers that.
   * @param wanted - Returns this offset and those that will be needed next, sorted.
   */
  chunkAt(
    from: number,
    purpose: Purpose,
    allowance?: ReadAllowance,
    wanted?: () => number[],
  ): DeliveryChunk | undefined {
    const cached = this.cachedAt(from);
    if (cached !== undefined) return cached;
    if (this.#reading.has(purpose)) return undefined;
    const { context, wakeAt } = this.#options;
    const untilMs = this.#pausedUntilMs.get(purpose) ?? -Infinity;
    if (context.clock.monotonicMs() < untilMs) wakeAt(untilMs);
    else if (allowance === undefined || from >= this.#end || this.#admits(purpose, allowance)) {
      const offsets = wanted === undefined ? [] : this.#toRead(from, wanted());
      const reading = this.#isScattered(offsets)
        ? this.#gather(offsets, purpose)
        : this.#read(offsets[0] ?? from, purpose);
      reading.catch((bug: unknown) => context.onBug(bug));
    }
    return undefined;
  }

  /** Earlier offsets could keep evicting each other, so a second read for one leaves them out. */
  #toRead(from: number, wanted: readonly number[]): number[] {
    const isRepeated = from === this.#lastMissed;
    this.#lastMissed = from;
    return wanted.filter((at) => at >= from || !(isRepeated || this.has(at)));
  }

  /** A lone offset is compared with the last one, since the jobs of one key come one by one. */
  #isScattered(offsets: readonly number[]): boolean {
    const [first] = offsets;
    const last = offsets.at(-1);
    if (first === undefined || last === undefined) return false;
    const distance =
      offsets.length === 1 ? Math.abs(first - this.#lastWanted) : (last - first) / offsets.length;
    this.#lastWanted = last;
    return distance > SCATTERED_DISTANCE_MIN;
  }

  #admits(purpose: Purpose, allowance: ReadAllowance): boolean {
    const { context, reads } = this.#options;
    const nowMs = context.clock.monotonicMs();
    const sinceMs = this.#deferredSinceMs.get(purpose) ?? nowMs;
    if (reads.isFull && allowance.leftCount <= 0 && nowMs - sinceMs < TURN_MS * reads.logCount) {
      this.#deferredSinceMs.set(purpose, sinceMs);
      allowance.deferredCount += 1;
      return false;
    }
    this.#deferredSinceMs.delete(purpose);
    allowance.leftCount -= 1;
    return true;
  }

  async #read(from: number, purpose: Purpose): Promise<void> {
    const {
      context: { clock },
      reads,
      name,
      wakeAt,
    } = this.#options;
    const moveCount = this.#moveCount;
    const isCommitted = this.#isCommitted;
    this.#reading.add(purpose);
    const found = await reads.read(name, from, isCommitted).catch(asWalrusError);
    this.#reading.delete(purpose);
    if (purpose === 'new') this.failure = lastingFailureOf(found);
    const pause = (ms: number): unknown =>
      this.#pausedUntilMs.set(purpose, clock.monotonicMs() + ms);
    if (found instanceof WalrusError) pause(this.#pauseMsAfter(found));
    else if (found.chunk.to > from) {
      this.#end = found.end;
      if (isCommitted === this.#isCommitted) this.keep(found.chunk);
    } else if (found.end > from || purpose !== 'new') pause(RETRY_MS);
    else if (moveCount === this.#moveCount) pause(END_CHECK_MS);
    wakeAt(clock.monotonicMs());
  }

  /** Reads scattered records, and caches only them. */
  async #gather(offsets: readonly number[], purpose: Purpose): Promise<void> {
    const { context, reads, name, wakeAt } = this.#options;
    const { clock } = context;
    const isCommitted = this.#isCommitted;
    let left = offsets.filter((each) => !this.has(each));
    this.#reading.add(purpose);
    for (let sizeBytes = 0; left.length > 0 && sizeBytes < AHEAD_BYTES_MAX;) {
      if (sizeBytes > 0) wakeAt(clock.monotonicMs());
      await new Promise<void>((resolve) => clock.defer(resolve));
      const found = await reads.readSingles(name, left, isCommitted).catch(asWalrusError);
      if (this.#isClosed || isCommitted !== this.#isCommitted) break;
      if (found instanceof WalrusError || found.length === 0) {
        const pauseMs = found instanceof WalrusError ? this.#pauseMsAfter(found) : RETRY_MS;
        this.#pausedUntilMs.set(purpose, clock.monotonicMs() + pauseMs);
        break;
      }
      for (const single of found) reads.keep(single, this.#singles, 2 * AHEAD_COUNT_MAX);
      sizeBytes = found.reduce((sum, each) => sum + each.sizeBytes, sizeBytes);
      left = left.slice(found.length);
    }
    this.#reading.delete(purpose);
    wakeAt(clock.monotonicMs());
  }

  /**
   * Reads past the cache. It takes a turn of the event loop, so a loop of them blocks nothing.
   * @returns null, after a pause, if the read has failed or found less than the log has.
   */
  async scan(from: number): Promise<ShareRead | null> {
    const { context, reads, name } = this.#options;
    await new Promise<void>((resolve) => context.clock.defer(resolve));
    const found = await reads.read(name, from, this.#isCommitted).catch(asWalrusError);
    if (found instanceof WalrusError) await sleep(context.clock, this.#pauseMsAfter(found));
    else if (found.chunk.to > from || found.end <= from) return found;
    else await sleep(context.clock, RETRY_MS);
    return null;
  }

  /** The same for some offsets, in order. @returns the chunks of the first ones, if any. */
  async scanSingles(offsets: readonly number[]): Promise<DeliveryChunk[]> {
    const { context, reads, name } = this.#options;
    await new Promise<void>((resolve) => context.clock.defer(resolve));
    const found = await reads.readSingles(name, offsets, this.#isCommitted).catch(asWalrusError);
    if (found instanceof WalrusError) await sleep(context.clock, this.#pauseMsAfter(found));
    else if (found.length > 0) return found;
    else await sleep(context.clock, RETRY_MS);
    return [];
  }

  keep(chunk: DeliveryChunk): void {
    if (!this.#isClosed) this.#options.reads.keep(chunk, this.#chunks, CHUNK_COUNT_MAX);
  }

  #pauseMsAfter({ retriable, message }: WalrusError): number {
    const { context, name } = this.#options;
    this.#failureCount += 1;
    if (this.#failureCount % LOGGED_FAILURE_COUNT === 0)
      context.logger.log('warn', 'a share group cannot read its records', {
        ...name,
        reason: message,
      });
    return retriable ? RETRY_MS : END_CHECK_MS;
  }

  /** Drops the chunks below an offset, and those of another isolation level. */
  trim(startOffset: number, isCommitted: boolean): void {
    const { reads } = this.#options;
    const isStale = isCommitted !== this.#isCommitted;
    for (const chunk of this.#chunks.values())
      if (chunk.to <= startOffset || isStale) reads.drop(chunk);
    for (const chunk of this.#singles.values()) {
      if (chunk.to > startOffset && !isStale) break;
      reads.drop(chunk);
    }
    if (this.#lastUsed !== null && !this.#chunks.has(this.#lastUsed.from)) this.#lastUsed = null;
    this.#isCommitted = isCommitted;
  }

  close(): void {
    this.#isClosed = true;
    this.#options.reads.logCount -= 1;
    this.trim(Infinity, false);
  }
}

function covers({ from, to }: DeliveryChunk, at: number): boolean {
  return from <= at && at < to;
}

/** Out of range is none: retention has just passed, or the group was reset to a future offset. */
function lastingFailureOf(found: object): WalrusError | null {
  return isWalrusError(found) && !found.retriable && found.code !== 'OFFSET_OUT_OF_RANGE'
    ? found
    : null;
}
