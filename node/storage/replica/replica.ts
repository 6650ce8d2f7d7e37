/**
 * A replica as the replication layer sees it: who may append (W2), fences, reads, evidence
 * (docs/internals/design.md).
 */
import { assert } from '../../../base/assert.ts';
import { NEW_BUFFERS } from '../../../base/binary/bufferPool.ts';
import { WalrusError } from '../../../base/errors.ts';
import { offset, segmentId, type Offset, type SegmentId } from '../../../base/units.ts';
import { baseOffsetOf, crcOf, spanOf } from '../../../protocol/recordBatch.ts';
import { checkContent, checkCredentials, checkSize } from './appendChecks.ts';
import { firstBadHeader } from '../blocks/blockCheck.ts';
import { NO_SNAPSHOT } from '../catalog/catalogRecord.ts';
import { damageError, firstLost, locate, unreadable } from './damage.ts';
import { Loading } from '../read/deviceReads.ts';
import { formatDigest } from '../blocks/digest.ts';
import { frameBytes, type Frame } from '../blocks/frame.ts';
import { BLOCK_SPAN, blockBytes, placeOf } from '../geometry.ts';
import type { LogCursor, ReplicaLog } from './replicaLog.ts';
import type { IndexEntry } from './segmentIndex.ts';
import { replay, replayBytes, WALK_BYTES, type ReplayRequest } from '../read/replay.ts';
import type { StorageContext } from '../storageContext.ts';
import type { AppendCredentials, ReadResult, ReplayPoint, Replica, ReplicaTail } from '../types.ts';
import { ColdLog } from './coldLog.ts';
import type { BlockRef, ReplicaRecord } from '../catalog/replicaRecord.ts';

const NOTHING = new Uint8Array(0);

/** Where a frame begins. */
type Boundary = Pick<IndexEntry, 'offset' | 'place'>;

export class StoredReplica implements Replica {
  readonly segmentId: SegmentId;
  damage: WalrusError | null = null;
  /** Whether its summary says that no frame follows. */
  isSealed = false;
  /** Where the last read ended, and a replay continues. */
  #lastEnd: Boundary | null = null;
  readonly #context: StorageContext;
  #log: ReplicaLog | ColdLog;
  #isUsed = false;
  #isDeleted = false;
  /** The batch that was looked up last. */
  #lastFound: Boundary | null = null;

  constructor(context: StorageContext, log: ReplicaLog) {
    this.#context = context;
    this.#log = log;
    this.segmentId = segmentId(log.record.segmentId);
    context.warmIds.add(this.segmentId);
  }

  /** Unpacked if it is cold. It may be packed again in any later turn. */
  get log(): ReplicaLog {
    this.#isUsed = true;
    if (this.#log instanceof ColdLog) {
      this.#log = this.#log.unpack();
      this.#context.warmIds.add(this.segmentId);
    }
    return this.#log;
  }

  get deviceReads(): Replica['deviceReads'] {
    return this.#context.deviceReads;
  }

  get isCold(): boolean {
    return this.#log instanceof ColdLog;
  }

  /** Leaves a cold log packed. */
  get record(): Readonly<ReplicaRecord> {
    return this.#log.record;
  }

  /** Packs the log if it is at rest, and has not been used since the last call. */
  cool(): void {
    if (!this.#isUsed) this.pack();
    this.#isUsed = false;
  }

  /** Packs the log if it is at rest. */
  pack(): void {
    const log = this.#log;
    this.#isUsed = false;
    if (log instanceof ColdLog || !log.isAtRest || this.damage) return;
    this.#log = new ColdLog(this.#context, log);
    this.#lastFound = null;
    this.#lastEnd = null;
    this.#context.warmIds.delete(this.segmentId);
  }

  get #head(): Pick<ReplicaRecord, 'baseOffset' | 'producerSnapshot'> {
    return this.#log instanceof ColdLog ? this.#log : this.#log.record;
  }

  get token(): string {
    return this.record.token;
  }

