/**
 * All replicas on this node's disk, as members of their segments. Accepts Appends from leaders, and
 * stores fences, copies and reads (I4, W2-W5, R2, R3, S1). The leader's own replica is here too,
 * and is treated the same way.
 *
 * What a member may answer:
 * - It creates a replica only for a segment that its applied metadata has, with this disk in it. An
 *   unknown segment is NOT_READY (the metadata lags) or gone, and never a reason to create or
 *   delete anything (P5).
 * - An answer to a fence is evidence only if it comes from the disk that the metadata names. Damage
 *   is UNKNOWN, never 0.
 */
import { assert } from '../../base/assert.ts';
import type { BufferSource } from '../../base/bufferPool.ts';
import type { Clock } from '../../base/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/log.ts';
import { offset } from '../../base/units.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import type { Append, AppendStatus, Open } from '../../protocol/peer/append.ts';
import { splitBatches } from '../../protocol/recordBatch.ts';
import { UNREAD_LEVEL } from '../state/featureLevel.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';
import type {
  AppendCredentials,
  ReadResult,
  Rebuild,
  Replica,
  ReplicaTail,
  StorageEngine,
} from '../storage/types.ts';
import { answerOf, refusalOf } from './memberAnswers.ts';
import type { MemberAnswer } from './memberAnswers.ts';
import { ProducerFolds } from './producerFolds.ts';
import { ProducerStates, producerBatchOf } from './producerStates.ts';
import { appendStatusOf, askAnother, asUnknown } from './replicaErrors.ts';
import { readSound } from './soundCopy.ts';

/** How often a restarted member asks its leaders what is committed, until they answer. */
export const ANNOUNCE_INTERVAL_MS = 500;

/** A copy counts as read for this long after a client has read it. */
export const READ_MS = 1000;

export interface ReplicaHostOptions {
  readonly storage: StorageEngine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: () => Metadata;
  /** Sends an answer to a leader at its peer address. */
  sendAck(address: string, ack: MemberAnswer): void;
}

/** A hosted replica, and what is known about it in addition to its bytes. */
interface Hosted {
  readonly replica: Replica;
  /** The producers' state up to the tail; null when it must be rebuilt, after a start. */
  producers: ProducerStates | null;
  /** What this node knows to be committed (W5); once sealed, the end. */
  committedOffset: Offset;
  /** The leaders that get an answer when `durableTail` moves. */
  leaderAddress: string | null;
  isAckDue: boolean;
  /** Until when the copy counts as read, and whether the last answer said that it is not. */
  readUntilMs: number;
  isToldUnread: boolean;
}

/** A piece of a segment that is being copied to another disk. */
export interface Copy {
  /** The epoch of the recovery; null when the segment is sealed. */
  readonly epoch: number | null;
  readonly batches: Uint8Array;
  /** From the source replica; empty when the source does not know it either. */
  readonly producerSnapshot: Uint8Array;
}

type CommittedListener = (segmentId: SegmentId, committedOffset: Offset) => void;

export class ReplicaHost {
  readonly #options: ReplicaHostOptions;
  /** Those that were used since the start: most never are. */
  readonly #hosted = new Map<SegmentId, Hosted>();
  readonly #folds: ProducerFolds;
  #isStopped = false;
  #commitCount = 0;
  #onCommitted: CommittedListener = () => undefined;

  constructor(options: ReplicaHostOptions) {
    this.#options = options;
    this.#folds = new ProducerFolds(options.clock);
  }

