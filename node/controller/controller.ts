/**
 * The metadata leader's work: registers nodes, keeps their sessions, seals and opens segments,
 * recovers segments whose leader is gone, keeps the wanted number of voters, and re-replicates
 * sealed segments. It acts only while this node leads Raft. Every decision is a compare-and-set in
 * the metadata, so two nodes that both believe that they lead do no harm.
 */
import type { BufferPool } from '../../base/bufferPool.ts';
import type { Clock } from '../../base/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/log.ts';
import type { Random } from '../../base/random.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import { CLOSE_SEGMENT, HEARTBEAT, REGISTER_NODE } from '../../protocol/peer/requests.ts';
import type {
  CloseSegmentRequest,
  HeartbeatRequest,
  HeartbeatResponse,
  RegisterNodeRequest,
} from '../../protocol/peer/requests.ts';
import type { NodeTiming } from '../config/timing.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { RaftNode } from '../raft/types.ts';
import type { Command } from '../state/commands.ts';
import { successorOf } from '../state/queries.ts';
import type { NodeRecord, SegmentRecord } from '../state/types.ts';
import { DiskRanks } from './liveness/diskRanks.ts';
import { FactsPoll } from './liveness/factsPoll.ts';
import { isOfEarlierBoot, isToBeRecovered, segmentsToRecover } from './liveness/failureDetector.ts';
import { FeatureLevels } from './featureLevels.ts';
import { Mover } from './placement/mover.ts';
import type { MoveSettings } from './placement/mover.ts';
import { nextMembershipChange } from './membership.ts';
import { Recovery } from './recovery/recovery.ts';
import type { UncleanEnd } from './recovery/recovery.ts';
import { PacedBarrier } from '../metadata/pacedBarrier.ts';
import { PASS_INTERVAL_MS, PassTimer } from './passTimer.ts';
import { Planner } from './placement/planner.ts';
import { RetentionRounds } from './retention/retentionRounds.ts';
import { Roller } from './placement/roller.ts';
import { SegmentSizes } from './retention/segmentSizes.ts';
import { Sessions } from './liveness/sessions.ts';
import { StuckLeader } from './liveness/stuckLeader.ts';
import { TopicPlacement } from './placement/topicPlacement.ts';
import type { MetadataService, Propose } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';

/** Recoveries under way at once. */
export const RECOVERY_COUNT_MAX = 64;
/**
 * Heartbeats that arrive closer together than this share one round of messages to the voters. Those
 * that arrive this shortly before Raft's own heartbeat share that.
 */
export const HEARTBEAT_ROUND_MS = 20;
const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 2000;

export interface ControllerOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly metadata: MetadataService;
  readonly raft: RaftNode;
  readonly starvation: { readonly graceMs: number };
  readonly metrics: Metrics;
  readonly buffers: BufferPool;
  readonly timing: Pick<NodeTiming, 'sessionTimeoutMs' | 'upgradeHoldMs'>;
  readonly moves: MoveSettings;
}

interface Retry {
  readonly notBeforeMs: number;
  readonly delayMs: number;
}

export class Controller {
  readonly sessions: Sessions;
  readonly facts: FactsPoll;
  readonly disks: DiskRanks;
  readonly levels: FeatureLevels;
  readonly mover: Mover;
  readonly topics: TopicPlacement;
  readonly #options: ControllerOptions;
  readonly #planner: Planner;
  readonly #roller: Roller;
  readonly #stuckLeader: StuckLeader;
  readonly #sizes: SegmentSizes;
  readonly #retention: RetentionRounds;
  readonly #recovery: Recovery;
  readonly #passes: PassTimer;
  /** For heartbeats. */
  readonly #barrier: PacedBarrier;
  readonly #recovering = new Set<SegmentId>();
  /** Segments of earlier boots. Their recovery begins when another one ends. */
  readonly #waiting = new Set<SegmentId>();
  readonly #retries = new Map<SegmentId, Retry>();
  readonly #closing = new Map<SegmentId, Promise<SegmentId>>();
  /** The disk and boot of each node whose segments have been checked. */
  readonly #checkedBoots = new Map<number, string>();
  #isChangingMembership = false;
  #isLeader = false;

