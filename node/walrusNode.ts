/**
 * One Walrus node, put together from its parts and running on an injected world: the same code runs
 * in the simulator and in a process. It owns the order of starting: disk, Raft, registration,
 * serving. Its services (`assembly.ts`) stop in the reverse order of their construction.
 *
 * A node serves nothing before the metadata has registered this boot of this disk (I1-I3) and this
 * is recorded on the disk (ADR 0101). Its Raft server promises nothing before its peers have
 * admitted it (ADR 0121). It also waits for the lowest feature level that it works at (ADR 0690).
 */
import { assert } from '../base/assert.ts';
import { isBelowFloor } from '../base/cluster/features.ts';
import { BatchingClock } from '../base/scheduling/batchingClock.ts';
import { WalrusError } from '../base/errors.ts';
import type { BootstrapRequest } from '../protocol/admin/types.ts';
import { NODE_HEAP } from '../protocol/peer/nodeFacts.ts';
import { restoreIfNew } from './restore/backupRestore.ts';
import { RestoreProgress } from './restore/restoreProgress.ts';
import { OPEN_ACCESS } from './config/accessMode.ts';
import { AccessModeWatch } from './start/accessModeWatch.ts';
import { ClusterEntry } from './start/clusterEntry.ts';
import type { NodeParts } from './start/nodeParts.ts';
import { DiskGeneration } from './start/diskGeneration.ts';
import { GenerationWatch } from './start/generationWatch.ts';
import { restoreReplicas } from './start/replicaRestore.ts';
import { DiskPreparation } from './start/diskPreparation.ts';
import { REPLAY_BYTES_MAX } from './replication/replayBudget.ts';
import { Bundler } from './peers/bundler.ts';
import { ReplicationSender } from './peers/replicationSender.ts';
import { Starvation } from './peers/starvation.ts';
import { TransportPeerRpc } from './peers/peerRpc.ts';
import { MetadataStateMachine } from './state/metadataStateMachine.ts';
import { unsealedSegmentsOn } from './state/queries.ts';
import { DiskOpening } from './start/diskOpening.ts';
import type { Engine } from './storage/engine.ts';
import type { DiskIdentity } from './storage/types.ts';
import type { WalrusNodeOptions } from './start/nodeOptions.ts';
import { createCluster } from './start/clusterCreation.ts';
import { FoundingCheck } from './start/foundingCheck.ts';
import { describeFloorWait } from './start/levelFloor.ts';
import { type Foundation, assembleNode } from './start/assembly.ts';
import { Stops } from './start/stops.ts';
import type { World } from './start/world.ts';
import { Seeding } from './start/seeding.ts';

/** The pause between two attempts to begin the metadata, and two looks at its feature level. */
const RETRY_MS = 50;

export class WalrusNode {
  readonly seeding: Seeding;
  readonly opening = new DiskOpening();
  readonly restoring: RestoreProgress;
  readonly #options: WalrusNodeOptions;
  readonly #world: World;
  readonly #stops = new Stops();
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
  /** Resolves once a stop has closed the disk. */
  #closed = Promise.resolve();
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
    this.#starvation = this.#stops.add(new Starvation({ ...world, rpc: this.#rpc }));
    const entry = new ClusterEntry({ ...this.#options, clock, logger, rpc: this.#rpc });
    this.#entry = this.#stops.add(entry);
    const joins = join.length > 0;
    this.#generation = new DiskGeneration(world, (address) => {
      if (!join.includes(address)) join.push(address);
    });
    this.#generationWatch = this.#watchGenerations();
    transport.setGrace?.(() => this.#starvation.ownGraceMs);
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

  #watchGenerations(): GenerationWatch {
    const { clock, logger, transport } = this.#world;
    const watch = new GenerationWatch({
      clock,
      logger,
      rpc: this.#rpc,
      generation: this.#generation,
      sessionTimeoutMs: this.#options.timing.sessionTimeoutMs,
      node: () => ({
        clusterId: this.clusterId,
        parts: this.#parts,
        isRegistered: this.#isRegistered,
        isWaiting: this.#preparation.isWaiting,
      }),
    });
    transport.setMembership?.({
      clusterId: () => this.#peerId,
      standing: () => watch.standing(),
      onMismatch: (peer) => {
        this.seeding.meet(peer.clusterId);
        watch.meet(peer);
      },
    });
    return this.#stops.add(watch);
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
    const opening = this.#openStorage();
    this.#stops.defer(() => {
      this.#closed = this.#closeStorage(opening);
    });
    const storage = await opening;
    this.#throwIfStopped();
    this.#world.transport.dropForeignPeers?.();
    const parts = this.#assemble(storage, isCreator);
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
    if (this.#stops.hasRun) throw new WalrusError('SHUTTING_DOWN', 'The node is stopping');
  }

  /** Stops at once. What was acknowledged is durable anyway. */
  async stop(): Promise<void> {
    this.#stops.run();
    await this.#closed;
  }

  #openStorage(): Promise<Engine> {
    const { clock, disk, logger, random, buffers } = this.#world;
    const { nodeId, clusterId, directWrites } = this.#options;
    const expected = clusterId === '' ? { nodeId } : { nodeId, clusterId };
    const queue = disk.openQueue(clock);
    const options = { disk, queue, clock, random, logger, expected, directWrites };
    return this.opening.open({ ...options, region: buffers.region }, () => this.#throwIfStopped());
  }

  /** Waits for an opening that is under way. One that fails has closed the disk itself. */
  async #closeStorage(opening: Promise<Engine>): Promise<void> {
    const storage = this.#parts?.storage ?? (await opening.catch(() => null));
    // The disk stays locked until the writes of the access mode and of Raft have ended, too.
    await storage?.close(this.#accessMode.settle().then(() => this.#parts?.raft.closed));
  }

  #assemble(storage: Engine, isCreator: boolean): NodeParts {
    const foundation: Foundation = {
      world: this.#world,
      options: this.#options,
      stops: this.#stops,
      rpc: this.#rpc,
      bundler: this.#bundler,
      sender: this.#sender,
      starvation: this.#starvation,
      entry: this.#entry,
      generation: this.#generation,
      stateMachine: this.#stateMachine,
      peerId: () => this.#peerId,
      parts: () => this.parts,
      onRefused: (error) => this.#refused(error),
    };
    return assembleNode(foundation, storage, isCreator);
  }
}
