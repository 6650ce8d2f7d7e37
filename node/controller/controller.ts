/**
 * The metadata leader's work: registers nodes, keeps their sessions, seals and opens segments,
 * recovers segments whose leader is gone, keeps the wanted number of voters, and re-replicates
 * sealed segments. It acts only while this node leads Raft. Every decision is a compare-and-set in
 * the metadata, so two nodes that both believe that they lead do no harm.
 */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { isBelowFloor } from '../../base/cluster/features.ts';
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { Random } from '../../base/system/random.ts';
import type { NodeId } from '../../base/units.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import { REPORT_PROTOCOLS } from '../../protocol/peer/forwarding.ts';
import { CLOSE_SEGMENT, HEARTBEAT, REGISTER_NODE } from '../../protocol/peer/requests.ts';
import type { RegisterNodeRequest } from '../../protocol/peer/requests.ts';
import type { NodeTiming } from '../config/timing.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { RaftNode } from '../raft/types.ts';
import type { Command } from '../state/commands.ts';
import { Balancer } from './balance/balancer.ts';
import type { BalancerOptions } from './balance/balancer.ts';
import { AvailabilityRecorder } from './liveness/availabilityRecorder.ts';
import { DiskRanks } from './liveness/diskRanks.ts';
import { FactsPoll } from './liveness/factsPoll.ts';
import { CapacityPoll } from './capacityPoll.ts';
import { Census } from './census/census.ts';
import { FeatureLevels } from './featureLevels.ts';
import { FloorRaiser } from './floorRaiser.ts';
import type { Evacuator } from './placement/evacuator.ts';
import { FactorChanges } from './placement/factorChanges.ts';
import { Mover } from './placement/mover.ts';
import type { BackgroundBudget } from '../replication/budget/backgroundBudget.ts';
import type { MoveSettings, MoverOptions } from './placement/mover.ts';
import { nextMembershipChange } from './membership.ts';
import { Recovery } from './recovery/recovery.ts';
import type { UncleanEnd } from './recovery/recovery.ts';
import { PASS_INTERVAL_MS, PassTimer } from './passTimer.ts';
import { Planner } from './placement/planner.ts';
import { RetentionRounds } from './retention/retentionRounds.ts';
import { Roller } from './placement/roller.ts';
import { SegmentSizes } from './retention/segmentSizes.ts';
import { Sessions } from './liveness/sessions.ts';
import { TransactionTimeouts } from './transactionTimeouts.ts';
import { StuckLeader } from './liveness/stuckLeader.ts';
import { TopicPlacement } from './placement/topicPlacement.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerTransport } from '../../base/system/network.ts';
import type { Health } from '../peers/health/health.ts';
import type { Starvation } from '../peers/starvation.ts';
import type { PeerRpc } from '../peers/types.ts';
import { checkLeads } from './checkLeads.ts';
import { Leases } from './liveness/leases.ts';
import { RecoveryScheduler } from './recovery/recoveryScheduler.ts';
import { serveRewrites } from './rewrites.ts';
import { Rollovers } from './rollovers.ts';
import { QuotaMonitor } from './quotas/quotaMonitor.ts';

export interface ControllerOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly metadata: MetadataService;
  readonly raft: RaftNode;
  /** What the last metadata leader has told this node. */
  readonly session: Readonly<Record<'aliveNodeIds' | 'stayingNodeIds', ReadonlySet<NodeId>>>;
  readonly starvation: Pick<Starvation, 'graceMs' | 'requestedMs'>;
  readonly transport: Pick<PeerTransport, 'isRefusing'>;
  readonly health: Health;
  readonly metrics: Metrics;
  readonly buffers: BufferPool;
  readonly background: BackgroundBudget;
  readonly timing: Pick<NodeTiming, 'sessionTimeoutMs' | 'upgradeHoldMs'>;
  readonly moves: MoveSettings;
  readonly bounds: BalancerOptions['bounds'] & MoverOptions['bounds'];
}

export class Controller {
  readonly sessions: Sessions;
  readonly facts: FactsPoll;
  readonly disks: DiskRanks;
  readonly levels: FeatureLevels;
  readonly mover: Mover;
  readonly topics: TopicPlacement;
  readonly quotas: QuotaMonitor;
  readonly #options: ControllerOptions;
  readonly #planner: Planner;
  readonly roller: Roller;
  readonly #availability = new AvailabilityRecorder();
  readonly #leases: Leases;
  readonly #floor: FloorRaiser;
  readonly #stuckLeader: StuckLeader;
  readonly #sizes: SegmentSizes;
  readonly #capacity: CapacityPoll;
  readonly #factors: FactorChanges;
  readonly #timeouts: TransactionTimeouts;
  readonly #retention: RetentionRounds;
  readonly #recoveries: RecoveryScheduler;
  readonly #passes: PassTimer;
  #census: Census;
  #balancer: Balancer;
  #isChangingMembership = false;
  #copyPlans: Promise<unknown> | null = null;