  /** Ends everything that this object does by itself. */
  stop(): void {
    this.#isStopped = true;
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
  get readAhead(): StorageEngine['readAhead'] {
    return this.#options.storage.readAhead;
  }

  /** Sets the one listener for every segment's committed offset. */
  onCommitted(listener: CommittedListener): void {
    this.#onCommitted = listener;
  }

  replica(segmentId: SegmentId): Replica | undefined {
    return this.#options.storage.replica(segmentId);
  }

  segmentIds(): readonly SegmentId[] {
    return this.#options.storage.replicas().map(({ segmentId }) => segmentId);
  }

  /**
   * The offset below which this node may serve an open segment; the segment's base when it knows
   * nothing.
   */
  committedOffset(segment: SegmentRecord): Offset {
    const hosted = this.#find(segment.segmentId);
    if (hosted === undefined) return segment.baseOffset;
    const bound = segment.endOffset ?? hosted.committedOffset;
    return offset(Math.min(bound, hosted.replica.tail));
  }

  /** A client reads an open segment here, so its leader must not let this copy lag. */
  noteReader(segmentId: SegmentId): void {
    const hosted = this.#find(segmentId);
    if (hosted?.replica.damage !== null) return;
    hosted.readUntilMs = this.#options.clock.monotonicMs() + READ_MS;
    if (hosted.isToldUnread) this.#acknowledge(hosted, 'OK');
  }

  /** How often records of clients were committed here since the start. */
  get commitCount(): number {
    return this.#commitCount;
  }

  /**
   * The leader of the local replica, or a message from the leader, reports what is committed. The
   * value never goes back.
   */
  setCommitted(segmentId: SegmentId, committedOffset: Offset): void {
    if (this.#commit(segmentId, committedOffset)) this.#commitCount += 1;
  }

  /** The metadata say where the segment ends. */
  setEnd(segmentId: SegmentId, endOffset: Offset): void {
    this.#commit(segmentId, endOffset);
  }

  /** @returns whether that is news */
  #commit(segmentId: SegmentId, committedOffset: Offset): boolean {
    const hosted = this.#find(segmentId);
    if (hosted === undefined || committedOffset <= hosted.committedOffset) return false;
    hosted.committedOffset = committedOffset;
    this.#onCommitted(segmentId, offset(Math.min(committedOffset, hosted.replica.tail)));
    return true;
  }

  /**
   * Creates this node's own replica of a segment that it is about to lead.
   * @throws {WalrusError} DISK_FULL, DISK_FAILED
   */
  createForLeader(segment: SegmentRecord, producers: ProducerStates): Replica {
    const { segmentId, token, baseOffset } = segment;
    const { storage, metadata } = this.#options;
    const producerSnapshot = producers.encode(metadata().featureLevel);
    const replica = storage.createReplica({ segmentId, token, baseOffset, producerSnapshot });
    return this.#host(replica, producers).replica; // the leader records into the same object
  }

  /**
   * @param producerSnapshot - Empty when unknown. Such a replica cannot give the state of its
   *   producers.
   */
  #create(segment: SegmentRecord, producerSnapshot: Uint8Array, fenceEpoch: number): Hosted {
    const { segmentId, token, baseOffset } = segment;
    const producers = producerSnapshot.length > 0 ? ProducerStates.decode(producerSnapshot) : null;
    const options = { segmentId, token, baseOffset, producerSnapshot, fenceEpoch };
    return this.#host(this.#options.storage.createReplica(options), producers);
  }

