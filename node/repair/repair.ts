/**
 * Completes and repairs this disk's replicas of sealed segments (D1, S2): those that missed the end
 * of the segment while this node was down, those that the metadata leader has planned here, and
 * damaged ones. It copies what is missing from another replica and verifies the digest. Only then
 * does it propose this disk as a replica. `rebuilder.ts` replaces the damaged ones.
 */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { Backoff } from '../../base/scheduling/backoff.ts';
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { NodeId, SegmentId } from '../../base/units.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { ReplicaHost } from '../replication/replicaHost.ts';
import type { MetadataChange } from '../state/change.ts';
import { isMember, partitionRecord, segmentsOnDisk } from '../state/queries.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import type { ReplicaPlace, SegmentRecord } from '../state/types.ts';
import { inTurns, visitEach } from '../../base/scheduling/sliced.ts';
import type { CopySources } from '../replication/segmentCopier.ts';
import type { MetadataService } from '../metadata/types.ts';
import { keepsSnapshot } from '../segments/lead/producerCleanup.ts';
import type { RemoteAccess } from '../tiering/remoteAccess.ts';
import { offerCopy } from './copyOffer.ts';
import type { BackgroundBudget } from '../replication/budget/backgroundBudget.ts';
import { CopySlots, LANES } from './copySlots.ts';
import type { Lane } from './copySlots.ts';
import { moveWorkOf } from './repairWork.ts';
import type { MoveWork } from './repairWork.ts';
import type { PeerRpc } from '../peers/types.ts';
import { CopyWithStore } from './copyWithStore.ts';
import { Rebuilder, flushed, sealedTail } from './rebuilder.ts';
import { RepairQueue } from './repairQueue.ts';
import {
  LAST_RANK,
  LAST_REPLICA_RANK,
  repairRank,
} from '../controller/placement/replicationPlan.ts';
import { serveRemains } from '../controller/recovery/remains.ts';
import { isBareHole, remainingMembers } from '../state/loss.ts';
import type { NodeSession } from '../segments/types.ts';

/**
 * How many replicas a check of the whole state looks at. With more than that to do, the node is
 * catching up in any case.
 */
const LOOKED_AT_COUNT_MAX = 10_000;
/** The pause between two attempts for one segment. */
const RETRY_BACKOFF = new Backoff({ minMs: 1000, maxMs: 16_000 });

export interface RepairOptions {
  readonly self: ReplicaPlace;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: MetadataService;
  readonly host: ReplicaHost;
  readonly rpc: PeerRpc;
  readonly metrics: Metrics;
  readonly buffers: BufferPool;
  readonly remote: Pick<RemoteAccess, 'reader' | 'stores'>;
  readonly session: Pick<NodeSession, 'aliveNodeIds'>;
  readonly controller: { readonly evacuator: { readonly nodeIds: readonly NodeId[] } };
  readonly background: BackgroundBudget;
}

