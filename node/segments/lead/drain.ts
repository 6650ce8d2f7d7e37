/**
 * Moves what this node leads to other nodes while it keeps running, so that a restart keeps nobody
 * waiting. The segments go first: as long as this node leads the metadata, closing them is quick.
 * If segments come back later, the metadata leader closes them, because it knows whether another
 * node could lead them. A drain ends with the process.
 *
 * Before all that, it waits for the jobs of Kafka workers, whose outcomes only this node gets (Q5).
 */
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { DrainStatus } from '../../../protocol/admin/types.ts';
import type { RaftNode } from '../../raft/types.ts';
import type { DiskIdentity } from '../../storage/types.ts';
import { RUNNING_JOBS_MS_MAX } from '../../state/lockHosts.ts';
import { isLeader, segmentsLedBy } from '../../state/queries.ts';
import { transferLeadership } from '../../controller/leadershipTransfer.ts';
import type { SegmentManager } from './segmentManager.ts';
import type { Sessions } from '../../controller/liveness/sessions.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { NodeSession } from '../types.ts';

/** How often a draining node checks whether it can hand over the metadata leadership. */
const PASS_INTERVAL_MS = 50;
/** How long segments that no other node can lead delay handing over the metadata leadership. */
const SEGMENTS_MS_MAX = 5000;
/** Within so many heartbeats, every node has heard that this one is available again. */
const RETURN_HEARTBEAT_COUNT = 3;
/**
 * How long a node that is about to go still serves Kafka clients. By default, members send a
 * heartbeat within 5 s, and the clients that poll Metadata do so within 6 s. They then leave
 * without an error, whereas a refused connection ends the loops of several (ADR 0481).
 */
export const NOTICE_MS = 6500;

export interface DrainOptions {
  readonly identity: DiskIdentity;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly bounds: { note(name: 'RunningJobs'): void };
  readonly metadata: MetadataService;
  readonly raft: RaftNode;
  readonly session: NodeSession;
  readonly segments: SegmentManager;
  /** Knows which nodes are alive while this node leads the metadata. */
  readonly controller: { readonly sessions: Sessions };
  /** As NodeTiming. */
  readonly leaderlessMs: number;
  readonly heartbeatIntervalMs: number;
}

export class Drain {
  readonly #options: DrainOptions;
  #isDraining = false;
  #sinceMs = 0;
  /** The deadline while the drain waits for jobs. No other node knows of the drain yet. */
  #jobsUntilMs: number | null = null;
  #hasRunningJobs = (): boolean => false;
  /** When this node last had a valid response from the metadata leader, or when the drain began. */
  #heardMs = 0;
  /** What the process led when it was told to end. */
  #ledAtStop: ReadonlySet<SegmentId> = new Set();
  /** Since when the metadata leader counts this node as available; null while it does not. */
  #availableMs: number | null = null;
  #timer: Timer | null = null;
  #handingOver: Promise<void> | null = null;

