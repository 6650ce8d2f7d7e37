/**
 * Finds the first record after a committed offset. Most clients commit the offset after their last
 * record, so a group that has read everything may stay before markers and aborted records.
 */
import { sleep } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { KIB, offset } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import { isOfTransaction } from '../../../protocol/marker.ts';
import {
  baseOffsetOf,
  baseTimestampOf,
  isControl,
  recordsCountOf,
  splitBatches,
} from '../../../protocol/recordBatch.ts';
import type { LogReader } from '../../log/read/logReader.ts';
import type { PartitionName, Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { nextReadable, partitionRecord, segmentContaining } from '../../state/queries.ts';
import { estimatedTimeOf } from '../../state/tiering/remoteLog.ts';
import { Loading } from '../../storage/read/deviceReads.ts';
import type { ReadResult } from '../../storage/types.ts';
import { appendedAtMs } from './recordTime.ts';

type Context = ServerContext<'host' | 'outcomes' | 'rpc' | 'segments'>;

/** Most searches end within so many batches, which are read one by one. */
const SINGLE_COUNT_MAX = 4;
const PIECE_BYTES = 128 * KIB;
/**
 * An evicted offset is downloaded only this near the end, or once a group has stayed at it for so
 * long. So a consumer that replays the object store causes no downloads here.
 */
const EVICTED_LAG_MAX = 16;
export const DOWNLOAD_AFTER_MS = 60_000;

export interface SearchServices {
  readonly context: Context;
  readonly router: Router;
  readonly reader: LogReader;
}

/** How far a search has got. */
export interface SearchProgress {
  readonly firstOffset: Offset;
  /** There is a record at that offset, and no transaction can abort it. */
  readonly isFinal: boolean;
  readonly oldestMs?: number | undefined;
}

interface Range extends PartitionName {
  readonly endOffset: Offset;
  /** When this node was first asked about the committed offset. */
  readonly sinceMs: number;
}

export class UnreadSearch {
  readonly #services: SearchServices;
  readonly range: Range;
  progress: SearchProgress;

  constructor(services: SearchServices, range: Range, progress: SearchProgress) {
    this.#services = services;
    this.range = range;
    this.progress = progress;
  }

  get isDone(): boolean {
    return this.progress.isFinal || this.progress.firstOffset >= this.range.endOffset;
  }

  /** Searches as far as a few batches of this disk tell. */
  begin(): void {
    const { reader, context } = this.#services;
    const { deviceReads } = context.host;
    for (let count = 0; count < SINGLE_COUNT_MAX && !this.isDone; count += 1) {
      const { firstOffset } = this.progress;
      const local = deviceReads.attempt(() => reader.readHere(this.range, firstOffset, 1), true);
      if (local instanceof Loading) return;
      if (local.type === 'Elsewhere' && local.isInStore === true)
        this.progress = { ...this.progress, oldestMs: this.#estimatedTimeOf(firstOffset) };
      if (local.type !== 'Batches' || this.#advance(local.read, false)) return;
    }
  }

  /** Continues with other replicas and the outcomes of transactions, up to one that is open. */
  async finish(untilMs: number): Promise<void> {
    const { clock, outcomes } = this.#services.context;
    try {
      for (let count = 0; !this.isDone && clock.monotonicMs() < untilMs; count += 1) {
        const from = this.progress.firstOffset;
        const read = await this.#read(from, count < SINGLE_COUNT_MAX ? 1 : PIECE_BYTES);
        if (read === null) return;
        this.#advance(read, false);
        if (!this.progress.isFinal)
          this.#advance(await outcomes.committedOf(this.range, read), true);
        if (this.progress.firstOffset === from) return;
        await sleep(clock, 0);
      }
    } catch (error) {
      if (!isWalrusError(error)) throw error; // the rest counts as lag
    }
  }

  async #read(from: Offset, maxBytes: number): Promise<ReadResult | null> {
    const { reader } = this.#services;
    const local = await reader.readHereAside(this.range, from, maxBytes);
    if (local.type === 'Batches') return { ...local.read, bytes: new Uint8Array(local.read.bytes) };
    if (local.type !== 'Elsewhere' || (local.isInStore === true && !this.#mayDownload(from)))
      return null;
    return await reader.readElsewhere(local.segment, from, maxBytes);
  }

  /**
   * Moves to the first batch with records, or behind all of them.
   * @param isCommitted - Whether the batches of aborted and open transactions have been removed.
   * @returns whether there is such a batch.
   */
  #advance({ bytes, nextOffset }: ReadResult, isCommitted: boolean): boolean {
    const { router, context } = this.#services;
    const from = this.progress.firstOffset;
    const batch = splitBatches(bytes).find((each) => !isControl(each) && recordsCountOf(each) > 0);
    if (batch === undefined) {
      const firstOffset = nextReadable(router.metadata, this.range, nextOffset);
      if (firstOffset > from) this.progress = { firstOffset, isFinal: false };
      return false;
    }
    const firstOffset = offset(Math.max(from, baseOffsetOf(batch)));
    const holder = segmentContaining(router.metadata, this.range, firstOffset);
    const oldestMs =
      holder === undefined
        ? this.#estimatedTimeOf(firstOffset)
        : (appendedAtMs(baseTimestampOf(batch), holder, context.clock.wallMs()) ?? undefined);
    this.progress = { firstOffset, isFinal: isCommitted || !isOfTransaction(batch), oldestMs };
    return true;
  }

  #mayDownload(from: Offset): boolean {
    const { endOffset, sinceMs } = this.range;
    const waitedMs = this.#services.context.clock.monotonicMs() - sinceMs;
    return endOffset - from <= EVICTED_LAG_MAX || waitedMs >= DOWNLOAD_AFTER_MS;
  }

  #estimatedTimeOf(at: Offset): number | undefined {
    const { topic, partition } = this.range;
    const record = partitionRecord(this.#services.router.metadata, topic, partition);
    return estimatedTimeOf(record, at) ?? undefined;
  }
}