  #find(segmentId: SegmentId): Hosted | undefined {
    const known = this.#hosted.get(segmentId);
    if (known !== undefined) return known;
    const replica = this.replica(segmentId);
    return replica === undefined ? undefined : this.#host(replica, null);
  }

  #host(replica: Replica, producers: ProducerStates | null): Hosted {
    const hosted: Hosted = {
      replica,
      producers,
      committedOffset: replica.baseOffset,
      leaderAddress: null,
      isAckDue: false,
      readUntilMs: -Infinity,
      isToldUnread: false,
    };
    this.#hosted.set(replica.segmentId, hosted);
    replica.onDurable(() => this.#acknowledge(hosted, 'OK'));
    return hosted;
  }

  /**
   * After a start, asks the leaders of this disk's open segments what is committed, because that is
   * not stored. Repeats this until each has answered, so that an idle segment can be read here too.
   */
  announce(): void {
    if (this.#isStopped) return;
    const { nodes, segments } = this.#options.metadata();
    let isAnyoneSilent = false;
    for (const segmentId of this.segmentIds()) {
      const segment = segments.get(segmentId);
      if (segment?.state !== 'OPEN' || segment.leader.diskId === this.diskId) continue;
      const address = nodes.get(segment.leader.nodeId)?.peerAddress;
      const hosted = this.#find(segmentId);
      if (address === undefined || hosted?.leaderAddress !== null) continue;
      isAnyoneSilent = true;
      this.#options.sendAck(address, answerOf(this.diskId, hosted, 'RESTARTED'));
    }
    if (isAnyoneSilent) this.#options.clock.setTimer(ANNOUNCE_INTERVAL_MS, () => this.announce());
  }

  /** Creates the replica that a leader at `address` opens, and answers once it is durable. */
  handleOpen(address: string, message: Open): void {
    const found = this.#admit(message);
    if (typeof found !== 'string') {
      this.#answer(address, found);
      return;
    }
    if (found !== 'NEED_OPEN') {
      this.#refuse(address, message, found);
      return;
    }
    const segment = this.#options.metadata().segments.get(message.segmentId);
    assert(segment !== undefined, 'An admitted message is for a segment of the metadata');
    try {
      this.#answer(address, this.#create(segment, message.producerSnapshot, 0));
    } catch (error) {
      this.#refuse(address, message, appendStatusOf(error));
    }
  }

  /**
   * Takes an Append from a leader at `address`, and answers at once or when its data is durable.
   */
  handleAppend(address: string, message: Append): void {
    const found = this.#admit(message);
    if (typeof found === 'string') {
      this.#refuse(address, message, found);
      return;
    }
    const status = this.#store(found, message);
    // A damaged copy accepts nothing more, but may still serve what is intact and committed.
    const isKnown = status === 'OK' || found.replica.damage !== null;
    if (isKnown) this.setCommitted(message.segmentId, message.committedOffset);
    if (status === 'OK') {
      this.#answer(address, found);
    } else {
      found.leaderAddress = address;
      this.#acknowledge(found, status);
    }
  }

  /**
   * While data is being written, the callback of the group commit answers. Otherwise, one answer
   * for everything is sent at the end of the turn.
   */
  #answer(address: string, hosted: Hosted): void {
    hosted.leaderAddress = address;
    if (hosted.replica.durableTail < hosted.replica.tail || hosted.isAckDue) return;
    hosted.isAckDue = true;
    this.#options.clock.defer(() => {
      hosted.isAckDue = false;
      this.#acknowledge(hosted, 'OK');
    });
  }

  /** The replica that a leader's message is for, or the reason why there is none. */
  #admit(message: Append | Open): Hosted | AppendStatus {
    if (message.diskId !== this.diskId) return 'REFUSED';
    const metadata = this.#options.metadata();
    const segment = metadata.segments.get(message.segmentId);
    if (segment === undefined) {
      return message.segmentId >= metadata.nextSegmentId ? 'NOT_READY' : 'FENCED';
    }
    if (segment.token !== message.token) return 'REFUSED';
    if (segment.state !== 'OPEN') return 'FENCED';
    if (!segment.ensemble.some((place) => place.diskId === this.diskId)) return 'REFUSED';
    return this.#find(message.segmentId) ?? 'NEED_OPEN';
  }

  #store(hosted: Hosted, message: Append): AppendStatus {
    if (hosted.replica.damage !== null) return 'UNAVAILABLE';
    if (message.firstOffset > hosted.replica.tail) return 'GAP';
    try {
      const credentials = { token: message.token, epoch: 0 };
      for (const batch of splitBatches(message.batches))
        this.#appendOne(hosted, batch, credentials);
      return 'OK';
    } catch (error) {
      if (isWalrusError(error, 'CORRUPT_BATCH')) {
        this.#options.logger.log('warn', 'A batch arrived damaged; its leader will send it again', {
          segmentId: message.segmentId,
          reason: error.message,
        });
      }
      return appendStatusOf(error);
    }
  }

  /** Stores one batch and folds it into the producers' state. */
  #appendOne(hosted: Hosted, batch: Uint8Array, credentials: AppendCredentials): void {
    const before = hosted.replica.tail;
    const after = hosted.replica.append(batch, credentials);
    if (after > before) hosted.producers?.record(producerBatchOf(batch, 0), before);
  }

  #acknowledge(hosted: Hosted, status: AppendStatus): void {
    if (hosted.leaderAddress === null) return;
    const { clock, metadata } = this.#options;
    hosted.isToldUnread =
      status === 'OK' &&
      clock.monotonicMs() >= hosted.readUntilMs &&
      metadata().featureLevel >= UNREAD_LEVEL;
    const told = hosted.isToldUnread ? 'UNREAD' : status;
    this.#options.sendAck(hosted.leaderAddress, answerOf(this.diskId, hosted, told));
  }

  #refuse(address: string, message: Append | Open, status: AppendStatus): void {
    this.#options.sendAck(address, refusalOf(this.diskId, message, status));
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
      const replica = known ?? this.#create(segment, new Uint8Array(0), epoch).replica;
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
   * Whether the metadata, as applied here, names this disk for a copy that a recovery or a repair
   * makes.
   */
  takesCopy(segmentId: SegmentId): boolean {
    const segment = this.#options.metadata().segments.get(segmentId);
    if (segment?.state !== 'RECOVERING' && segment?.state !== 'SEALED') return false;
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
    for (const batch of splitBatches(copy.batches)) this.#appendOne(hosted, batch, credentials);
    return hosted.replica.tail;
  }

  #hostedForCopy(segment: SegmentRecord, { epoch, producerSnapshot }: Copy): Hosted {
    const hosted = this.#find(segment.segmentId);
    if (hosted === undefined) {
      return this.#create(segment, producerSnapshot, Math.max(epoch ?? segment.epoch, 1));
    }
    // The replica was created by a fence, which did not know the earlier producers. Their state
    // comes with the records (ADR 0111).
    const { replica } = hosted;
    const isKnown = producerSnapshot.length === 0 || replica.producerSnapshot.length > 0;
    if (!isKnown && replica.damage === null) {
      const producers = ProducerStates.decode(producerSnapshot);
      replica.learnProducers(producerSnapshot);
      if (replica.tail === replica.baseOffset) hosted.producers = producers;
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
   * Batches of a segment, up to the committed offset or, for recovery and repair, up to `limit`.
   * @throws {WalrusError} REPLICA_UNKNOWN when this node has no copy that reaches `from`; those of
   *   Replica.read.
   */
  read(
    segment: SegmentRecord,
    from: Offset,
    range: { maxBytes: number; limit?: Offset; buffers?: BufferSource },
  ): ReadResult {
    const replica = this.replica(segment.segmentId);
    const limit = range.limit ?? this.committedOffset(segment);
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
  async producersAt(segment: SegmentRecord, end: Offset, level?: number): Promise<Uint8Array> {
    const hosted = this.#find(segment.segmentId);
    if (hosted === undefined || hosted.replica.tail < end) {
      throw askAnother(`has no replica of segment ${segment.segmentId} up to offset ${end}`);
    }
    const { replica } = hosted;
    if (hosted.producers !== null && replica.tail === end) return hosted.producers.encode(level);
    if (replica.producerSnapshot.length === 0 || replica.damage !== null) {
      throw askAnother(`does not know the producers of segment ${segment.segmentId}`);
    }
    const producers = ProducerStates.decode(await this.#folds.at(replica, end));
    if (replica.tail === end) hosted.producers ??= producers;
    return producers.encode(level);
  }

  /** Frees the producer state that was computed for a sealed segment. */
  unloadProducers(segmentId: SegmentId): void {
    const hosted = this.#hosted.get(segmentId);
    if (hosted !== undefined) hosted.producers = null;
    this.#folds.forget(segmentId);
  }

  /** Forgets a segment whose tombstone was applied, and frees its blocks (S3). */
  delete(segmentId: SegmentId): void {
    this.unloadProducers(segmentId);
    this.#hosted.delete(segmentId);
    this.#options.storage.deleteReplica(segmentId);
  }
}