  constructor(options: DrainOptions) {
    this.#options = options;
    const { session, identity, clock } = options;
    session.onLiveness(() => {
      if (session.stayingNodeIds.has(identity.nodeId)) this.#availableMs ??= clock.monotonicMs();
      else this.#availableMs = null;
    });
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** For how long this node has been draining; 0 while it is not. */
  get durationMs(): number {
    return this.#isDraining ? this.#options.clock.monotonicMs() - this.#sinceMs : 0;
  }

  /** Sets how a drain learns whether Kafka workers run jobs from this node. */
  waitForJobs(hasRunningJobs: () => boolean): void {
    this.#hasRunningJobs = hasRunningJobs;
  }

  get isAwaitingJobs(): boolean {
    return this.#jobsUntilMs !== null;
  }

  /** Whether Kafka workers get no new jobs. A partition that cannot move soon continues. */
  get holdsJobsBack(): boolean {
    if (!this.#isDraining) return this.isAwaitingJobs || this.#isReturning;
    return this.#options.clock.monotonicMs() - this.#sinceMs < SEGMENTS_MS_MAX;
  }

  /**
   * A node that has not heard of this one's return would take its partitions, and repeat their
   * jobs.
   */
  get #isReturning(): boolean {
    const { session, clock, heartbeatIntervalMs } = this.#options;
    if (this.#availableMs === null) return session.aliveNodeIds.size === 0;
    const knownMs = this.#availableMs + RETURN_HEARTBEAT_COUNT * heartbeatIntervalMs;
    return session.aliveNodeIds.size > 1 && clock.monotonicMs() < knownMs;
  }

  /** Begins the drain. Idempotent. */
  begin(): void {
    if (this.#isDraining || this.isAwaitingJobs) return;
    this.#jobsUntilMs = this.#options.clock.monotonicMs() + RUNNING_JOBS_MS_MAX;
    this.#awaitJobs();
  }

  #awaitJobs(): void {
    const { clock } = this.#options;
    if (this.#hasRunningJobs() && clock.monotonicMs() < (this.#jobsUntilMs ?? 0))
      this.#timer = clock.setTimer(PASS_INTERVAL_MS, () => this.#awaitJobs());
    else this.#beginMoves();
  }

  #beginMoves(): void {
    if (this.#isDraining) return;
    if (this.#hasRunningJobs()) {
      this.#options.bounds.note('RunningJobs');
      this.#options.logger.log('warn', 'the node drains before its jobs have finished', {});
    }
    this.#timer?.cancel();
    this.#jobsUntilMs = null;
    this.#isDraining = true;
    this.#sinceMs = this.#options.clock.monotonicMs();
    this.#heardMs = this.#sinceMs;
    if (this.hasSuccessor) this.#options.segments.closeAll();
    this.#pass();
  }

  /**
   * The process is about to end. Closes every segment, even if no other node takes over: that also
   * commits which records clients have received.
   */
  beginStop(): void {
    const { segments } = this.#options;
    this.#beginMoves();
    this.#ledAtStop = new Set(segments.ledSegmentIds);
    segments.closeAll();
  }

  /** Ends the drain: this node can become a leader again. */
  end(): void {
    this.#isDraining = false;
    this.#jobsUntilMs = null;
    this.#timer?.cancel();
  }

  /**
   * Whether this node has not heard of a metadata leader for longer than an election takes, or was
   * rejected by it. Then no node can confirm what is pending, or take over.
   */
  get isLeaderless(): boolean {
    const { session, clock, leaderlessMs } = this.#options;
    if (session.isFresh) return false;
    if (session.refusal !== null) return true;
    return !this.#isDraining || clock.monotonicMs() - this.#heardMs >= leaderlessMs;
  }

  /**
   * Whether a process that is about to end has to wait. It waits until other nodes lead what it
   * leads. If all of them are stopping too, it only waits until what it led at first is closed,
   * because they hand the successors from one to the next.
   */
  get isHandingOver(): boolean {
    if (this.isLeaderless || this.#options.session.aliveNodeIds.size <= 1) return false;
    const { hasSuccessor } = this;
    if (hasSuccessor && !this.#isAnnounced) return true;
    return [...this.#led()].some((id) => hasSuccessor || this.#ledAtStop.has(id));
  }

  /** Until the drain is known, this node stays a coordinator and a leader, and may get segments. */
  get #isAnnounced(): boolean {
    const { session, identity } = this.#options;
    const { nodeId } = identity;
    return !session.stayingNodeIds.has(nodeId) && session.statusOf(nodeId) !== 'Staying';
  }

  /**
   * Whether another node could take over, according to the last response of the metadata leader.
   * Draining nodes do not count: if all nodes of a cluster are told to stop, they would otherwise
   * hand their segments back and forth until the time is over.
   */
  get hasSuccessor(): boolean {
    const { session, identity } = this.#options;
    return !this.isLeaderless && [...session.stayingNodeIds].some((id) => id !== identity.nodeId);
  }

  #led(): ReadonlySet<SegmentId> {
    const { metadata, identity, segments } = this.#options;
    // A leader exists until this node knows of its seal.
    const led = new Set(segments.ledSegmentIds);
    for (const segment of segmentsLedBy(metadata.state, identity.nodeId)) {
      if (isLeader(segment, identity)) led.add(segment.segmentId);
    }
    return led;
  }

  status(): DrainStatus {
    const isDraining = this.#isDraining;
    const ledSegments = this.#led().size;
    const leadsMetadata = this.#options.metadata.isLeader;
    return {
      isDraining: isDraining || this.isAwaitingJobs,
      isDrained: isDraining && ledSegments === 0 && !leadsMetadata,
      ledSegments,
      leadsMetadata,
      hasHeir: this.hasSuccessor,
      soleCopies: this.#soleReplicas(),
    };
  }

  #soleReplicas(): number {
    const metadata = this.#options.metadata.state;
    const { diskId } = this.#options.identity;
    let count = 0;
    for (const id of metadata.segmentsByDisk.get(diskId) ?? []) {
      const segment = metadata.segments.get(id);
      if (segment?.state !== 'SEALED' || segment.ensemble.length !== 1) continue;
      const isEmpty = segment.endOffset === segment.baseOffset;
      if (!isEmpty && segment.ensemble[0]?.diskId === diskId) count += 1;
    }
    return count;
  }

  #pass(): void {
    if (!this.#isDraining) return;
    const { clock, metadata, session } = this.#options;
    if (session.isFresh) this.#heardMs = clock.monotonicMs();
    const hasWaited = clock.monotonicMs() - this.#sinceMs >= SEGMENTS_MS_MAX;
    if (metadata.isLeader && this.hasSuccessor && (hasWaited || this.#led().size === 0)) {
      void this.handOverMetadata();
    }
    this.#timer = clock.setTimer(PASS_INTERVAL_MS, () => this.#pass());
  }

  /** Hands the leadership of the metadata to another node, if this one has it and there is one. */
  handOverMetadata(): Promise<void> {
    if (!this.#options.metadata.isLeader) return Promise.resolve();
    this.#handingOver ??= this.#transfer().finally(() => {
      this.#handingOver = null;
    });
    return this.#handingOver;
  }

  async #transfer(): Promise<void> {
    const { raft, controller, logger, identity, metadata } = this.#options;
    if (this.isDraining && this.hasSuccessor) {
      await controller.sessions.toldOfDrain(identity.nodeId);
      if (!this.#isDraining || !metadata.isLeader) return;
    }
    try {
      await transferLeadership(raft, controller.sessions, null);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      logger.log('info', 'the metadata leadership has not been handed over', { code: error.code });
    }
  }
}
