/**
 * The segments that this node leads. Opens them when the metadata names this node, accepts appends
 * for them, and ends them when they are sealed. segmentCloser.ts closes them.
 *
 * Invariant: a SegmentLeader exists only for a segment whose record names this disk and this boot
 * (W1), and at most one per partition accepts appends.
 */
import { LogThrottle } from '../../../base/scheduling/logThrottle.ts';
import type { LogFields } from '../../../base/system/log.ts';
import { BatchingClock } from '../../../base/scheduling/batchingClock.ts';
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { lastingFailure } from '../../../base/scheduling/lastingFailure.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { NodeId, SegmentId } from '../../../base/units.ts';
import type { AppendAck } from '../../../protocol/peer/append.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import { CatchUpWindows } from '../../replication/catchUpWindow.ts';
import type { AckLevel, AppendCallback } from '../../replication/pendingAppends.ts';
import type { ReplicaHost } from '../../replication/replicaHost.ts';
import type { ProducerStates } from '../../replication/producerStates.ts';
import { SegmentLeader } from '../../replication/segmentLeader.ts';
import type { BackgroundBudget } from '../../replication/budget/backgroundBudget.ts';
import type { SegmentLeaderOptions } from '../../replication/segmentLeader.ts';
import type { MetadataChange } from '../../state/change.ts';
import { isLeader, isUnsealed, segmentsLedBy, unsealedSegment } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { LeaderReport } from './leaderReport.ts';
import { SpareBatches } from '../../replication/spareBatches.ts';
import { cleanUpProducers } from './producerCleanup.ts';
import { ProducerLoader } from './producerLoader.ts';
import type { DiskSpace } from '../diskSpace.ts';
import { MemberDisks } from './memberDisks.ts';
import type {
  AppendTarget,
  BeforeClose,
  LeaderStage,
  SegmentAppender,
  NodeSession,
} from '../types.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { PeerRpc } from '../../peers/types.ts';
import { SegmentCloser } from './segmentCloser.ts';
import { whyNotNext, whyNotWritable } from './mirrorGate.ts';

const OPEN_RETRY_MS = 100;
const FAILURE_LOG_MS = 10_000;

export interface SegmentManagerOptions extends Pick<
  SegmentLeaderOptions,
  'self' | 'clock' | 'buffers' | 'sendAppend' | 'sendNotice' | 'sendOpen'
> {
  readonly bootEpoch: number;
  readonly logger: Logger;
  readonly metadata: MetadataService;
  readonly session: NodeSession;
  readonly host: ReplicaHost;
  readonly rpc: PeerRpc;
  readonly metrics: Metrics;
  readonly space: DiskSpace;
  readonly background: BackgroundBudget;
  readonly starvation: { readonly graceMs: number };
}