export class Repair {
  readonly #options: RepairOptions;
  readonly #copier: CopyWithStore;
  readonly #rebuilder: Rebuilder;
  readonly #queues: Readonly<Record<Lane, RepairQueue>> = {
    lastReplica: new RepairQueue(),
    repair: new RepairQueue(),
    move: new RepairQueue(),
    balance: new RepairQueue(),
  };
  /** How long each segment waits after its next failure. */
  readonly #delaysMs = new Map<SegmentId, number>();
  readonly #running = new CopySlots();
  #sourceTurn = 0;
  #isStarted = false;
  /** Checks of all segments that are under way. */
  #checkCount = 0;
  #isStopped = false;
  #isHeld = false;

  constructor(options: RepairOptions) {
    this.#options = options;
    this.#copier = new CopyWithStore(options);
    this.#rebuilder = new Rebuilder(options, this.#copier);
    serveRemains(options);
    options.metadata.onApplied((change) => this.#onApplied(change));
    options.host.onDamage((segmentId) => {
      // Not while the read that has found the damage is still running.
      options.clock.defer(() => this.#recheck(segmentId));
    });
  }

  /**
   * Segments whose replica here must be completed, repaired or checked, including those that wait
   * for their next attempt.
   */
  incomplete(): ReadonlySet<SegmentId> {
    const queued = LANES.flatMap((lane) => [...this.#queues[lane]]);
    return new Set([...queued, ...this.#running.segmentIds, ...this.#delaysMs.keys()]);
  }

  /** Whether `incomplete` covers every segment of this disk. */
  get hasChecked(): boolean {
    return this.#isStarted && this.#checkCount === 0;
  }

  /**
   * Whether a copy that counts as a replica lacks the end of its segment, as far as is known. The
   * metadata leader knows of damaged replicas, and of those that do not count yet, in other ways.
   */
  isCatchingUp(): boolean {
    const incomplete = this.incomplete();
    if (!this.hasChecked) return true;
    if (incomplete.size > LOOKED_AT_COUNT_MAX) return true;
    const { segments } = this.#options.metadata.state;
    for (const segmentId of incomplete) {
      const segment = segments.get(segmentId);
      if (segment !== undefined && this.#missesEnd(segment)) return true;
    }
    return false;
  }

  #missesEnd(segment: SegmentRecord): boolean {
    if (segment.state !== 'SEALED' || segment.endOffset === null) return false;
    if (!isMember(segment, this.#options.self.diskId)) return false;
    const tail = this.#options.host.replica(segment.segmentId)?.tail ?? segment.baseOffset;
    return tail < segment.endOffset && !this.#isDamaged(segment.segmentId);
  }

  /** Checks every segment of this disk once. Called after the node's start. */
  start(): void {
    this.#isStarted = true;
    const { clock, metadata, self } = this.#options;
    const check = visitEach(segmentsOnDisk(metadata.state, self.diskId), (segment) => {
      if (!this.#isStopped && this.#isIncomplete(segment)) this.#enqueue(segment.segmentId);
    });
    this.#checkCount += 1;
    void inTurns(clock, check).then(() => {
      this.#checkCount -= 1;
      this.#startQueued();
    });
  }

  /** Begins no repair while held. A repair discards what a replica has beyond the sealed end. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    this.#startQueued();
  }

  stop(): void {
    this.#isStopped = true;
    for (const lane of LANES) this.#queues[lane].clear();
  }

  #onApplied(change: MetadataChange): void {
    if (change.isRestored) {
      this.start();
      return;
    }
    for (const segmentId of change.segments) {
      const segment = this.#options.metadata.state.segments.get(segmentId);
      if (segment !== undefined && this.#isIncomplete(segment)) this.#enqueue(segmentId);
    }
    this.#startQueued();
  }

  #recheck(segmentId: SegmentId): void {
    if (this.#isStopped) return;
    this.#enqueue(segmentId);
    this.#startQueued();
  }

  /** A repair that keeps failing goes last. */
  #enqueue(segmentId: SegmentId): void {
    const segment = this.#options.metadata.state.segments.get(segmentId);
    const isLast = segment === undefined || this.#delaysMs.get(segmentId) === RETRY_BACKOFF.maxMs;
    const lane = segment === undefined ? 'repair' : this.#workOf(segment);
    for (const other of LANES) if (other !== lane) this.#queues[other].delete(segmentId);
    this.#queues[lane].add(segmentId, isLast ? LAST_RANK : this.#rankOf(segment));
  }

  /** A node that has just started has not heard who is alive. */
  #mayBeUp({ nodeId }: ReplicaPlace): boolean {
    const { aliveNodeIds } = this.#options.session;
    return aliveNodeIds.size === 0 || aliveNodeIds.has(nodeId);
  }

  /** Sealed segments of this disk that are incomplete or damaged here. */
  #isIncomplete(segment: SegmentRecord): boolean {
    if (segment.state !== 'SEALED' || segment.endOffset === null) return false;
    const { diskId } = this.#options.self;
    const isPartial = segment.partialPlaces.some((place) => place.diskId === diskId);
    if (!isPartial && !isMember(segment, diskId)) return false;
    return (
      isPartial ||
      this.#missesEnd(segment) ||
      this.#missesSnapshot(segment) ||
      this.#isDamaged(segment.segmentId)
    );
  }

  /** An empty segment whose predecessors are deleted needs its snapshot everywhere (ADR 0203). */
  #missesSnapshot(segment: SegmentRecord): boolean {
    return (
      this.#standsForPredecessors(segment) &&
      !this.#hasSnapshot(segment.segmentId) &&
      keepsSnapshot(this.#options.metadata.state, segment)
    );
  }

  #standsForPredecessors(segment: SegmentRecord): boolean {
    const { segmentId, topic, partition, baseOffset, sizeBytes } = segment;
    const metadata = this.#options.metadata.state;
    // Only with a snapshot does it get its size, which lets deleted predecessors go.
    if (sizeBytes === null && isBareHole(segment)) return true;
    if (sizeBytes !== 0) return false;
    const record = partitionRecord(metadata, topic, partition);
    if (baseOffset <= remoteOf(record).firstOffset) return false;
    return record?.segments[0] === segmentId || remoteOf(record).evictedTo === baseOffset;
  }

  #needsSnapshot(segment: SegmentRecord): boolean {
    if (segment.endOffset === segment.baseOffset) return this.#missesSnapshot(segment);
    const metadata = this.#options.metadata.state;
    return !this.#hasSnapshot(segment.segmentId) && keepsSnapshot(metadata, segment);
  }

  #hasSnapshot(segmentId: SegmentId): boolean {
    return this.#options.host.replica(segmentId)?.hasProducerSnapshot === true;
  }

  #isDamaged(segmentId: SegmentId): boolean {
    const replica = this.#options.host.replica(segmentId);
    return replica !== undefined && replica.damage !== null;
  }

  #startQueued(): void {
    if (this.#isHeld || this.#isStopped) return;
    const windowBytes = this.#options.background.windowBytes.fetched;
    for (const lane of LANES) {
      for (const segmentId of this.#queues[lane]) {
        if (!this.#running.isFree(lane, windowBytes)) break;
        // It is checked again when the present attempt ends.
        if (!this.#running.has(segmentId)) this.#begin(segmentId, lane);
      }
    }
  }

  #begin(segmentId: SegmentId, lane: Lane): void {
    this.#queues[lane].delete(segmentId);
    const segment = this.#options.metadata.state.segments.get(segmentId);
    if (segment === undefined || !this.#isIncomplete(segment)) {
      this.#forget(segmentId);
      return;
    }
    this.#running.take(segmentId, lane, segment.sizeBytes);
    void this.#repair(segment).finally(() => {
      this.#running.release(segmentId);
      this.#startQueued();
    });
  }

  /** Null unless the copy moves here, or the replication factor has been raised. */
  #moveWork(segmentId: SegmentId): MoveWork | null {
    const { metadata, self, controller } = this.#options;
    const segment = metadata.state.segments.get(segmentId);
    const facts = { metadata: metadata.state, self, evacuatingIds: controller.evacuator.nodeIds };
    return segment === undefined ? null : moveWorkOf(facts, segment);
  }

  /** The more urgent reason counts from the next piece on, when a source is lost meanwhile. */
  #workOf(segment: SegmentRecord): Lane {
    const work = this.#moveWork(segment.segmentId);
    if (work !== null) return work;
    return this.#rankOf(segment) === LAST_REPLICA_RANK ? 'lastReplica' : 'repair';
  }

  #rankOf(segment: SegmentRecord): number {
    const sources = this.#otherMembers(segment).filter((place) => this.#mayBeUp(place));
    return repairRank(this.#options.metadata.state, segment, sources.length);
  }

  #forget(segmentId: SegmentId): void {
    this.#rebuilder.forget(segmentId);
    this.#delaysMs.delete(segmentId);
  }

  async #repair(segment: SegmentRecord): Promise<void> {
    const { segmentId } = segment;
    const isDamaged = this.#isDamaged(segmentId);
    try {
      if (isDamaged) await this.#rebuilder.rebuild(segment, this.#sourcesOf(segment));
      else await this.#complete(segment);
      const { self, metadata, host } = this.#options;
      await offerCopy(metadata, self, host.replica(segmentId), segment);
      this.#forget(segmentId);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (isDamaged) this.#options.metrics.repaired('failed');
      this.#tryLater(segmentId, error);
    }
  }

  #tryLater(segmentId: SegmentId, { code, message }: WalrusError): void {
    const delayMs = this.#delaysMs.get(segmentId) ?? RETRY_BACKOFF.minMs;
    this.#delaysMs.set(segmentId, RETRY_BACKOFF.after(delayMs));
    const [level, what] = this.#isDamaged(segmentId)
      ? (['warn', 'the repair of a damaged replica has to wait'] as const)
      : (['info', 'copying a segment has to wait'] as const);
    this.#options.logger.log(level, what, { segmentId, code, why: message, retryMs: delayMs });
    this.#options.clock.setTimer(delayMs, () => this.#recheck(segmentId));
  }

  /** Copies what is missing, makes it durable, and verifies it. */
  async #complete(segment: SegmentRecord): Promise<void> {
    const { host, metrics } = this.#options;
    const { segmentId, baseOffset } = segment;
    const sealed = sealedTail(segment);
    await this.#copier.fill(
      segment,
      this.#sourcesOf(segment),
      {
        next: () => {
          const replica = host.replica(segmentId);
          if (replica === undefined) return baseOffset; // also an empty segment has a replica
          if (this.#missesSnapshot(segment)) return baseOffset;
          return replica.tail < sealed.tail ? replica.tail : null;
        },
        take: (piece) => {
          host.copy(segmentId, { epoch: null, ...piece });
          if (this.#moveWork(segmentId) !== null) metrics.moved(piece.batches.length);
          this.#startQueued(); // the window may have grown
        },
        whenSynced: (callback) => host.flush(() => callback()),
      },
      () => this.#needsSnapshot(segment),
    );
    await flushed(host);
    const digest = await host.deviceReads.run(
      () => host.replica(segmentId)?.digestAt(sealed.tail) ?? 'none',
    );
    if (digest === sealed.digest) return;
    const replica = host.replica(segmentId);
    if (replica === undefined)
      throw new WalrusError('SEGMENT_NOT_FOUND', `The copy of segment ${segmentId} was deleted`);
    const problem = `its digest at ${sealed.tail} is ${digest}, but it was sealed with ${sealed.digest}`;
    replica.condemn(problem);
    throw new WalrusError(
      'CORRUPT_SEGMENT',
      `The replica of segment ${segmentId} is wrong: ${problem}`,
    );
  }

  #otherMembers(segment: SegmentRecord): ReplicaPlace[] {
    const { metadata, self } = this.#options;
    const present = metadata.state.segments.get(segment.segmentId) ?? segment;
    return remainingMembers(metadata.state, present).filter(({ diskId }) => diskId !== self.diskId);
  }

  /**
   * Nodes that are down come last, because each costs a timeout. Other zones cost money. Equal
   * sources take turns, so that they share the work.
   */
  #sourcesOf(segment: SegmentRecord): CopySources {
    const { metadata, self } = this.#options;
    const { nodes } = metadata.state;
    const isNear = ({ nodeId }: ReplicaPlace): boolean =>
      nodes.get(nodeId)?.zone === nodes.get(self.nodeId)?.zone;
    const places = this.#otherMembers(segment).sort((a, b) => a.nodeId - b.nodeId);
    places.push(...places.splice(0, this.#sourceTurn % Math.max(1, places.length)));
    this.#sourceTurn += 1;
    places.sort(
      (a, b) =>
        Number(this.#mayBeUp(b)) - Number(this.#mayBeUp(a)) ||
        Number(isNear(b)) - Number(isNear(a)),
    );
    return { places, end: sealedTail(segment).tail, work: () => this.#workOf(segment) };
  }
}