  constructor(options: ControllerOptions) {
    this.#options = options;
    const { clock, rpc, metadata } = options;
    this.sessions = new Sessions(clock, options.starvation, options.health);
    this.facts = new FactsPoll(clock, rpc);
    this.#census = this.#newCensus();
    this.disks = new DiskRanks(options, this.facts);
    this.levels = new FeatureLevels({
      clock,
      metadata,
      factsOf: (id) => this.facts.of(id),
      holdMs: options.timing.upgradeHoldMs,
    });
    this.#floor = new FloorRaiser(options);
    this.#planner = new Planner(metadata, this, options.random);
    this.roller = new Roller(options);
    this.#balancer = this.#newBalancer();
    this.#stuckLeader = new StuckLeader({ ...options, disks: this.disks }, PASS_INTERVAL_MS);
    this.topics = new TopicPlacement({
      wallMs: () => this.#wallMs(),
      metadata,
      planner: this.#planner,
      knowAll: () => this.#knowAll(),
    });
    this.#sizes = new SegmentSizes(options);
    this.#capacity = new CapacityPoll(options);
    this.quotas = new QuotaMonitor(options);
    this.#factors = new FactorChanges({
      ...options,
      ...options.moves,
      candidates: () => this.#planner.candidates(),
    });
    this.#timeouts = new TransactionTimeouts({ ...options, wallMs: () => this.facts.wallMs() });
    this.#retention = new RetentionRounds({
      ...options,
      roller: this.roller,
      wallMs: () => this.facts.wallMs(),
    });
    this.mover = this.#newMover();
    this.#leases = new Leases({ ...options, sessions: this.sessions });
    this.#recoveries = new RecoveryScheduler({
      ...options,
      sessions: this.sessions,
      recovery: this.#newRecovery(),
    });
    const rollovers = new Rollovers({
      metadata,
      planner: this.#planner,
      wallMs: () => this.#wallMs(),
      recover: (segment) => this.#recoveries.start(segment),
    });
    this.#passes = new PassTimer({
      ...options,
      sessions: this.sessions,
      isBusy: () => this.#recoveries.isBusy,
      pass: () => this.#pass(),
    });
    metadata.onLeadership((isLeader) => this.#onLeadership(isLeader));
    this.#serve(rollovers);
  }

  #serve(rollovers: Rollovers): void {
    const options = this.#options;
    const { rpc } = options;
    rpc.handle(REGISTER_NODE, async (request) => {
      await this.#register(request);
      return null;
    });
    serveRewrites({ ...options, planner: this.#planner, wallMs: () => this.facts.wallMs() });
    rpc.handle(HEARTBEAT, (beat) => this.#leases.renew(beat));
    rpc.handle(REPORT_PROTOCOLS, (report) => {
      this.#planner.kafkaPartitions.note(report, this.#options.clock.monotonicMs());
      return null;
    });
    rpc.handle(CLOSE_SEGMENT, async (request) => ({
      nextSegmentId: await rollovers.close(request),
    }));
  }

  /** Only meaningful while this node leads the metadata. */
  get census(): Census {
    return this.#census;
  }

  /** The same. */
  get balancer(): Balancer {
    return this.#balancer;
  }

  get evacuator(): Evacuator {
    return this.mover.evacuator;
  }

  #newCensus(): Census {
    return new Census({ ...this.#options, sessions: this.sessions });
  }

  #newBalancer(): Balancer {
    return new Balancer({
      ...this.#options,
      mode: this.#options.moves.balancing ?? 'load',
      costFactor: this.#options.moves.costFactor ?? 1,
      sessions: this.sessions,
      roller: this.roller,
      kafkaPartitions: this.#planner.kafkaPartitions,
      isSpreading: () => (this.mover.spread?.misplacedCount ?? 0) > 0,
    });
  }

  #newMover(): Mover {
    const options = this.#options;
    return new Mover({
      ...options,
      sessions: this.sessions,
      spaceOf: (id) => this.facts.of(id),
      roller: this.roller,
      settings: options.moves,
      mayMoveHistory: (candidates) => this.#balancer.mayMoveHistory(candidates),
      propose: (command) => void this.#proposeQuietly(command),
    });
  }

  #newRecovery(): Recovery {
    const { metadata } = this.#options;
    return new Recovery({
      ...this.#options,
      wallMs: () => this.#wallMs(),
      planNext: (segment) => this.#planner.successor(segment),
      freshPlaces: (segment, holders) => this.#planner.freshPlaces(segment, holders),
      mayStillLead: (segment, index) => this.sessions.mayStillLead(segment, index, metadata.state),
      isDegraded: (id) => this.sessions.health.isDegraded(id),
      isGone: (id) => this.#isGone(id),
      withhold: (segment, index) => this.sessions.withhold(segment, index),
    });
  }

  /** Whether no process listens on a node's port. */
  #isGone(id: NodeId): boolean {
    const address = this.#options.metadata.state.nodes.get(id)?.peerAddress;
    return address !== undefined && this.#options.transport.isRefusing?.(address) === true;
  }

  /** The time that the metadata records: that of most nodes' clocks, if it is known. */
  #wallMs(): number {
    return this.facts.wallMs() ?? this.#options.clock.wallMs();
  }

  /** Stops acting. Nothing is handed over. */
  stop(): void {
    this.#recoveries.stop();
    this.#passes.stop();
  }

  #onLeadership(isLeader: boolean): void {
    this.stop();
    if (!isLeader) return;
    const { progress } = this.#options.raft.status();
    const raftPeers = new Set(progress.map(({ id }) => id));
    const { aliveNodeIds, stayingNodeIds } = this.#options.session;
    const draining = [...aliveNodeIds].filter((id) => !stayingNodeIds.has(id));
    this.sessions.begin(this.#options.metadata.state, raftPeers, draining);
    this.#leases.begin();
    this.#recoveries.begin();
    this.#planner.begin();
    this.roller.begin();
    this.#balancer = this.#newBalancer();
    this.mover.begin();
    this.facts.begin();
    this.disks.begin();
    this.#census = this.#newCensus();
    this.levels.begin();
    this.quotas.begin();
    this.#passes.start();
  }

  /** Checks everything once. Starts what needs to be done, and waits for none of it. */
  #pass(): void {
    const metadata = this.#options.metadata.state;
    if (isBelowFloor(metadata)) {
      void this.#floor.pass();
      return;
    }
    for (const node of metadata.nodes.values()) {
      this.sessions.expect(node, metadata);
      if (this.#isGone(node.nodeId)) this.sessions.endGrace(node.nodeId);
    }
    const status = this.#options.raft.status();
    for (const { id, hasAnswered } of status.progress) if (hasAnswered) this.sessions.answered(id);
    this.sessions.committed(status.commitIndex);
    void this.#availability.pass(this.#options.metadata, this.sessions);
    this.#leases.pass();
    this.#recoveries.pass(this.#wallMs());
    // These look at every partition, and would take the CPU from those without a leader.
    const mayOptimize = !this.#recoveries.isFailingOver;
    if (mayOptimize) this.roller.pass(this.#planner.candidates(), this.sessions.damagedCopies());
    void this.#changeMembership();
    this.#planCopies();
    this.#factors.pass();
    if (mayOptimize) {
      const candidates = this.#planner.candidates();
      this.#balancer.pass(candidates);
      this.mover.pass(candidates);
    }
    this.facts.pass(metadata);
    this.disks.pass(metadata, this.#balancer.busyIds);
    this.#census.pass();
    const raise = this.levels.next();
    if (raise !== null) void this.#proposeQuietly(raise);
    this.#capacity.pass();
    this.#sizes.pass();
    this.#retention.pass();
    this.quotas.pass();
    this.#timeouts.pass();
    void this.#stuckLeader.pass(status);
  }

  async #changeMembership(): Promise<void> {
    if (this.#isChangingMembership) return;
    const { raft, metadata, logger } = this.#options;
    const change = nextMembershipChange(raft.status(), metadata.state, this.sessions);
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
   * S2: picks new disks for sealed segments with too few replicas. Their nodes pull the data. A
   * plan that is not applied yet would be made again, and perhaps for another disk.
   */
  #planCopies(): void {
    this.#copyPlans ??= Promise.all(
      this.#planner.repairs().map((command) => this.#proposeQuietly(command)),
    ).finally(() => (this.#copyPlans = null));
  }

  async #proposeQuietly(command: Command): Promise<void> {
    // Also wait when this node no longer leads.
    const proposed = async (): Promise<unknown> => this.#options.metadata.asLeader()(command);
    await proposed().catch((error: unknown) => {
      this.#options.logger.log('info', 'a metadata change has to wait', {
        command: command.type,
        error: String(error),
      });
    });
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
    const earlier = this.#options.metadata.state.nodes.get(node.nodeId)?.diskId;
    if (replacesLostDisk && earlier !== undefined && earlier !== node.diskId) {
      await propose({ type: 'MarkDiskLost', diskId: earlier });
    }
    await propose({ type: 'RegisterNode', node, bootEpoch, bootNonce, sessionTimeoutMs });
    this.sessions.expect(node, this.#options.metadata.state);
    void this.#changeMembership();
  }

  /**
   * S4: gives up the records that none of the responding members holds, as confirmed by the
   * operator. Only on the metadata leader.
   * @throws {WalrusError} NOT_LEADER, SEGMENT_NOT_FOUND, and those of Recovery.runUnclean.
   */
  async sealUnclean(
    segmentId: SegmentId,
    confirmedEnd: Offset | null,
    offsetGap?: number,
  ): Promise<UncleanEnd> {
    checkLeads(this.#options.metadata);
    return await this.#recoveries.sealUnclean(segmentId, confirmedEnd, offsetGap);
  }
}
