/**
 * Completes and repairs this disk's replicas of sealed segments (D1, S2): those that missed the end
 * of the segment while this node was down, those that the metadata leader has planned here, and
 * damaged ones. It copies what is missing from another replica and verifies the digest. Only then
 * does it propose this disk as a replica. `rebuilder.ts` replaces the damaged ones.
 */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { Backoff } from '../../base/scheduling/backoff.ts';
import { sleep } from '../../base/system/clock.ts';
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { SegmentId } from '../../base/units.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { ReplicaHost } from '../replication/replicaHost.ts';
import type { MetadataChange } from '../state/change.ts';
import { isMember, partitionRecord, segmentsOnDisk } from '../state/queries.ts';
import { lacksOnlyNewReplicas } from '../state/replicationFactor.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import type { ReplicaPlace, SegmentRecord } from '../state/types.ts';
import type { ReadSegmentResponse } from '../../protocol/peer/replicas.ts';
import { inTurns, visitEach } from '../../base/scheduling/sliced.ts';
import type { CopySources, PieceRequest } from '../replication/segmentCopier.ts';
import type { MetadataService } from '../metadata/types.ts';
import { keepsSnapshot } from '../segments/lead/producerCleanup.ts';
import type { RemoteAccess } from '../tiering/remoteAccess.ts';
import { offerCopy } from './copyOffer.ts';
import { PieceSize } from '../replication/pieceSize.ts';
import { CopyRate } from '../replication/copyRate.ts';
import type { PeerRpc } from '../peers/types.ts';
import { CopyWithStore } from './copyWithStore.ts';
import { Rebuilder, flushed, sealedTail } from './rebuilder.ts';
import { RepairQueue } from './repairQueue.ts';
import { LAST_RANK, repairRank } from '../controller/placement/replicationPlan.ts';
import { serveRemains } from '../controller/recovery/remains.ts';
import { isBareHole, remainingMembers } from '../state/loss.ts';
import type { NodeSession } from '../segments/types.ts';

/** How many copies a node makes at once: repairs must not slow down producers. */
const REPAIR_COUNT_MAX = 2;
/** Of these, replicas that move here. They never keep a missing or damaged replica waiting. */
const MOVE_COUNT_MAX = 1;
/**
 * How many replicas a check of the whole state looks at. With more than that to do, the node is
 * catching up in any case.
 */
const LOOKED_AT_COUNT_MAX = 10_000;
/** Clients count as writing for this long after a commit. */
const CLIENTS_MS = 1000;
/** The part of their rate that moves keep while the nodes have no capacity to spare. */
const THROTTLED_RATE_PART = 0.01;
const THROTTLED_PAUSE_MS_MAX = 2000;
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
  readonly load: { readonly throttlesHistory: boolean };
  /** For replicas that move here from another node. Replicas that are missing are made at once. */
  readonly moveBytesPerSecond: number;
}

