/**
 * One Walrus node, put together from its parts and running on an injected world: the same code runs
 * in the simulator and in a process. It owns the order of starting (disk, Raft, registration,
 * serving) and stopping.
 *
 * A node serves nothing before the metadata has registered this boot of this disk (I1-I3) and this
 * is recorded on the disk (ADR 0101). Its Raft server promises nothing before its peers have
 * admitted it (ADR 0121). It also waits for the lowest feature level that it works at (ADR 0690).
 */
import { assert } from '../base/assert.ts';
import { isBelowFloor } from '../base/cluster/features.ts';
import { BatchingClock } from '../base/scheduling/batchingClock.ts';
import type { BufferPool } from '../base/binary/bufferPool.ts';
import type { Clock } from '../base/system/clock.ts';
import type { QueuedDisk } from '../base/system/diskQueue.ts';
import { WalrusError } from '../base/errors.ts';
import type { Logger } from '../base/system/log.ts';
import type { PeerTransport } from '../base/system/network.ts';
import type { OpenStore } from '../base/system/objectStore.ts';
import type { Random } from '../base/system/random.ts';
import { encodeOpen } from '../protocol/peer/append.ts';
import type { BootstrapRequest } from '../protocol/admin/types.ts';
import { NODE_FACTS, NODE_HEAP } from '../protocol/peer/nodeFacts.ts';
import { CLUSTER_INFO } from '../protocol/peer/requests.ts';
import { remoteAccess } from './tiering/remoteAccess.ts';
import { restoreIfNew } from './restore/backupRestore.ts';
import { RestoreProgress } from './restore/restoreProgress.ts';
import { OPEN_ACCESS } from './config/accessMode.ts';
import { AccessModeWatch } from './start/accessModeWatch.ts';
import { BootAdmission, serveBoots } from './start/bootAdmission.ts';
import { ClusterEntry, isBootRegistered, onceRegistered } from './start/clusterEntry.ts';
import type { NodeParts } from './start/nodeParts.ts';
import { Controller } from './controller/controller.ts';
import type { CompactorPort } from './compaction/compactor.ts';
import type { Unpacker } from './storage/read/batchUnpacker.ts';
import { DiskSpace } from './segments/diskSpace.ts';
import { Drain } from './segments/lead/drain.ts';
import { Heartbeat } from './segments/heartbeat.ts';
import { RaftMetadata } from './metadata/metadataService.ts';
import { nodeFacts, nodeReport } from './segments/nodeReport.ts';
import { serveReplicas } from './segments/replicaService.ts';
import { SegmentManager } from './segments/lead/segmentManager.ts';
import { transactionParts } from './segments/transactions/transactionParts.ts';
import type { Metrics } from './metrics/metrics.ts';
import { RaftDriver } from './raft/driver/raftDriver.ts';
import { serverId } from './raft/types.ts';
import type { Configuration } from './raft/types.ts';
import { RAFT_DIRECTORY } from './rescue/markers.ts';
import { DiskGeneration } from './start/diskGeneration.ts';
import { GenerationWatch } from './start/generationWatch.ts';
import { restoreReplicas } from './start/replicaRestore.ts';
import { watchQuorum } from './start/quorumWatch.ts';
import { MissingTopics } from './metadata/missingTopics.ts';
import { DroppedBatches } from './metrics/droppedBatches.ts';
import { ReachedBounds } from './metrics/reachedBounds.ts';
import { DiskPreparation } from './start/diskPreparation.ts';
import { REPLAY_BYTES_MAX } from './replication/replayBudget.ts';
import { ReplicaHost } from './replication/replicaHost.ts';
import { Bundler } from './peers/bundler.ts';
import { ReplicationSender } from './peers/replicationSender.ts';
import { Health } from './peers/health/health.ts';
import { Starvation } from './peers/starvation.ts';
import { TransportPeerRpc } from './peers/peerRpc.ts';
import { encodeRaftEnvelope } from './peers/raftEnvelope.ts';
import { backgroundBudget, upkeepParts } from './start/upkeepParts.ts';
import { MetadataStateMachine } from './state/metadataStateMachine.ts';
import { unsealedSegmentsOn } from './state/queries.ts';
import type { ReplicaPlace } from './state/types.ts';
import { DiskOpening } from './start/diskOpening.ts';
import type { Engine } from './storage/engine.ts';
import type { DiskIdentity } from './storage/types.ts';
import { routePeerMessages } from './start/peerMessages.ts';
import type { WalrusNodeOptions } from './start/nodeOptions.ts';
import { createCluster } from './start/clusterCreation.ts';
import { FoundingCheck } from './start/foundingCheck.ts';
import { describeFloorWait } from './start/levelFloor.ts';
import { Seeding } from './start/seeding.ts';