export class SegmentManager implements SegmentAppender {
  readonly #options: SegmentManagerOptions;
  readonly producers: ProducerLoader;
  readonly #leaders = new Map<SegmentId, SegmentLeader>();
  readonly #unsettled = new Set<SegmentLeader>();
  readonly #opening = new Set<SegmentId>();
  /** Why the leader of a segment could not begin, or cannot continue. */
  readonly #failures = new Map<SegmentId, WalrusError>();
  /** Of those that could not begin, the ones whose partition has no open transaction. */
  readonly #stable = new Set<SegmentId>();
  readonly #report: LeaderReport;
  readonly #onLeading: ((leader: SegmentLeader) => void)[] = [];
  readonly #closer: SegmentCloser;
  readonly #disks: MemberDisks;
  readonly #leaderClock: BatchingClock;
  readonly #spares: SpareBatches;
  readonly #windows = new CatchUpWindows();
  #isStopped = false;
  readonly #logThrottles = {
    warn: new LogThrottle(FAILURE_LOG_MS),
    error: new LogThrottle(FAILURE_LOG_MS),
  };

  constructor(options: SegmentManagerOptions) {
    this.#options = options;
    this.#leaderClock = new BatchingClock(options.clock);
    this.#spares = new SpareBatches(this.#leaderClock);
    this.#report = new LeaderReport(options.clock, options.starvation);
    this.#disks = new MemberDisks({ ...options, leaders: () => this.leaders() });
    this.producers = new ProducerLoader(options);
    const { metadata } = options;
    metadata.onApplied((change) => this.#onApplied(change));
    options.session.onLiveness(() => this.#leaders.forEach((leader) => leader.wake()));
    cleanUpProducers(metadata, options.host, options.clock);
    this.#closer = new SegmentCloser(options, this.#leaders);
  }

  get ledSegmentIds(): readonly SegmentId[] {
    return [...this.#leaders.keys()];
  }

  /** The leaders themselves, for status and metrics. */
  leaders(): readonly SegmentLeader[] {
    return [...this.#leaders.values()];
  }

  /** The leader of a segment in any state, from when it has begun until the seal. */
  leaderOf(segmentId: SegmentId): SegmentLeader | undefined {
    return this.#leaders.get(segmentId);
  }

  /** Whether a segment whose leader has not begun is known to follow no open transaction. */
  beginsStable(segmentId: SegmentId): boolean {
    return this.#stable.has(segmentId);
  }

  /** The segments whose leader is about to begin, and so has assigned no offset. */
  get openingSegmentIds(): readonly SegmentId[] {
    return [...this.#opening];
  }

  /** As LeaderReport. */
  takeBehindNodeIds(): NodeId[] {
    return this.#report.takeBehindNodeIds(this.#leaders);
  }

  /** As LeaderReport. */
  takeUnledSegmentIds(): SegmentId[] {
    const metadata = this.#options.metadata.state;
    const led = metadata.unsealedByLeader.get(this.#options.self.nodeId) ?? [];
    const isMine = (id: SegmentId): boolean => {
      const segment = metadata.segments.get(id);
      return segment !== undefined && this.#isMine(segment);
    };
    return this.#report.takeUnledSegmentIds(led, isMine, this.#leaders, this.#closer.sealing);
  }

  /**
   * Whether this node may say where an open segment that it should lead ends: as far as clocks can
   * tell, no other node has taken its place. A frozen leader may already have a successor.
   */
  namesEnd({ segmentId }: SegmentRecord): boolean {
    return this.#options.session.isFresh && this.#leaders.get(segmentId)?.state !== 'Frozen';
  }

  /** Adds something that must happen before a segment's end is proposed. */
  beforeClose(hook: BeforeClose): void {
    this.#closer.beforeClose(hook);
  }

  /** Handles a follower's acknowledgement. */
  onAck(ack: AppendAck): void {
    this.#leaders.get(ack.segmentId)?.onAck(ack);
  }

  /** Ends all leaders without sending responses: the process is stopping. */
  stop(): void {
    this.#isStopped = true;
    this.#closer.stop();
    this.#disks.stop();
    for (const leader of this.#leaders.values()) leader.stop();
  }

  /** Closes every segment that this node leads, so that others take over (drain). */
  closeAll(): void {
    this.#closer.closeAll();
  }

  onLeading(listener: (leader: SegmentLeader) => void): void {
    this.#onLeading.push(listener);
  }

  stageOf(segmentId: SegmentId): LeaderStage {
    const leader = this.#leaders.get(segmentId);
    if (leader !== undefined) return leader.state === 'Open' ? 'Open' : 'Closed';
    const { segments, nextSegmentId } = this.#options.metadata.state;
    const segment = segments.get(segmentId);
    const isMine = segment?.state === 'OPEN' && this.#isMine(segment);
    return isMine || segmentId >= nextSegmentId ? 'Opening' : 'Closed';
  }

  append(partition: AppendTarget, batch: Uint8Array, acks: AckLevel, done: AppendCallback): void {
    const segment = unsealedSegment(
      this.#options.metadata.state,
      partition.topic,
      partition.partition,
    );
    if (segment === undefined) {
      done(
        new WalrusError('TOPIC_NOT_FOUND', `There is no topic partition ${keyOf(partition)}`),
        null,
      );
      return;
    }
    const leader = this.#leaders.get(segment.segmentId);
    if (leader?.state === 'Open') {
      const gate = partition.isMirrored === true ? whyNotNext : whyNotWritable;
      const rejection = gate(this.#options.metadata.state, leader, batch);
      if (rejection === null) leader.append(batch, acks, done, partition.shared);
      else done(rejection, null);
      this.#options.host.noteAppended(segment.segmentId);
      this.#closer.closeIfFull(leader);
      return;
    }
    done(this.obstacleOf(partition) ?? notLeader(segment), null);
  }

  obstacleOf(partition: {
    readonly topic: string;
    readonly partition: number;
  }): WalrusError | null {
    const { metadata, host } = this.#options;
    const segment = unsealedSegment(metadata.state, partition.topic, partition.partition);
    if (segment === undefined) return null;
    const leader = this.#leaders.get(segment.segmentId);
    return [
      this.#disks.obstacle(segment, leader),
      this.#failures.get(segment.segmentId) ?? null,
      this.#isMine(segment) ? host.diskProblem : null,
    ].reduce<WalrusError | null>(
      (soFar, next) => (next === null ? soFar : lastingFailure(soFar, next)),
      null,
    );
  }

  #isMine(segment: SegmentRecord): boolean {
    const { self, bootEpoch } = this.#options;
    return isLeader(segment, { diskId: self.diskId, bootEpoch });
  }

  #onApplied(change: MetadataChange): void {
    if (this.#isStopped) return;
    const metadata = this.#options.metadata.state;
    const touched = change.isRestored
      ? [
          ...this.#leaders.keys(),
          ...segmentsLedBy(metadata, this.#options.self.nodeId).map((segment) => segment.segmentId),
        ]
      : change.segments;
    for (const segmentId of touched) {
      const segment = metadata.segments.get(segmentId);
      if (segment === undefined || !isUnsealed(segment)) this.#forgetFailure(segmentId);
      this.#follow(segmentId, segment);
    }
  }

  #forgetFailure(segmentId: SegmentId): void {
    this.#failures.delete(segmentId);
    this.#stable.delete(segmentId);
  }

  /** Brings a segment's leader in line with its metadata record. */
  #follow(segmentId: SegmentId, segment: SegmentRecord | undefined): void {
    const leader = this.#leaders.get(segmentId);
    switch (segment?.state) {
      case undefined:
      case 'STAGED':
      case 'DELETED':
        if (leader !== undefined) this.#end(leader, null, false);
        break;
      case 'RECOVERING':
        leader?.suspend();
        break;
      case 'SEALED':
        this.#followSealed(segment, leader);
        break;
      case 'OPEN':
        if (leader !== undefined) this.#closer.closeIfAwaited(leader);
        else if (this.#isMine(segment)) void this.#open(segment);
        break;
    }
  }

  #followSealed(segment: SegmentRecord, leader: SegmentLeader | undefined): void {
    const { segmentId, endOffset, lossy } = segment;
    if (leader !== undefined) this.#end(leader, endOffset, lossy !== null);
    if (endOffset !== null) this.#options.host.setEnd(segmentId, endOffset);
  }

  #end(leader: SegmentLeader, endOffset: SegmentRecord['endOffset'], isLossy: boolean): void {
    this.#leaders.delete(leader.segment.segmentId);
    this.#closer.forget(leader.segment.segmentId);
    leader.end(endOffset, isLossy);
    this.#unsettled.delete(leader);
  }

  async #open(segment: SegmentRecord): Promise<void> {
    const { segmentId } = segment;
    if (this.#opening.has(segmentId)) return;
    this.#opening.add(segmentId);
    try {
      const producers = await this.#loadProducers(segment);
      const current = this.#options.metadata.state.segments.get(segmentId);
      if (producers === null || current === undefined || !this.#isMine(current)) return;
      // If there already is a replica, a fence has created it, and a recovery is coming.
      if (this.#isStopped || this.#options.host.replica(segmentId) !== undefined) return;
      if (producers.transactions.openProducerIds().length === 0) this.#stable.add(segmentId);
      this.#lead(current, this.#options.host.createForLeader(current, producers), producers);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#failures.set(segmentId, this.#options.space.explain(error));
      this.#logFailure('error', 'cannot open a segment', { segmentId, error: error.message });
      // A full disk may get space again before another node takes over.
      this.#options.clock.setTimer(OPEN_RETRY_MS, () => {
        const current = this.#options.metadata.state.segments.get(segmentId);
        if (!this.#isStopped) this.#follow(segmentId, current);
      });
    } finally {
      this.#opening.delete(segmentId);
    }
  }

  /** One cause, such as a full disk, fails every segment at each retry. */
  #logFailure(level: 'warn' | 'error', message: string, fields: LogFields): void {
    const { clock, logger } = this.#options;
    if (!this.#logThrottles[level].allows(clock.monotonicMs())) return;
    logger.log(level, message, { ...fields, failingSegments: this.#failures.size });
  }

  /**
   * Loads the producers' state. Retries until it is known, or the segment no longer belongs to this
   * node: without the state, retries would be stored twice.
   */
  async #loadProducers(segment: SegmentRecord): Promise<ProducerStates | null> {
    for (;;) {
      try {
        return await this.producers.load(segment);
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        const { segmentId } = segment;
        this.#failures.set(segmentId, error);
        this.#logFailure('warn', 'cannot begin to lead a segment yet', {
          segmentId,
          why: error.message,
        });
      }
      await sleep(this.#options.clock, OPEN_RETRY_MS);
      const current = this.#options.metadata.state.segments.get(segment.segmentId);
      if (this.#isStopped || current === undefined || !this.#isMine(current)) return null;
    }
  }

  #lead(
    segment: SegmentRecord,
    replica: ReturnType<ReplicaHost['createForLeader']>,
    producers: ProducerStates,
  ): void {
    const { host, session, metadata, logger } = this.#options;
    const { segmentId } = segment;
    const leader: SegmentLeader = new SegmentLeader({
      segment,
      self: this.#options.self,
      replica,
      producers,
      clock: this.#leaderClock,
      buffers: this.#options.buffers,
      sendAppend: (to, header, batches, onReleased) =>
        this.#options.sendAppend(to, header, batches, onReleased),
      sendOpen: (to, open) => this.#options.sendOpen(to, open),
      sendNotice: (to, notice) => this.#options.sendNotice(to, notice),
      spares: this.#spares,
      windows: this.#windows,
      isAboutToClose: () => this.#closer.isQueuedForLag(leader),
      unsettled: this.#unsettled,
      isDown: ({ nodeId }) => !session.aliveNodeIds.has(nodeId),
      space: this.#disks.spaceCheckFor(segment),
      isLeaseHeld: () => {
        const current = metadata.state.segments.get(segmentId);
        return session.isFresh && current !== undefined && this.#isMine(current);
      },
      onCommitted: (highWatermark) => host.setCommitted(segmentId, highWatermark),
      onDeposed: (reason) => {
        this.#failures.set(segmentId, reason);
        logger.log('warn', 'this node no longer leads a segment', {
          segmentId,
          reason: reason.message,
        });
      },
    });
    this.#leaders.set(segmentId, leader);
    this.#forgetFailure(segmentId);
    for (const listener of this.#onLeading) listener(leader);
    this.#closer.closeIfAwaited(leader);
  }
}

function keyOf({ topic, partition }: Pick<SegmentRecord, 'topic' | 'partition'>): string {
  return `${topic}/${partition}`;
}

function notLeader(segment: SegmentRecord): WalrusError {
  const { nodeId } = segment.leader;
  const message = `This node has no open segment of ${keyOf(segment)}`;
  return new WalrusError('NOT_LEADER', message, { details: { leader: nodeId } });
}
