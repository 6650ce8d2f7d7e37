/**
 * Reads records that are no longer in a log's memory, and gets the next ones under way. A large
 * read for a response is prepared by threads (preparedReads.ts). Any other runs here, once its
 * pages are loaded (deviceReads.ts).
 */
import type { BufferSource } from '../../../base/binary/bufferPool.ts';
import { ResponseBuffers } from '../../../base/binary/responseBuffers.ts';
import { KIB, MIB } from '../../../base/units.ts';
import { frameBytes, type Frame } from '../blocks/frame.ts';
import { placeOf } from '../geometry.ts';
import type { ReplicaLog } from '../replica/replicaLog.ts';
import type { IndexEntry } from '../replica/segmentIndex.ts';
import type { StorageContext } from '../storageContext.ts';
import type { ReadResult } from '../types.ts';
import type { LogCursor, PreparedRead, WantedRead } from './preparedReads.ts';
import { readBatches, type BatchesRead } from './replicaReader.ts';

/** What a walk from an index entry to a batch usually reads. */
export const WALK_BYTES = 128 * KIB;
/** The largest read from a cold disk, so that other readers get their turn. */
const COLD_READ_BYTES_MAX = 4 * MIB;

/** Where a frame begins. */
export type Boundary = Pick<IndexEntry, 'offset' | 'place'>;

interface ReplayedReplica {
  readonly log: ReplicaLog;
  readonly damage: Error | null;
  /** Where the last read ended, and a replay continues. */
  lastEnd: Boundary | null;
}

export interface ReplayRequest {
  readonly from: number;
  readonly limit: number;
  readonly maxBytes: number;
  readonly buffers?: BufferSource;
}

/** One attempt to read. */
export class Replay {
  /** The most that it reads if it may have to wait for the device. */
  readonly coldBytes: number;
  readonly #context: StorageContext;
  readonly #replica: ReplayedReplica;
  readonly #request: ReplayRequest;
  /** Null unless threads may prepare it: it is for a client's response, and can start over. */
  readonly #wanted: (WantedRead & { readonly log: ReplicaLog }) | null = null;

  constructor(context: StorageContext, replica: ReplayedReplica, request: ReplayRequest) {
    this.#context = context;
    this.#replica = replica;
    this.#request = request;
    this.coldBytes = Math.min(request.maxBytes, COLD_READ_BYTES_MAX);
    const { from, limit, buffers } = request;
    if (
      buffers instanceof ResponseBuffers &&
      !replica.damage &&
      context.deviceReads.isClientAttempt
    )
      this.#wanted = { log: replica.log, from, limit, maxBytes: this.coldBytes, buffers };
  }

  /** Takes a prepared read, or is interrupted until it is ready. Null if there will be none. */
  takePrepared(): ReadResult | null {
    const wanted = this.#wanted;
    if (!wanted) return null;
    const { log, from, maxBytes } = wanted;
    const { deviceReads } = this.#context;
    log.prepareWalk(from);
    const read = deviceReads.prepared.find(log, from) ?? this.#prepare(wanted);
    if (!read) return null;
    const { ready } = read;
    if (!ready) return deviceReads.interrupt(() => read.done);
    log.findEnds(ready.end, maxBytes); // for what is read ahead, which may not be interrupted
    const result = deviceReads.prepared.take(read, wanted);
    if (result.nextOffset === ready.nextOffset) {
      this.#noteEnd(ready.nextOffset, ready.end);
      this.#prepareNext(ready.nextOffset, ready.end);
    }
    return result;
  }

  /** Reads on this thread, from the first frame, which a walk has just found. */
  readFrom({ frame, cursor }: { frame: Frame; cursor: LogCursor }): BatchesRead {
    const { log } = this.#replica;
    const { deviceReads } = this.#context;
    const { isGuarded } = deviceReads;
    const { limit, buffers } = this.#request;
    const maxBytes = isGuarded ? this.coldBytes : this.#request.maxBytes;
    const firstBytes = frameBytes(frame.batchLength);
    // Frame headers are read too, but not returned.
    const storedBytes = Math.ceil(Math.max(1, maxBytes / frame.batchLength) * firstBytes);
    const readsAhead = isGuarded && maxBytes > 1;
    // Also for what is read ahead, which may not be interrupted.
    log.findEnds(cursor, readsAhead ? WALK_BYTES + 2 * storedBytes : storedBytes);
    if (isGuarded) deviceReads.require(log.rangesFrom(cursor, storedBytes));
    const options = { cursor, baseOffset: frame.baseOffset, limit, maxBytes, buffers };
    const result = readBatches(this.#context, log, frame, options);
    if (result.bytes.length === 0) return result;
    this.#noteEnd(result.nextOffset, result.cursor);
    if (!readsAhead) return result;
    // A prepared read would end within the next batch, if that is as large.
    if (firstBytes > maxBytes) deviceReads.prepared.skip(log, result.nextOffset);
    else if (!result.damage && this.#prepareNext(result.nextOffset, result.cursor)) return result;
    deviceReads.readAhead(log.rangesFrom(result.cursor, WALK_BYTES + storedBytes));
    return result;
  }

  /** Starts to prepare this read, if its frame can be found without a walk. */
  #prepare(wanted: WantedRead & { readonly log: ReplicaLog }): PreparedRead | undefined {
    const { log, from, maxBytes } = wanted;
    const { deviceReads } = this.#context;
    if (!deviceReads.mayPrepare) return undefined;
    const { lastEnd } = this.#replica;
    const start = lastEnd?.offset === from ? lastEnd : log.floorByOffset(from);
    if (start?.offset !== from) return undefined;
    const cursor = log.cursorAt(start.place);
    log.findEnds(cursor, maxBytes);
    return deviceReads.prepared.start(wanted, cursor);
  }

  /** @returns whether the read that follows this one is being prepared. */
  #prepareNext(from: number, cursor: LogCursor): boolean {
    const wanted = this.#wanted;
    if (!wanted) return false;
    const { deviceReads } = this.#context;
    wanted.log.prepareWalk(from);
    return deviceReads.mayPrepare && deviceReads.prepared.startAhead({ ...wanted, from }, cursor);
  }

  #noteEnd(offset: number, { blockIndex, position }: LogCursor): void {
    this.#replica.lastEnd = { offset, place: placeOf(blockIndex, position) };
  }
}