/** The pause between two attempts to begin the metadata, and two looks at its feature level. */
const RETRY_MS = 50;

/** The environment that a node runs on. */
export interface World {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: QueuedDisk;
  readonly logger: Logger;
  readonly transport: PeerTransport;
  readonly metrics: Metrics;
  /** Large buffers of batches and frames that pass through. */
  readonly buffers: BufferPool;
  /** Where compaction decodes and filters records. */
  readonly compactor: CompactorPort;
  /** Verifies old records for fetches. Default: the node's own thread. */
  readonly unpacker?: Unpacker;
  readonly openStore: OpenStore;
  /** The limit of the heap, if there is one. */
  readonly heapBytes?: number | undefined;
  /** The CPU time that the process has used so far. */
  readonly cpuMs?: () => number;
  /** The node cannot continue: its disk failed, or the metadata refuses it. Called once. */
  onFatal(error: WalrusError): void;
}

export class WalrusNode {
  readonly seeding: Seeding;
  readonly opening = new DiskOpening();
  readonly restoring: RestoreProgress;
  readonly #options: WalrusNodeOptions;
  readonly #world: World;
  readonly #bundler: Bundler;
  readonly #sender: ReplicationSender;
  readonly #rpc: TransportPeerRpc;
  readonly #starvation: Starvation;
  readonly #entry: ClusterEntry;
  readonly #preparation: DiskPreparation;
  readonly #generation: DiskGeneration;
  readonly #generationWatch: GenerationWatch;
  readonly #stateMachine: MetadataStateMachine;
  readonly #founding: FoundingCheck;
  readonly #accessMode: AccessModeWatch;
  #parts: NodeParts | null = null;
  #isStopped = false;
  /** The metadata has this boot. The node may still wait for the feature level. */
  #hasJoined = false;
  #isRegistered = false;