export class Repair {
  readonly #options: RepairOptions;
  readonly #copier: CopyWithStore;
  readonly #rebuilder: Rebuilder;
  readonly #moveRate: CopyRate;
  readonly #pieceSize: PieceSize;
  readonly #queue = new RepairQueue();
  /** How long each segment waits after its next failure. */
  readonly #delaysMs = new Map<SegmentId, number>();
  readonly #running = new Set<SegmentId>();
  /** As far as replicas that move here have noticed. */
  #lastCommit: { readonly count: number; readonly atMs: number } | null = null;
  #lastSynced: Promise<void> = Promise.resolve();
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
    this.#pieceSize = new PieceSize(options.clock);
    this.#moveRate = new CopyRate(options.clock, options.moveBytesPerSecond);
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
    return new Set([...this.#queue, ...this.#running, ...this.#delaysMs.keys()]);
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
    this.#queue.clear();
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
    const metadata = this.#options.metadata.state;
    const segment = metadata.segments.get(segmentId);
    if (segment === undefined || this.#delaysMs.get(segmentId) === RETRY_BACKOFF.maxMs) {
      this.#queue.add(segmentId, LAST_RANK);
      return;
    }
    const sources = this.#sourcesOf(segment).places.filter((place) => this.#mayBeUp(place));
    this.#queue.add(segmentId, repairRank(metadata, segment, sources.length));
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
    if (this.#isHeld) return;
    for (const segmentId of this.#queue) {
      if (this.#isStopped || this.#running.size >= REPAIR_COUNT_MAX) return;
      // It is checked again when the present attempt ends.
      if (this.#running.has(segmentId) || this.#isLaterMove(segmentId)) continue;
      this.#queue.delete(segmentId);
      const segment = this.#options.metadata.state.segments.get(segmentId);
      if (segment === undefined || !this.#isIncomplete(segment)) {
        this.#forget(segmentId);
        continue;
      }
      this.#running.add(segmentId);
      void this.#repair(segment).finally(() => {
        this.#running.delete(segmentId);
        this.#startQueued();
      });
    }
  }

  /** Whether a copy is throttled: it moves here, or the replication factor has been raised. */
  #isMove(segmentId: SegmentId): boolean {
    const metadata = this.#options.metadata.state;
    const { diskId } = this.#options.self;
    if (!metadata.underReplicated.has(segmentId))
      return metadata.moves.get(segmentId)?.to.diskId === diskId;
    const segment = metadata.segments.get(segmentId);
    return (
      segment !== undefined && !isMember(segment, diskId) && lacksOnlyNewReplicas(metadata, segment)
    );
  }

  #isLaterMove(segmentId: SegmentId): boolean {
    if (!this.#isMove(segmentId)) return false;
    return [...this.#running].filter((id) => this.#isMove(id)).length >= MOVE_COUNT_MAX;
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
    const { host } = this.#options;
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
        take: async (piece) => {
          if (this.#isMove(segmentId)) await this.#move(segmentId, piece);
          else host.copy(segmentId, { epoch: null, ...piece });
        },
      },
      () => this.#needsSnapshot(segment),
    );
    await flushed(host);
    const digest = await host.deviceReads.run(
      () => host.replica(segmentId)?.digestAt(sealed.tail) ?? 'none',
    );
    if (digest === sealed.digest) return;
    const problem = `its digest at ${sealed.tail} is ${digest}, but it was sealed with ${sealed.digest}`;
    host.replica(segmentId)?.condemn(problem);
    throw new WalrusError(
      'CORRUPT_SEGMENT',
      `The replica of segment ${segmentId} is wrong: ${problem}`,
    );
  }

  /**
   * Each piece has its own sync, so that no client waits for a long one. Without clients, the next
   * piece does not wait for it.
   */
  async #move(segmentId: SegmentId, piece: ReadSegmentResponse): Promise<void> {
    const { host, clock, metrics } = this.#options;
    const { length: bytes } = piece.batches;
    const startMs = clock.monotonicMs();
    const areClientsWriting = this.#areClientsWriting(startMs);
    host.copy(segmentId, { epoch: null, ...piece });
    metrics.moved(bytes);
    const before = this.#lastSynced;
    const synced = flushed(host);
    this.#lastSynced = synced.catch(() => undefined); // a disk that has failed rejects the next one
    await (areClientsWriting ? synced : before);
    const tookMs = clock.monotonicMs() - startMs;
    await this.#moveRate.copied({ bytes, tookMs, areClientsWriting });
    const { load, metadata, moveBytesPerSecond } = this.#options;
    if (!load.throttlesHistory || metadata.state.underReplicated.size > 0) return;
    const pauseMs = (1000 * bytes) / (THROTTLED_RATE_PART * moveBytesPerSecond);
    await sleep(clock, Math.min(pauseMs, THROTTLED_PAUSE_MS_MAX));
    this.#moveRate.excludePause();
  }

  #areClientsWriting(nowMs: number): boolean {
    const { commitCount: count } = this.#options.host;
    const last = this.#lastCommit;
    if (count !== last?.count) {
      this.#lastCommit = { count, atMs: last === null ? Number.NEGATIVE_INFINITY : nowMs };
    }
    return nowMs - (this.#lastCommit?.atMs ?? 0) < CLIENTS_MS;
  }

  /** Nodes that are down come last, because each costs a timeout. Other zones cost money. */
  #sourcesOf(segment: SegmentRecord): CopySources {
    const { metadata, self } = this.#options;
    const { nodes } = metadata.state;
    const isNear = ({ nodeId }: ReplicaPlace): boolean =>
      nodes.get(nodeId)?.zone === nodes.get(self.nodeId)?.zone;
    const places = remainingMembers(metadata.state, segment)
      .filter(({ diskId }) => diskId !== self.diskId)
      .sort(
        (a, b) =>
          Number(this.#mayBeUp(b)) - Number(this.#mayBeUp(a)) ||
          Number(isNear(b)) - Number(isNear(a)),
      );
    return { places, end: sealedTail(segment).tail, nextPiece: () => this.#nextPiece(segment) };
  }

  #nextPiece({ segmentId }: SegmentRecord): PieceRequest {
    const isQuiet =
      this.#isMove(segmentId) && this.#areClientsWriting(this.#options.clock.monotonicMs());
    return isQuiet ? { maxBytes: this.#moveRate.quietPieceBytes } : this.#pieceSize.next();
  }
}