  constructor(options: ControllerOptions) {
    this.#options = options;
    const { clock, rpc, metadata } = options;
    this.sessions = new Sessions(clock, options.starvation);
    this.facts = new FactsPoll(clock, rpc);
    this.disks = new DiskRanks(options, this.facts);
    this.levels = new FeatureLevels({
      clock,
      metadata,
      factsOf: (id) => this.facts.of(id),
      holdMs: options.timing.upgradeHoldMs,
    });
    this.#planner = new Planner(metadata, this, options.random);
    this.#roller = new Roller(options);
    this.#stuckLeader = new StuckLeader({ ...options, disks: this.disks }, PASS_INTERVAL_MS);
    this.topics = new TopicPlacement({
      wallMs: () => this.#wallMs(),
      metadata,
      planner: this.#planner,
      knowAll: () => this.#knowAll(),
    });
    this.#sizes = new SegmentSizes(options);
    this.#retention = new RetentionRounds({
      ...options,
      roller: this.#roller,
      wallMs: () => this.facts.wallMs(),
    });
    this.mover = new Mover({
      ...options,
      sessions: this.sessions,
      spaceOf: (id) => this.facts.of(id),
      roller: this.#roller,
      settings: options.moves,
      propose: (command) => this.#proposeQuietly(command),
    });
    this.#barrier = new PacedBarrier({
      clock,
      intervalMs: HEARTBEAT_ROUND_MS,
      barrier: () => metadata.barrier(),
    });
    this.#recovery = new Recovery({
      ...options,
      wallMs: () => this.#wallMs(),
      planNext: (segment) => this.#planner.successor(segment),
      freshPlaces: (segment, holders) => this.#planner.freshPlaces(segment, holders),
      mayStillLead: (segment, index) =>
        this.sessions.mayStillLead(segment, index, metadata.metadata),
      withhold: (segment, index) => this.sessions.withhold(segment, index),
    });
    this.#passes = new PassTimer({
      ...options,
      sessions: this.sessions,
      isBusy: () => this.#recovering.size + this.#retries.size > 0,
      pass: () => this.#pass(),
    });
    metadata.onLeadership((isLeader) => this.#onLeadership(isLeader));
    rpc.handle(REGISTER_NODE, async (request) => {
      await this.#register(request);
      return null;
    });
    rpc.handle(HEARTBEAT, (beat) => this.#heartbeat(beat));
    rpc.handle(CLOSE_SEGMENT, async (request) => ({ nextSegmentId: await this.#close(request) }));
  }

  /** What the metadata note of times: the time by most nodes' clocks, as far as it is known. */
  #wallMs(): number {
    return this.facts.wallMs() ?? this.#options.clock.wallMs();
  }

  /** Stops acting. Nothing is handed over. */
  stop(): void {
    this.#isLeader = false;
    this.#passes.stop();
  }

  /** @throws {WalrusError} NOT_LEADER, so that the caller finds the leader. */
  #checkLeads(): void {
    if (this.#options.metadata.isLeader) return;
    throw new WalrusError('NOT_LEADER', 'This node is not the metadata leader');
  }

  /**
   * The answer is a lease. Until it ends, counted from when the heartbeat was sent, nobody treats
   * the node as dead (config/timing.ts) or takes its place in a segment before it knows
   * (recovery.ts).
   * @throws {WalrusError} NOT_LEADER, METADATA_UNAVAILABLE: no lease this time.
   */
  async #heartbeat(beat: HeartbeatRequest): Promise<HeartbeatResponse> {
    const { metadata, raft } = this.#options;
    this.#checkLeads();
    const { currentTerm } = raft.standing;
    const isRegistered = this.sessions.heard(beat, metadata.metadata);
    if (this.sessions.isWithheld(beat)) {
      throw new WalrusError(
        'METADATA_UNAVAILABLE',
        'This node has been replaced in a segment and has not applied that change yet: it gets no lease until then',
      );
    }
    const sharesHeartbeat = raft.untilHeartbeatMs <= HEARTBEAT_ROUND_MS;
    await (sharesHeartbeat ? metadata.barrier(HEARTBEAT_ROUND_MS) : this.#barrier.wait());
    // If this server has been deposed in the meantime, the next leader has answered the barrier.
    this.#checkLeads();
    if (raft.standing.currentTerm !== currentTerm) {
      throw new WalrusError(
        'NOT_LEADER',
        'This node lost and regained the metadata leadership during the request: retry it',
      );
    }
    return {
      isRegistered,
      aliveNodeIds: this.sessions.aliveNodeIds(),
      drainingNodeIds: this.sessions.drainingNodeIds(),
      damagedCopies: this.sessions.damagedCopiesTold(),
      appliedIndex: raft.standing.lastApplied,
    };
  }

  #onLeadership(isLeader: boolean): void {
    this.#isLeader = isLeader;
    this.#passes.stop();
    if (!isLeader) return;
    const { progress } = this.#options.raft.status();
    const raftPeers = new Set(progress.map(({ id }) => id));
    this.sessions.begin(this.#options.metadata.metadata, raftPeers);
    this.#checkedBoots.clear();
    this.#retries.clear();
    this.#waiting.clear();
    this.#planner.begin();
    this.#roller.begin();
    this.mover.begin();
    this.facts.begin();
    this.disks.begin();
    this.levels.begin();
    this.#passes.start();
  }

  /** Checks everything once. Starts what needs to be done, and waits for none of it. */
  #pass(): void {
    const { metadata } = this.#options.metadata;
    for (const node of metadata.nodes.values()) this.sessions.expect(node, metadata);
    const status = this.#options.raft.status();
    for (const { id, hasAnswered } of status.progress) if (hasAnswered) this.sessions.answered(id);
    this.sessions.committed(status.commitIndex);
    // A replaced disk begins with boot 1 again, so the boot number alone is not enough.
    const bootOf = (node: NodeRecord): string =>
      `${node.diskId}/${metadata.disks.get(node.diskId)?.bootEpoch ?? 0}`;
    const isBootChecked = (node: NodeRecord): boolean =>
      this.#checkedBoots.get(node.nodeId) === bootOf(node);
    const nowMs = this.#wallMs();
    for (const segment of segmentsToRecover(metadata, this.sessions, isBootChecked, nowMs)) {
      this.#startRecovery(segment);
    }
    for (const node of metadata.nodes.values()) {
      this.#checkedBoots.set(node.nodeId, bootOf(node));
    }
    for (const segmentId of this.#retries.keys()) this.#retryRecovery(segmentId);
    this.#roller.pass(this.#planner.candidates(), this.sessions.damagedCopies());
    void this.#changeMembership();
    this.#planCopies();
    this.mover.pass(this.#planner.candidates());
    this.facts.pass(metadata);
    this.disks.pass(metadata);
    const raise = this.levels.next();
    if (raise !== null) this.#proposeQuietly(raise);
    this.#sizes.pass();
    this.#retention.pass();
    void this.#stuckLeader.pass(status);
  }

  #startRecovery(segment: SegmentRecord): void {
    const { segmentId } = segment;
    const retry = this.#retries.get(segmentId);
    if (retry !== undefined && this.#options.clock.monotonicMs() < retry.notBeforeMs) return;
    if (this.#recovering.has(segmentId)) return;
    if (this.#recovering.size >= RECOVERY_COUNT_MAX) {
      // Remembered, because segments of an earlier boot are looked for only once.
      if (isOfEarlierBoot(this.#options.metadata.metadata, segment)) this.#waiting.add(segmentId);
      else this.#retries.set(segmentId, retry ?? { notBeforeMs: 0, delayMs: RETRY_MS_MIN });
      return;
    }
    this.#recovering.add(segmentId);
    void this.#recover(segment);
  }

  /**
   * After the start of a node with thousands of open segments, clients would wait for many passes.
   * A leader that only seems dead has until the next pass to come back.
   */
  #startWaiting(): void {
    for (const segmentId of this.#waiting) {
      if (!this.#isLeader || this.#recovering.size >= RECOVERY_COUNT_MAX) return;
      this.#waiting.delete(segmentId);
      this.#retryRecovery(segmentId);
    }
  }

  #retryRecovery(segmentId: SegmentId): void {
    const { metadata } = this.#options.metadata;
    const segment = metadata.segments.get(segmentId);
    // If its leader has been heard from again in the meantime, it continues.
    if (segment !== undefined && isToBeRecovered(metadata, this.sessions, segment)) {
      this.#startRecovery(segment);
    } else this.#retries.delete(segmentId);
  }

  async #recover(segment: SegmentRecord): Promise<void> {
    const { segmentId } = segment;
    const startMs = this.#options.clock.monotonicMs();
    try {
      await this.#recovery.run(segment);
      this.#retries.delete(segmentId);
      this.#options.metrics.recovered(this.#options.clock.monotonicMs() - startMs);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      const delayMs = Math.min(
        2 * (this.#retries.get(segmentId)?.delayMs ?? RETRY_MS_MIN / 2),
        RETRY_MS_MAX,
      );
      const notBeforeMs = this.#options.clock.monotonicMs() + delayMs;
      this.#retries.set(segmentId, { notBeforeMs, delayMs });
      this.#options.logger.log('warn', 'a recovery has to wait', {
        segmentId,
        code: error.code,
        why: error.message,
      });
    } finally {
      this.#recovering.delete(segmentId);
      this.#startWaiting();
    }
  }

  async #changeMembership(): Promise<void> {
    if (this.#isChangingMembership) return;
    const { raft, metadata, logger } = this.#options;
    const change = nextMembershipChange(raft.status(), metadata.metadata, this.sessions);
    if (change === null) return;
    this.#isChangingMembership = true;
    try {
      await raft.changeMembership(change);
      logger.log('info', 'changed the metadata membership', { change: change.type });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      logger.log('info', 'cannot change the membership yet', {
        change: change.type,
        code: error.code,
      });
    } finally {
      this.#isChangingMembership = false;
    }
  }

  /**
   * S2: finds new homes for sealed segments with too few replicas. The nodes copy by themselves.
   */
  #planCopies(): void {
    for (const command of this.#planner.repairs()) this.#proposeQuietly(command);
  }

  #proposeQuietly(command: Command): void {
    // Also wait when this node no longer leads.
    const proposed = async (): Promise<unknown> => this.#options.metadata.asLeader()(command);
    proposed().catch((error: unknown) => {
      this.#options.logger.log('info', 'a metadata change has to wait', {
        command: command.type,
        error: String(error),
      });
    });
  }

  /**
   * A leader closes its segment: one command seals it and opens the next one. Repeats get the same
   * answer.
   */
  #close(request: CloseSegmentRequest): Promise<SegmentId> {
    const propose = this.#options.metadata.asLeader();
    const underWay = this.#closing.get(request.segmentId);
    if (underWay !== undefined) return underWay;
    const closing = this.#sealAndOpen(request, propose).finally(() => {
      this.#closing.delete(request.segmentId);
    });
    this.#closing.set(request.segmentId, closing);
    return closing;
  }

  async #sealAndOpen(request: CloseSegmentRequest, propose: Propose): Promise<SegmentId> {
    const { segmentId, token, endOffset, digest } = request;
    const { metadata } = this.#options.metadata;
    const segment = metadata.segments.get(segmentId);
    if (segment === undefined) {
      throw new WalrusError('SEGMENT_NOT_FOUND', `There is no segment ${segmentId} to close`);
    }
    if (
      segment.state === 'SEALED' &&
      segment.endOffset === endOffset &&
      segment.digest === digest
    ) {
      return successorOf(metadata, segment)?.segmentId ?? segmentId;
    }
    try {
      const value = await propose({
        type: 'SealAndOpen',
        segmentId,
        expected: { state: 'OPEN', token },
        endOffset,
        digest,
        replicas: segment.ensemble,
        lossy: null,
        next: this.#planner.successor(segment),
        nowMs: this.#wallMs(),
      });
      return value.type === 'Segment' ? value.nextSegmentId : segmentId;
    } catch (error) {
      // Leaders do not close a segment without room for the next one. One that had already begun to
      // close never continues (ADR 0112), so a recovery has to end it.
      if (isWalrusError(error, 'LIMIT_REACHED')) this.#startRecovery(segment);
      throw error;
    }
  }

  /**
   * A leader that was elected right after its start may not know any node yet. That says nothing
   * about the cluster.
   */
  async #knowAll(): Promise<void> {
    const { raft, metadata } = this.#options;
    const { lastApplied, lastIndex } = raft.status();
    if (lastApplied < lastIndex) await metadata.barrier();
  }

  async #register(request: RegisterNodeRequest): Promise<void> {
    const propose = this.#options.metadata.asLeader();
    const { replacesLostDisk, bootEpoch, bootNonce, sessionTimeoutMs, ...node } = request;
    await this.#knowAll();
    const earlier = this.#options.metadata.metadata.nodes.get(node.nodeId)?.diskId;
    if (replacesLostDisk && earlier !== undefined && earlier !== node.diskId) {
      await propose({ type: 'MarkDiskLost', diskId: earlier });
    }
    await propose({ type: 'RegisterNode', node, bootEpoch, bootNonce, sessionTimeoutMs });
    this.sessions.expect(node, this.#options.metadata.metadata);
    void this.#changeMembership();
  }

  /**
   * S4: gives up the records that none of the answering members holds, as confirmed by the
   * operator. Only on the metadata leader.
   * @throws {WalrusError} NOT_LEADER, SEGMENT_NOT_FOUND, and those of Recovery.runUnclean.
   */
  async sealUnclean(segmentId: SegmentId, confirmedEnd: Offset | null): Promise<UncleanEnd> {
    this.#checkLeads();
    const segment = this.#options.metadata.metadata.segments.get(segmentId);
    if (segment === undefined) {
      throw new WalrusError('SEGMENT_NOT_FOUND', `There is no segment ${segmentId}`);
    }
    if (this.#recovering.has(segmentId)) {
      const why = 'its recovery is being retried at this moment';
      throw new WalrusError(
        'CONFLICT',
        `Cannot seal segment ${segmentId} unclean: ${why}; try again`,
      );
    }
    this.#recovering.add(segmentId);
    try {
      return await this.#recovery.runUnclean(segment, confirmedEnd);
    } finally {
      this.#recovering.delete(segmentId);
    }
  }
}