  /** @param stateMachine - Of the metadata. The simulator also has that of the previous release. */
  constructor(options: WalrusNodeOptions, world: World, stateMachine = new MetadataStateMachine()) {
    const { seeds = [] } = options;
    const join = [...options.join, ...seeds];
    this.#options = { ...options, join };
    this.#world = world;
    this.#stateMachine = stateMachine;
    this.restoring = new RestoreProgress(world);
    this.#accessMode = new AccessModeWatch(options.access ?? OPEN_ACCESS, world);
    const { clock, disk, random, logger, transport, buffers } = world;
    const self = { nodeId: options.nodeId, address: options.addresses.peer };
    const bundler = (this.#bundler = new Bundler({ transport, buffers }));
    this.#sender = new ReplicationSender(transport);
    this.#rpc = new TransportPeerRpc({
      ...world,
      clock: new BatchingClock(clock),
      bundler,
      self,
      graceMsOf: (address, scope) => this.#starvation.graceMsOf(address, scope),
    });
    this.#rpc.handle(NODE_HEAP, () => ({ heapBytes: world.heapBytes ?? 0 }));
    this.#starvation = new Starvation({ ...world, rpc: this.#rpc });
    this.#entry = new ClusterEntry({ ...this.#options, clock, logger, rpc: this.#rpc });
    const joins = join.length > 0;
    const entry = this.#entry;
    this.#generation = new DiskGeneration(world, (address) => {
      if (!join.includes(address)) join.push(address);
    });
    this.#generationWatch = new GenerationWatch({
      clock,
      logger,
      rpc: this.#rpc,
      generation: this.#generation,
      sessionTimeoutMs: options.timing.sessionTimeoutMs,
      node: () => ({
        clusterId: this.clusterId,
        parts: this.#parts,
        isRegistered: this.#isRegistered,
        isWaiting: this.#preparation.isWaiting,
      }),
    });
    transport.setGrace?.(() => this.#starvation.ownGraceMs);
    transport.setMembership?.({
      clusterId: () => this.#peerId,
      standing: () => this.#generationWatch.standing(),
      onMismatch: (peer) => {
        this.seeding.meet(peer.clusterId);
        this.#generationWatch.meet(peer);
      },
    });
    const parts = (): NodeParts | null => this.#parts;
    const pause = (ms: number): Promise<void> => entry.pause(ms);
    const founding = (this.#founding = new FoundingCheck(this.#options, { ...world, pause }));
    this.seeding = new Seeding({
      ...this.#options,
      logger,
      entry,
      founding,
      rpc: this.#rpc,
      parts,
    });
    this.#preparation = new DiskPreparation({
      ...this.#options,
      disk,
      random,
      logger,
      entry,
      founding,
      joins,
      restores: options.restore !== undefined,
      seeding: this.seeding,
      generation: this.#generation,
    });
  }

  get #peerId(): string {
    return this.clusterId + this.#generation.name;
  }

  /** The cluster's id; '' until it is known. */
  get clusterId(): string {
    return this.identity?.clusterId ?? this.#options.clusterId;
  }

  /** Of the disk; null until it is formatted. */
  get identity(): DiskIdentity | null {
    return this.#preparation.identity;
  }

  /**
   * Creates the cluster that this node waits for. @throws {WalrusError} those of
   * `DiskPreparation.bootstrap`.
   */
  bootstrap(request: BootstrapRequest): Promise<void> {
    return this.#preparation.bootstrap(request);
  }

  /** Whether the metadata has registered this boot, so that the node serves. */
  get isRegistered(): boolean {
    return this.#isRegistered;
  }

  /** What an administrator must change before this node can serve beside older ones; or null. */
  get versionProblem(): string | null {
    const { metadata } = this.#stateMachine;
    if (this.#hasJoined) return isBelowFloor(metadata) ? describeFloorWait(metadata) : null;
    return this.#world.transport.findOlderPeer?.()?.message ?? null;
  }

  /** Whether the disk is open and the parts are there. */
  get isOpen(): boolean {
    return this.#parts !== null;
  }

  /** @throws {AssertionError} before `start` has opened the disk. */
  get parts(): NodeParts {
    assert(this.#parts !== null, 'A node has parts once it has opened its disk');
    return this.#parts;
  }

  /**
   * Opens or formats the disk, joins or creates the cluster, and registers.
   * @param onOpened - Called once the parts are there, before this node is registered.
   * @throws {WalrusError} DATA_DIR_LOCKED, WRONG_DATA_DIR, DISK_REFUSED, WRONG_CLUSTER,
   *   SHUTTING_DOWN ...
   */
  async start(onOpened: (parts: NodeParts) => void = () => undefined): Promise<void> {
    this.#accessMode.checkDisk();
    const isCreator = await this.#preparation.prepare();
    const worldWithPause = { ...this.#world, pause: (ms: number) => this.#entry.pause(ms) };
    const restoreWorld = { ...worldWithPause, progress: this.restoring };
    if (isCreator) await restoreIfNew(this.#options, this.#founding, restoreWorld);
    this.#throwIfStopped(); // otherwise, a disk would be opened that nobody closes
    const storage = await this.#openStorage();
    this.#world.transport.dropForeignPeers?.();
    const parts = this.#open(storage, isCreator);
    this.#parts = parts;
    // Old metadata would bring back replicas whose deletion this disk has already confirmed.
    parts.repair.hold(true);
    this.#accessMode.follow(parts);
    onOpened(parts);
    this.#rpc.open();
    parts.admission.start();
    if (isCreator) {
      const pause = (): Promise<void> => this.#entry.pause(RETRY_MS);
      await createCluster(parts, this.#options.clusterConfig, { ...this.#world, pause });
    }
    try {
      await this.#entry.register(parts);
    } catch (error) {
      parts.raft.stop(); // a refused disk promises nothing while the rest stops
      throw error;
    }
    this.#hasJoined = true;
    await this.#awaitFloor();
    await this.#entry.announceHost(parts);
    this.#throwIfStopped();
    this.seeding.warnIfNotRestored();
    this.#generationWatch.start();
    // Before the first heartbeat, so that nothing is placed on this disk, or deleted from it.
    await restoreReplicas(parts, worldWithPause);
    this.#throwIfStopped();
    this.#isRegistered = true;
    parts.session.start();
    this.#starvation.start(() => parts.metadata.state.nodes.values());
    parts.health.start();
    parts.host.receiver.announce();
    parts.repair.hold(false);
    parts.repair.start();
    parts.scrub.start();
    parts.deletion.start();
    storage.eraser.begin(this.#options.erasure);
    parts.cleaner.start();
    parts.tiering.start();
    parts.host.limitMemory(this.#world.heapBytes ?? Infinity);
    parts.host.limitReplay(this.#options.replayBytesMax ?? REPLAY_BYTES_MAX, () =>
      unsealedSegmentsOn(parts.metadata.state, parts.self.diskId),
    );
  }

  /** @throws {WalrusError} SHUTTING_DOWN */
  async #awaitFloor(): Promise<void> {
    const { metadata } = this.#stateMachine;
    if (isBelowFloor(metadata))
      this.#world.logger.log('info', 'waiting for the feature level', { why: this.versionProblem });
    while (isBelowFloor(metadata)) await this.#entry.pause(RETRY_MS);
  }

  /** The members or the metadata refuse this disk. */
  #refused(error: WalrusError): void {
    this.#parts?.raft.stop();
    this.#world.onFatal(error);
  }

  /** @throws {WalrusError} SHUTTING_DOWN */
  #throwIfStopped(): void {
    if (this.#isStopped) throw new WalrusError('SHUTTING_DOWN', 'The node is stopping');
  }

  /** Stops at once. What was acknowledged is durable anyway. */
  async stop(): Promise<void> {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#entry.stop();
    this.#generationWatch.stop();
    const parts = this.#parts;
    if (parts === null) return;
    this.#starvation.stop();
    parts.health.stop();
    parts.session.stop();
    parts.markers.stop();
    parts.segments.stop();
    parts.host.stop();
    parts.controller.stop();
    parts.repair.stop();
    parts.scrub.stop();
    parts.deletion.stop();
    parts.cleaner.stop();
    parts.tiering.stop();
    parts.drain.end();
    parts.admission.stop();
    parts.quorum.cancel();
    parts.raft.stop();
    await parts.storage.close(this.#accessMode.settle().then(() => parts.raft.closed));
  }

  #openStorage(): Promise<Engine> {
    const { clock, disk, logger, random, unpacker } = this.#world;
    const { nodeId, clusterId, directWrites, preparedBytesMin } = this.#options;
    const preparedReads = { unpacker, bytesMin: preparedBytesMin };
    const expected = clusterId === '' ? { nodeId } : { nodeId, clusterId };
    const queue = disk.openQueue(clock);
    const options = { disk, queue, clock, random, logger, expected, directWrites, preparedReads };
    return this.opening.open(options, () => this.#throwIfStopped());
  }

  #open(storage: Engine, isCreator: boolean): NodeParts {
    const { clock, disk, logger, random } = this.#world;
    const { nodeId, addresses, journal, timing } = this.#options;
    const { identity } = storage;
    const self: ReplicaPlace = { nodeId, diskId: identity.diskId };
    const stateMachine = this.#stateMachine;
    // This comes before any other listener, so that nothing leads, serves or answers because of a
    // registration that is not recorded on the disk yet. Below the floor, the disk stays as it is.
    stateMachine.onApplied(() => {
      if (isBelowFloor(stateMachine.metadata)) return;
      if (isBootRegistered(stateMachine.metadata, identity)) storage.noteRegistered();
      storage.enableJournal(journal);
    });
    const metadata = new RaftMetadata({
      clock,
      rpc: this.#rpc,
      starvation: this.#starvation,
      stateMachine,
    });
    const id = serverId(nodeId, identity.diskId);
    const bootstrap: Configuration = { voters: [{ id, address: addresses.peer }], learners: [] };
    const raft = new RaftDriver({
      id,
      address: addresses.peer,
      bootstrap: isCreator ? bootstrap : null,
      // An earlier boot was registered: what Raft has applied here shows it.
      hasHistory: identity.bootEpoch > 1,
      disk,
      directory: RAFT_DIRECTORY,
      clock,
      random,
      stateMachine: metadata.stateMachine,
      logger,
      send: (to, parts) => {
        this.#world.transport.sendUrgent(to.address, [encodeRaftEnvelope(id, to.id), ...parts]);
      },
      onFatal: (error) => this.#world.onFatal(error),
      graceTicks: () =>
        Math.ceil(this.#starvation.graceMsOf(metadata.leaderAddress) / timing.raftTickMs),
      settings: { ...this.#options.raft, tickMs: timing.raftTickMs },
      raftOptions: {
        electionTicksMin: timing.electionTicks,
        electionTicksMax: 2 * timing.electionTicks,
        heartbeatTicks: timing.heartbeatTicks,
      },
    });
    metadata.attach(raft);
    const core = { identity, self, storage, raft, metadata, generation: this.#generation };
    return this.#assemble(core);
  }

  #assemble(
    core: Pick<NodeParts, 'identity' | 'self' | 'storage' | 'raft' | 'metadata' | 'generation'>,
  ): NodeParts {
    const world = this.#world;
    const { clock, logger, random } = world;
    const { identity, self, storage, raft, metadata } = core;
    const rpc = this.#rpc;
    const background = backgroundBudget(clock, this.#options, () => this.parts);
    const host = new ReplicaHost({
      storage,
      clock,
      logger,
      metadata: () => metadata.state,
      sendAck: (address, ack) => this.#sender.sendAck(address, ack),
      onSynced: (receivedMs, nowMs) => background.noteWrite('follower', receivedMs, nowMs),
    });
    const { timing, moves, join, addresses } = this.#options;
    const session = new Heartbeat({
      clock,
      logger,
      rpc,
      metadata,
      intervalMs: timing.heartbeatIntervalMs,
      leaseMs: timing.leaseMs,
      starvation: this.#starvation,
      describe: () => nodeReport(this.parts, this.parts.drain.isDraining),
      confirm: () => this.#entry.confirm({ identity, metadata }),
      onRefused: (error) => this.#refused(error),
    });
    raft.onChange(() => session.followLeader());
    const bounds = new ReachedBounds(clock);
    const space = new DiskSpace({
      bounds,
      heapBytes: world.heapBytes,
      clock,
      logger,
      self,
      storage,
      metadata,
      marks: this.#options.space,
    });
    const segments = new SegmentManager({
      background,
      starvation: this.#starvation,
      space,
      self,
      bootEpoch: identity.bootEpoch,
      clock,
      logger,
      metadata,
      session,
      host,
      rpc,
      metrics: world.metrics,
      buffers: world.buffers,
      sendAppend: (to, header, batches, onReleased) => {
        const node = metadata.state.nodes.get(to.nodeId);
        if (node) this.#sender.sendAppend(node.peerAddress, header, batches, onReleased);
      },
      sendNotice: (to, notice) => {
        const node = metadata.state.nodes.get(to.nodeId);
        if (node) this.#sender.sendNotice(node.peerAddress, notice);
      },
      sendOpen: (to, open) => {
        const node = metadata.state.nodes.get(to.nodeId);
        if (node) this.#bundler.send(node.peerAddress, [encodeOpen(open)]);
      },
    });
    const starvation = this.#starvation;
    const health = new Health({
      ...world,
      bounds,
      self,
      storage,
      raft,
      metadata,
      rpc,
      session,
      starvation,
      timing,
    });
    const controller = new Controller({
      ...world,
      raft,
      metadata,
      rpc,
      session,
      starvation,
      health,
      timing,
      moves,
      bounds,
      background,
    });
    serveReplicas(onceRegistered(rpc, storage), { host, metadata, background });
    serveBoots({ rpc, identity, raft, metadata: () => metadata.state });
    const { featureLevelMax } = this.#stateMachine;
    rpc.handle(NODE_FACTS, () => nodeFacts({ storage, space, raft }, clock, featureLevelMax));
    rpc.handle(CLUSTER_INFO, () => ({
      clusterId: this.#peerId,
      leaderAddress: metadata.leaderAddress ?? '',
    }));
    const drain = new Drain({
      clock,
      logger,
      identity,
      raft,
      metadata,
      session,
      segments,
      controller,
      bounds,
      leaderlessMs: timing.leaderlessMs,
      heartbeatIntervalMs: timing.heartbeatIntervalMs,
    });
    const remote = remoteAccess({ ...world, self, metadata, settings: this.#options.tiering });
    const transactions = transactionParts({
      ...world,
      self,
      metadata,
      rpc,
      host,
      session,
      segments,
      health,
      remote,
    });
    const services = {
      ...core,
      ...transactions,
      rpc,
      host,
      starvation,
      transport: world.transport,
      space,
      session,
      segments,
      controller,
      drain,
      remote,
      bounds,
      background,
      missingTopics: new MissingTopics({ clock, logger, metadata }),
      droppedBatches: new DroppedBatches(world),
      health,
    };
    const stateMachine = this.#stateMachine;
    const upkeep = upkeepParts({ ...world, ...services, stateMachine }, this.#options);
    const admission = new BootAdmission({
      clock,
      random,
      logger,
      rpc,
      identity,
      raft,
      join,
      ownAddress: addresses.peer,
      waitForAllMs: timing.electionTicks * timing.raftTickMs,
      onRefused: (error) => this.#refused(error),
    });
    const parts = { ...services, ...upkeep, admission, quorum: watchQuorum(raft, world) };
    routePeerMessages(rpc, parts);
    return parts;
  }
}