  get baseOffset(): Offset {
    return offset(this.#head.baseOffset);
  }

  get producerSnapshot(): Uint8Array {
    const { record } = this.log;
    if (record.producerSnapshot.length > 0) return record.producerSnapshot;
    return this.#context.snapshotFiles.load(record.segmentId);
  }

  get hasProducerSnapshot(): boolean {
    return (
      this.#head.producerSnapshot.length > 0 || this.#context.snapshotFiles.isIntact(this.segmentId)
    );
  }

  get hasSnapshotFile(): boolean {
    return this.#context.snapshotFiles.has(this.segmentId);
  }

  get tail(): Offset {
    return offset(this.#log.tail);
  }

  get durableTail(): Offset {
    return offset(this.#log.durableTail);
  }

  get fenceEpoch(): number {
    return this.log.record.fenceEpoch;
  }

  get sizeBytes(): number {
    return this.#log.sizeBytes;
  }

  get blockBytes(): number {
    return this.record.blocks.reduce((sum, { blockClass }) => sum + blockBytes(blockClass), 0);
  }

  append(batch: Uint8Array, credentials: AppendCredentials): Offset {
    this.#checkExists();
    checkCredentials(this.log.record, credentials);
    if (this.damage) throw this.damage;
    checkSize(this.segmentId, batch);
    if (credentials.isChecked !== true) checkContent(this.segmentId, batch);
    if (baseOffsetOf(batch) !== this.log.tail) return this.#repeat(batch);
    this.#context.commit.assertWritable(frameBytes(batch.length));
    this.#reopen();
    this.log.push(batch);
    return this.tail;
  }

  #reopen(): void {
    if (this.isSealed) this.#context.checkpoint.reopen(this.segmentId);
    this.isSealed = false;
  }

  /**
   * Takes the space for a batch that this process is still building.
   * @returns the size up to which `appendReserved` accepts it
   * @throws {WalrusError} DISK_FULL, DISK_FAILED
   */
  reserve(batchBytes: number): number {
    this.#checkExists();
    const { problem } = this.#context.commit;
    if (problem) throw problem;
    this.#reopen();
    this.log.reserve(batchBytes);
    return this.log.reservedBytes;
  }

  /** Appends that batch at the tail, without checking it again. */
  appendReserved(batch: Uint8Array): void {
    assert(batch.length <= this.log.reservedBytes, 'A batch stays within its reservation');
    this.log.push(batch);
  }

  /**
   * Accepts a batch that is already stored. Anything else would leave a gap or an overlap. A token
   * has one history, so an append does not wait for the device just to compare a duplicate.
   */
  #repeat(batch: Uint8Array): Offset {
    const { tail, record } = this.log;
    const base = baseOffsetOf(batch);
    const span = spanOf(batch);
    if (base >= record.baseOffset && base + span <= tail) {
      const frame = this.#context.deviceReads.attempt(() => this.#find(base).frame, true);
      const isAccepted =
        frame instanceof Loading ||
        (frame.baseOffset === base && frame.span === span && frame.crc === crcOf(batch));
      if (isAccepted) return offset(base + span);
    }
    const message = `Cannot append offset ${base} to segment ${record.segmentId}: its tail is ${tail}`;
    throw new WalrusError('OUT_OF_ORDER_APPEND', message, { details: { tail } });
  }

  fence(epoch: number, done: (error: WalrusError | null, tail: ReplicaTail | null) => void): void {
    this.#checkExists();
    const { record } = this.log;
    if (epoch < record.fenceEpoch) {
      const message =
        `Cannot fence segment ${record.segmentId} with epoch ${epoch}: ` +
        `it is fenced with ${record.fenceEpoch}`;
      const details = { fenceEpoch: record.fenceEpoch };
      this.#context.commit.afterTurn(() =>
        done(new WalrusError('FENCED', message, { details }), null),
      );
      return;
    }
    if (epoch > record.fenceEpoch && this.#context.commit.health.state === 'HEALTHY') {
      record.fenceEpoch = epoch;
      this.#context.catalog.append({ kind: 'FENCE', segmentId: record.segmentId, epoch });
    }
    const tail = { tail: this.tail, digest: formatDigest(this.log.digest) };
    this.#context.commit.whenDurable((error) => {
      const problem = error ?? this.damage;
      if (problem) done(problem, null);
      else done(null, tail);
    }, this.log);
  }

  soundTail(): ReplicaTail {
    this.#checkExists();
    const { log } = this;
    const end = Math.min(firstLost(this.damage), log.tail);
    if (end === log.tail) return { tail: this.tail, digest: formatDigest(log.digest) };
    const entry = log.floorByOffset(end);
    if (!entry) return { tail: this.baseOffset, digest: formatDigest({ high: 0, low: 0 }) };
    let tail = entry.offset;
    let digest = { high: entry.digestHigh, low: entry.digestLow };
    this.#prepareWalk(entry, end);
    const cursor = log.cursorAt(entry.place);
    while (tail < end) {
      const frame = this.#peek(cursor, tail);
      if (frame?.baseOffset !== tail || tail + frame.span > end) break;
      tail += frame.span;
      digest = { high: frame.digestHigh, low: frame.digestLow };
      cursor.position += frameBytes(frame.batchLength);
    }
    return { tail: offset(tail), digest: formatDigest(digest) };
  }

  learnProducers(producerSnapshot: Uint8Array): void {
    this.#checkExists();
    assert(this.log.record.producerSnapshot.length === 0, 'A replica learns its producers once');
    this.#context.commit.assertWritable(0);
    this.replaceSnapshot(producerSnapshot);
  }

  /** The embedded engine keeps its own state in place of the producers'. */
  replaceSnapshot(producerSnapshot: Uint8Array): void {
    const { record } = this.log;
    const { segmentId } = record;
    const { commit, catalog } = this.#context;
    record.producerSnapshot = this.#context.snapshotFiles.store(record, producerSnapshot);
    catalog.append({ kind: 'PRODUCERS', segmentId, snapshot: record.producerSnapshot });
    commit.schedule();
  }

  dropProducers(): void {
    this.#head.producerSnapshot = NO_SNAPSHOT;
    this.#context.snapshotFiles.remove(this.segmentId);
    this.#context.replayPoints.remove(this.segmentId);
  }

  get replayPoint(): ReplayPoint | null {
    return this.#context.replayPoints.get(this.segmentId);
  }

  saveReplayPoint(point: ReplayPoint): void {
    this.#checkExists();
    this.#context.replayPoints.save(this.record, point);
  }

  digestAt(end: Offset): string | null {
    this.#checkExists();
    const { log } = this;
    if (end === log.tail) return formatDigest(log.digest);
    if (end < log.record.baseOffset || end > log.tail) return null;
    if (end === log.record.baseOffset) return formatDigest({ high: 0, low: 0 });
    const entry = log.floorByOffset(end);
    if (!entry) throw this.#lost(log.record.baseOffset);
    if (entry.offset === end) {
      return formatDigest({ high: entry.digestHigh, low: entry.digestLow });
    }
    this.#prepareWalk(entry, end);
    const { frame } = this.#walk(
      entry,
      (candidate) => candidate.baseOffset + candidate.span >= end,
    );
    if (frame.baseOffset + frame.span !== end) return null;
    return formatDigest({ high: frame.digestHigh, low: frame.digestLow });
  }

  sizeAt(end: Offset): number | null {
    this.#checkExists();
    const { log } = this;
    if (end < log.record.baseOffset || end > log.tail) return null;
    if (end === log.record.baseOffset) return 0;
    if (end === log.tail) return log.framesBytes;
    const { frame, cursor } = this.#find(end);
    return frame.baseOffset === end ? log.framesBytes - log.framesBytesFrom(cursor) : null;
  }

  read(from: Offset, limit: Offset, maxBytes: number, buffers = NEW_BUFFERS): ReadResult {
    if (!this.#hasRecordsIn(from, limit)) return { bytes: NOTHING, nextOffset: from };
    const recent = this.damage ? null : this.log.readTail({ from, limit, maxBytes, buffers });
    return recent ?? this.#readBatches({ from, limit, maxBytes, buffers });
  }

  /** @throws {WalrusError} SEGMENT_NOT_FOUND, OFFSET_OUT_OF_RANGE, CORRUPT_SEGMENT */
  #hasRecordsIn(from: Offset, limit: Offset): boolean {
    this.#checkExists();
    const { log } = this;
    if (from < log.record.baseOffset || from > log.tail) {
      if (this.damage && from > log.tail) throw this.damage;
      const message =
        `Cannot read offset ${from} of segment ${log.record.segmentId}: ` +
        `it has ${log.record.baseOffset}..${log.tail}`;
      throw new WalrusError('OFFSET_OUT_OF_RANGE', message);
    }
    if (from === log.tail && this.damage && limit > from) throw this.damage;
    return from < Math.min(limit, log.tail);
  }

  #readBatches(request: ReplayRequest): ReadResult {
    const { from } = request;
    const first = this.#find(from, replayBytes(this.#context, request));
    const { bytes, nextOffset, cursor, damage } = replay(this.#context, this.log, first, request);
    if (bytes.length > 0)
      this.#lastEnd = { offset: nextOffset, place: placeOf(cursor.blockIndex, cursor.position) };
    if (damage) this.#noteDamage(damage);
    if (bytes.length > 0) return { bytes, nextOffset: offset(nextOffset) };
    if (damage) throw damage;
    return { bytes: NOTHING, nextOffset: offset(from) };
  }

  findByTime(timestampMs: number): Offset | null {
    this.#checkExists();
    const { log } = this;
    if (log.tail === log.record.baseOffset || log.maxTimestamp < timestampMs) return null;
    const entry = log.floorByTime(timestampMs);
    if (!entry) throw this.#lost(log.record.baseOffset);
    this.#prepareWalk(entry, entry.offset);
    const { frame } = this.#walk(entry, (candidate) => candidate.maxTimestamp >= timestampMs);
    return offset(frame.baseOffset);
  }

  onDurable(listener: ((durableTail: Offset) => void) | null): void {
    this.log.onDurable = listener === null ? null : (tail) => listener(offset(tail));
  }

  scrub(from: Offset, maxBytes: number): ReadResult {
    const result = this.#hasRecordsIn(from, this.tail)
      ? this.#readBatches({ from, limit: this.tail, maxBytes })
      : { bytes: NOTHING, nextOffset: from };
    const { log } = this;
    const blockAt = (at: number): number =>
      Math.floor((log.floorByOffset(at)?.place ?? 0) / BLOCK_SPAN);
    const isEnd = result.nextOffset === this.tail;
    const last = isEnd ? log.record.blocks.length - 1 : blockAt(result.nextOffset);
    log.prepareWalk();
    const bad = firstBadHeader(this.#context, log.record, { first: blockAt(from), last });
    if (!bad) return result;
    throw this.#lost(from, { blockIndex: bad.sequence, position: 0 }, bad.problem);
  }

  condemn(problem: string): WalrusError {
    return this.#lost(this.log.record.baseOffset, undefined, problem);
  }

  /** Continues with a complete log in place of the damaged one, which is returned. */
  adopt(log: ReplicaLog): ReplicaLog {
    const old = this.log;
    log.onDurable = old.onDurable;
    this.#lastFound = null;
    this.#lastEnd = null;
    this.#log = log;
    this.damage = null;
    this.isSealed = false;
    return old;
  }

  /** From now on, every read and write fails. @returns its blocks, which will be reused. */
  markDeleted(): BlockRef[] {
    this.#isDeleted = true;
    const blocks = this.log.discard();
    this.#context.checkpoint.forget(this.segmentId);
    this.#context.replayPoints.remove(this.segmentId);
    this.#context.warmIds.delete(this.segmentId);
    return blocks;
  }

  #checkExists(): void {
    if (!this.#isDeleted) return;
    const message = `Segment ${this.log.record.segmentId} has been deleted from this disk`;
    throw new WalrusError('SEGMENT_NOT_FOUND', message);
  }

  /** Keeps the lowest damage: below it, everything is intact as far as is known. */
  #noteDamage(error: WalrusError): void {
    const isFirst = this.damage === null;
    if (isFirst || firstLost(error) < firstLost(this.damage)) this.damage = error;
    if (isFirst) this.#context.onDamage(this.log.record.segmentId);
  }

  /**
   * The frame that contains an offset of the log. Readers at the tail, and a leader that repeats a
   * message, look up one small batch after the other: the index is too sparse for them.
   */
  #find(at: number, wantedBytes = 0): { frame: Frame; cursor: LogCursor } {
    const entry = this.#lastEnd?.offset === at ? this.#lastEnd : this.log.floorByOffset(at);
    if (!entry) throw this.#lost(at);
    const last = this.#lastFound;
    const start = last && last.offset <= at && last.offset > entry.offset ? last : entry;
    this.#prepareWalk(start, at, wantedBytes);
    const found = this.#walk(start, (frame) => frame.baseOffset + frame.span > at);
    const place = placeOf(found.cursor.blockIndex, found.cursor.position);
    this.#lastFound = { offset: found.frame.baseOffset, place };
    return found;
  }

  /** Comes before a walk towards an offset, and a read of so many bytes from there. */
  #prepareWalk({ place }: Boundary, at: number, wantedBytes = 0): void {
    const { log } = this;
    log.prepareWalk(at);
    if (!this.#context.deviceReads.canInterrupt) return;
    const cursor = log.cursorAt(place);
    log.findEnds(cursor, wantedBytes);
    this.#context.deviceReads.expect(log.rangesFrom(cursor, WALK_BYTES + wantedBytes));
  }

  /**
   * Walks from an index entry to the first frame that meets a condition; there is one before the
   * tail. `#prepareWalk` comes first.
   */
  #walk(entry: Boundary, isIt: (frame: Frame) => boolean): { frame: Frame; cursor: LogCursor } {
    const { log } = this;
    const cursor = log.cursorAt(entry.place);
    let expected = entry.offset;
    while (expected < log.tail) {
      const frame = this.#peek(cursor, expected);
      if (frame?.baseOffset !== expected) throw this.#lost(expected, cursor);
      if (isIt(frame)) return { frame, cursor };
      expected += frame.span;
      cursor.position += frameBytes(frame.batchLength);
    }
    throw this.#lost(expected, cursor);
  }

  #peek(cursor: LogCursor, at: number): Frame | null {
    try {
      return this.log.peek(cursor);
    } catch (error) {
      throw this.#lost(at, cursor, unreadable(error));
    }
  }

  #lost(at: number, cursor?: LogCursor, problem = 'there is no valid frame'): WalrusError {
    const error = damageError({ ...locate(this.log.record, cursor), offset: at, problem });
    this.#noteDamage(error);
    return error;
  }
}
