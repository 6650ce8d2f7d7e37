/**
 * All replicas on this node's disk, as members of their segments. Serves fences, copies and reads
 * (I4, W5, R2, R3, S1); appendReceiver.ts handles what leaders send. The leader's own replica is
 * here too, and is treated the same way.
 *
 * What a member may answer:
 * - It creates a replica only for a segment that its applied metadata has, with this disk in it. An
 *   unknown segment is NOT_READY (the metadata lags) or gone, and never a reason to create or
 *   delete anything (P5).
 * - An answer to a fence is evidence only if it comes from the disk that the metadata names. Damage
 *   is UNKNOWN, never 0.
 */
import { BatchingClock } from '../../base/scheduling/batchingClock.ts';
import type { BufferSource } from '../../base/binary/bufferPool.ts';
import type { Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import { splitBatches } from '../../protocol/recordBatch.ts';
import { inTurns } from '../../base/scheduling/sliced.ts';
import { isRewritten } from '../state/queries.ts';
import type { SegmentRecord } from '../state/types.ts';
import type { ReadResult, Rebuild, Replica, ReplicaTail, StorageEngine } from '../storage/types.ts';
import { ProducerFolds } from './producerFolds.ts';
import { ProducerStates } from './producerStates.ts';
import { ReplayBudget } from './replayBudget.ts';
import { askAnother, asUnknown } from './replicaErrors.ts';
import { readSound } from './soundCopy.ts';
import { AppendReceiver } from './appendReceiver.ts';
import { HostedReplicas, appendBatch } from './hostedReplicas.ts';
import { PRODUCER_MEMORY_SHARE, keepWithin } from './producerBudget.ts';
import type { Hosted, NoticedEnd } from './hostedReplicas.ts';
import type { ReplicaHostOptions } from './appendReceiver.ts';

/** A piece of a segment that is being copied to another disk. */
export interface Copy {
  /** The epoch of the recovery; null when the segment is sealed. */
  readonly epoch: number | null;
  readonly batches: Uint8Array;
  /** From the source replica; empty when the source does not know it either. */
  readonly producerSnapshot: Uint8Array;
}

type CommittedListener = (segmentId: SegmentId, highWatermark: Offset) => void;

const BUDGET_INTERVAL_MS = 10_000;

export class ReplicaHost {
  readonly receiver: AppendReceiver;
  readonly #options: ReplicaHostOptions;
  readonly #replicas: HostedReplicas;
  #budgetTimer: Timer | null = null;
  #replayBudget: ReplayBudget | null = null;
  readonly #folds: ProducerFolds;
  #onCommitted: CommittedListener = () => undefined;
  #onAppended: (segmentId: SegmentId) => void = () => undefined;

  constructor(options: ReplicaHostOptions) {
    this.#options = options;
    this.#replicas = new HostedReplicas(options.storage, (hosted) =>
      this.receiver.onDurable(hosted),
    );
    const clock = new BatchingClock(options.clock);
    this.receiver = new AppendReceiver(
      { ...options, clock },
      this.#replicas,
      (segmentId, highWatermark) => this.setCommitted(segmentId, highWatermark),
      (segmentId) => this.noteAppended(segmentId),
    );
    this.#folds = new ProducerFolds(options.clock);
  }

  /**
   * From now on, keeps producers within their share of this heap, and unused replicas off it. It
   * also tells the storage which replicas are complete.
   */
  limitMemory(heapBytes: number): void {
    const { clock, storage, metadata } = this.#options;
    const isSealed = (id: SegmentId): boolean => metadata().segments.get(id)?.state === 'SEALED';
    const isComplete = ({ segmentId, tail }: Replica): boolean =>
      isSealed(segmentId) && tail >= (metadata().segments.get(segmentId)?.endOffset ?? Infinity);
    this.#budgetTimer = clock.setTimer(BUDGET_INTERVAL_MS, () => {
      keepWithin(PRODUCER_MEMORY_SHARE * heapBytes, this.#replicas.producerStates());
      void inTurns(clock, this.#replicas.unloadSealed(isSealed));
      void inTurns(clock, storage.coolUnused());
      void inTurns(clock, storage.noteSealed(isComplete));
      this.limitMemory(heapBytes);
    });
  }

  /** From now on, keeps what a restart would have to replay below this many bytes. */
  limitReplay(bytesMax: number, openSegments: () => readonly SegmentRecord[]): void {
    const { clock, storage } = this.#options;
    this.#replayBudget = new ReplayBudget({
      clock,
      bytesMax,
      takenBytes: () => storage.acceptedBytes,
      openReplicas: () =>
        openSegments().flatMap(({ segmentId }) => this.#replicas.find(segmentId) ?? []),
      loadProducers: async (hosted) => {
        const { replica } = hosted;
        const base = await this.deviceReads.run(() => replica.producerSnapshot);
        await this.#folds.atTail(replica, base, (producers) => (hosted.producers ??= producers));
      },
    });
  }

  /** Stops background work. */
  stop(): void {
    this.#replayBudget?.stop();
    this.#budgetTimer?.cancel();
    this.receiver.stop();
  }

  /** This node's disk. */
  get diskId(): string {
    return this.#options.storage.identity.diskId;
  }

  /** As StorageEngine. */
  get diskProblem(): WalrusError | null {
    return this.#options.storage.problem;
  }

  /** As StorageEngine. */
  get deviceReads(): StorageEngine['deviceReads'] {
    return this.#options.storage.deviceReads;
  }

  /** Sets the one listener for every segment's high watermark. */
  onCommitted(listener: CommittedListener): void {
    this.#onCommitted = listener;
  }

  /** Sets the one listener for records that reach an open segment, before their commit. */
  onAppended(listener: (segmentId: SegmentId) => void): void {
    this.#onAppended = listener;
  }

  noteAppended(segmentId: SegmentId): void {
    this.#onAppended(segmentId);
  }

  /** The replica, if it has uncommitted records, and they begin at an offset. */
  replicaBeyond(segmentId: SegmentId, from: number): Replica | null {
    const hosted = this.#replicas.loaded(segmentId);
    return hosted?.highWatermark === from && hosted.replica.tail > from ? hosted.replica : null;
  }

  replica(segmentId: SegmentId): Replica | undefined {
    return this.#options.storage.replica(segmentId);
  }

  segmentIds(): readonly SegmentId[] {
    return Array.from(this.#options.storage.eachReplica(), ({ segmentId }) => segmentId);
  }

  /**
   * The offset below which this node may serve an open segment; the segment's base when it knows
   * nothing.
   */
  highWatermark(segment: SegmentRecord): Offset {
    const hosted = this.#replicas.find(segment.segmentId);
    if (hosted === undefined) return segment.baseOffset;
    this.receiver.noteReader(hosted);
    const bound = segment.endOffset ?? hosted.highWatermark;
    return offset(Math.min(bound, hosted.replica.tail));
  }

  /** The present end, if the leader has confirmed it since `sinceMs` without being requested to. */
  noticedEnd(segmentId: SegmentId, sinceMs: number): NoticedEnd | null {
    const hosted = this.#replicas.loaded(segmentId);
    if (!hosted?.noticed || hosted.noticed.afterMs <= sinceMs) return null;
    return hosted.noticed.highWatermark === hosted.highWatermark ? hosted.noticed : null;
  }

  /**
   * The leader of the local replica, or a message from the leader, reports what is committed. The
   * value never goes back.
   */
  setCommitted(segmentId: SegmentId, highWatermark: Offset): void {
    const hosted = this.#replicas.find(segmentId);
    if (hosted === undefined) return;
    const known = offset(Math.max(highWatermark, hosted.highWatermark));
    const readableEnd = offset(Math.min(known, hosted.replica.tail));
    if (known === hosted.highWatermark && readableEnd <= hosted.readableEnd) return;
    hosted.highWatermark = known;
    hosted.readableEnd = readableEnd;
    hosted.unreadCommits += 1;
    this.#onCommitted(segmentId, readableEnd);
  }

  /** The metadata say where the segment ends. */
  setEnd(segmentId: SegmentId, endOffset: Offset): void {
    if (this.#replicas.loaded(segmentId) !== undefined) this.setCommitted(segmentId, endOffset);
  }

  /**
   * Creates this node's own replica of a segment that it is about to lead.
   * @throws {WalrusError} DISK_FULL, DISK_FAILED
   */
  createForLeader(segment: SegmentRecord, producers: ProducerStates): Replica {
    const { segmentId, token, baseOffset } = segment;
    const { storage } = this.#options;
    const producerSnapshot = producers.encode();
    const replica = storage.createReplica({ segmentId, token, baseOffset, producerSnapshot });
    return this.#replicas.add(replica, producers).replica; // the leader records into the same object
  }

  /**
   * R2: fences the segment on this disk durably and reports the tail, even if this disk has never
   * seen the segment.
   * @throws {WalrusError} through `done`: REPLICA_UNKNOWN for anything that is no evidence.
   */
  fence(
    segment: SegmentRecord,
    epoch: number,
    done: (error: WalrusError | null, tail: ReplicaTail | null) => void,
  ): void {
    const known = this.replica(segment.segmentId);
    if (known !== undefined && known.damage !== null) {
      done(new WalrusError('REPLICA_UNKNOWN', known.damage.message, { cause: known.damage }), null);
      return;
    }
    try {
      const replica = known ?? this.#replicas.create(segment, new Uint8Array(0), epoch).replica;
      replica.fence(epoch, (error, tail) => {
        const unknown = error === null ? null : asUnknown(error);
        done(unknown, unknown === null ? tail : null);
      });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      done(asUnknown(error), null);
    }
  }

  /**
   * S4: fences a damaged copy and reports where its intact part ends, for a seal that gives up what
   * no member has. A damaged copy accepts no more records, and its disk is no evidence of what
   * there was.
   */
  fenceDamaged(
    replica: Replica,
    epoch: number,
    done: (error: WalrusError | null, tail: ReplicaTail | null) => void,
  ): void {
    try {
      replica.fence(epoch, (error) => {
        if (error !== null && error !== replica.damage) {
          done(asUnknown(error), null);
          return;
        }
        readSound(replica, this.#options.clock, (problem, tail) => {
          done(problem === null ? null : asUnknown(problem), tail);
        });
      });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      done(asUnknown(error), null);
    }
  }

  /**
   * Whether the metadata, as applied here, names this disk for a copy that a recovery, a repair
   * or a rewrite makes.
   */
  takesCopy(segmentId: SegmentId): boolean {
    const segment = this.#options.metadata().segments.get(segmentId);
    if (segment === undefined || segment.state === 'OPEN' || segment.state === 'DELETED')
      return false;
    return [...segment.ensemble, ...segment.partialPlaces].some(
      ({ diskId }) => diskId === this.diskId,
    );
  }

  /**
   * R5, S2: stores batches that a recovery or a repair copies to this disk. A new replica is
   * created fenced. The check uses the present metadata: data that arrives after the segment was
   * deleted must not create it again.
   * @param copy - Whole batches and the source's producer snapshot.
   * @returns the tail after the copy; durable after `flush` of the storage.
   * @throws {WalrusError} SEGMENT_NOT_FOUND unless `takesCopy`; those of Replica.append.
   */
  copy(segmentId: SegmentId, copy: Copy): Offset {
    const segment = this.#options.metadata().segments.get(segmentId);
    if (segment === undefined || !this.takesCopy(segmentId)) {
      const message = `Segment ${segmentId} is not to be copied to this disk (any more)`;
      throw new WalrusError('SEGMENT_NOT_FOUND', message);
    }
    const hosted = this.#hostedForCopy(segment, copy);
    // A disk that is no member got its fence from the recovery that first copied to it. A later
    // recovery continues there.
    if (copy.epoch !== null && copy.epoch > hosted.replica.fenceEpoch) {
      hosted.replica.fence(copy.epoch, () => undefined); // the flush after the copy makes both durable, or fails
    }
    // Once the segment is sealed, the fence no longer matters: the end is decided, whichever fence
    // this disk has.
    const epoch = copy.epoch ?? hosted.replica.fenceEpoch;
    const credentials = { token: segment.token, epoch };
    for (const batch of splitBatches(copy.batches)) appendBatch(hosted, batch, credentials);
    return hosted.replica.tail;
  }

  #hostedForCopy(segment: SegmentRecord, { epoch, producerSnapshot }: Copy): Hosted {
    const hosted = this.#replicas.find(segment.segmentId);
    if (hosted === undefined) {
      return this.#replicas.create(segment, producerSnapshot, Math.max(epoch ?? segment.epoch, 1));
    }
    // The replica was created by a fence, which did not know the earlier producers. Their state
    // comes with the records (ADR 0111).
    const { replica } = hosted;
    const isKnown = producerSnapshot.length === 0 || replica.hasProducerSnapshot;
    if (!isKnown && replica.damage === null) {
      const producers = ProducerStates.decode(producerSnapshot);
      replica.learnProducers(producerSnapshot);
      if (replica.tail === replica.baseOffset && !isRewritten(segment))
        hosted.producers = producers;
    }
    return hosted;
  }

  /** Segments whose copy here is damaged. */
  damaged(): readonly SegmentId[] {
    return this.#options.storage.damaged();
  }

  /** Sets the listener for copies that turn out to be damaged. It is called while they are read. */
  onDamage(listener: (segmentId: SegmentId) => void): void {
    this.#options.storage.onDamage(listener);
  }

  /**
   * S2: begins a new copy beside a damaged one. @throws {WalrusError} those of
   * StorageEngine.beginRebuild.
   */
  beginRebuild(segmentId: SegmentId): Rebuild {
    return this.#options.storage.beginRebuild(segmentId);
  }

  /**
   * Replaces the damaged copy of a sealed segment with a new one. It is durable when this resolves.
   * @throws {WalrusError} CORRUPT_SEGMENT unless it matches the sealed segment; those of
   *   Rebuild.finish.
   */
  finishRebuild(segmentId: SegmentId, rebuild: Rebuild, sealed: ReplicaTail): Promise<void> {
    return new Promise((resolve, reject) => {
      rebuild.finish(sealed, (error) => {
        this.unloadProducers(segmentId); // it was computed from the damaged copy
        if (error === null) resolve();
        else reject(error);
      });
    });
  }

  /** Calls back once every deletion so far is durable, even while appends wait for space. */
  flushCatalog(done: (error: WalrusError | null) => void): void {
    this.#options.storage.flushCatalog(done);
  }

  /** Calls back once everything accepted on this disk so far is durable. */
  flush(done: (error: WalrusError | null) => void): void {
    this.#options.storage.flush(done);
  }

  /**
   * Batches of a segment, up to the high watermark or, for recovery and repair, up to `limit`.
   * @throws {WalrusError} REPLICA_UNKNOWN when this node has no copy that reaches `from`; those of
   *   Replica.read.
   */
  read(
    segment: SegmentRecord,
    from: Offset,
    range: { maxBytes: number; limit?: Offset; buffers?: BufferSource },
  ): ReadResult {
    const replica = this.replica(segment.segmentId);
    const limit = range.limit ?? this.highWatermark(segment);
    if (replica === undefined || (from > replica.tail && from < limit)) {
      const what = `segment ${segment.segmentId} from offset ${from}`;
      throw new WalrusError(
        'REPLICA_UNKNOWN',
        `This node has no replica of ${what}: read from another node`,
      );
    }
    return replica.read(from, limit, range.maxBytes, range.buffers);
  }

  /**
   * The producers' state at an offset, encoded. It is computed from the log if it is not in memory.
   * @param level - The cluster's feature level, if a released node may read the result.
   * @throws {WalrusError} REPLICA_UNKNOWN, CORRUPT_SEGMENT
   */
  async producersAt(segment: SegmentRecord, end: Offset): Promise<Uint8Array> {
    const hosted = this.#replicas.find(segment.segmentId);
    if (hosted === undefined || hosted.replica.tail < end) {
      throw askAnother(`has no replica of segment ${segment.segmentId} up to offset ${end}`);
    }
    const { replica } = hosted;
    if (hosted.producers !== null && replica.tail === end) return hosted.producers.encode();
    const snapshot = await this.deviceReads.run(() => replica.producerSnapshot);
    if (snapshot.length === 0 || replica.damage !== null) {
      throw askAnother(`does not know the producers of segment ${segment.segmentId}`);
    }
    if (isRewritten(segment)) return snapshot; // it is that of the end (A1)
    const producers = ProducerStates.decode(await this.#folds.at(replica, snapshot, end));
    if (replica.tail === end) hosted.producers ??= producers;
    return producers.encode();
  }

  /** Frees the producer state that was computed for a sealed segment. */
  unloadProducers(segmentId: SegmentId): void {
    const hosted = this.#replicas.loaded(segmentId);
    if (hosted !== undefined) hosted.producers = null;
    this.#folds.forget(segmentId);
  }

  /** Forgets a segment whose tombstone was applied, and frees its blocks (S3). */
  delete(segmentId: SegmentId): void {
    this.unloadProducers(segmentId);
    this.#replicas.forget(segmentId);
    this.#options.storage.deleteReplica(segmentId);
  }
}
