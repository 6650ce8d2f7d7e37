/**
 * Constructs the services of a node on its open disk. Each is added to `stops` as it is made, so
 * the order here is also the reverse order of stopping. It is the order of their listeners, too.
 */
import { isBelowFloor } from '../../base/cluster/features.ts';
import type { WalrusError } from '../../base/errors.ts';
import { encodeOpen } from '../../protocol/peer/append.ts';
import { NODE_FACTS } from '../../protocol/peer/nodeFacts.ts';
import { CLUSTER_INFO } from '../../protocol/peer/requests.ts';
import { remoteAccess } from '../tiering/remoteAccess.ts';
import { BootAdmission, serveBoots } from './bootAdmission.ts';
import { type ClusterEntry, isBootRegistered, onceRegistered } from './clusterEntry.ts';
import type { NodeParts } from './nodeParts.ts';
import { Controller } from '../controller/controller.ts';
import { DiskSpace } from '../segments/diskSpace.ts';
import { Drain } from '../segments/lead/drain.ts';
import { Heartbeat } from '../segments/heartbeat.ts';
import { RaftMetadata } from '../metadata/metadataService.ts';
import { nodeFacts, nodeReport } from '../segments/nodeReport.ts';
import { serveReplicas } from '../segments/replicaService.ts';
import { SegmentManager } from '../segments/lead/segmentManager.ts';
import { transactionParts } from '../segments/transactions/transactionParts.ts';
import { RaftDriver } from '../raft/driver/raftDriver.ts';
import { serverId } from '../raft/types.ts';
import type { Configuration } from '../raft/types.ts';
import { RAFT_DIRECTORY } from '../rescue/markers.ts';
import type { DiskGeneration } from './diskGeneration.ts';
import { watchQuorum } from './quorumWatch.ts';
import { MissingTopics } from '../metadata/missingTopics.ts';
import { DroppedBatches } from '../metrics/droppedBatches.ts';
import { ReachedBounds } from '../metrics/reachedBounds.ts';
import { ReplicaHost } from '../replication/replicaHost.ts';
import type { Bundler } from '../peers/bundler.ts';
import type { ReplicationSender } from '../peers/replicationSender.ts';
import { Health } from '../peers/health/health.ts';
import type { Starvation } from '../peers/starvation.ts';
import type { TransportPeerRpc } from '../peers/peerRpc.ts';
import { encodeRaftEnvelope } from '../peers/raftEnvelope.ts';
import { backgroundBudget, upkeepParts } from './upkeepParts.ts';
import type { MetadataStateMachine } from '../state/metadataStateMachine.ts';
import type { Engine } from '../storage/engine.ts';
import { routePeerMessages } from './peerMessages.ts';
import type { WalrusNodeOptions } from './nodeOptions.ts';
import type { Stops } from './stops.ts';
import type { World } from './world.ts';

/** What a node has before it opens its disk. */
export interface Foundation {
  readonly world: World;
  readonly options: WalrusNodeOptions;
  readonly stops: Stops;
  readonly rpc: TransportPeerRpc;
  readonly bundler: Bundler;
  readonly sender: ReplicationSender;
  readonly starvation: Starvation;
  readonly entry: ClusterEntry;
  readonly generation: DiskGeneration;
  readonly stateMachine: MetadataStateMachine;
  /** The cluster's id with the disk's generation. */
  readonly peerId: () => string;
  /** For a service that consults a later one. Called only once the node is assembled. */
  readonly parts: () => NodeParts;
  /** The members or the metadata refuse this disk. */
  readonly onRefused: (error: WalrusError) => void;
}

type Core = Pick<NodeParts, 'identity' | 'self' | 'storage' | 'raft' | 'metadata'>;
type Replicas = Pick<NodeParts, 'background' | 'host' | 'session' | 'bounds' | 'space'>;
type Supervision = Pick<NodeParts, 'health' | 'controller' | 'drain'>;

export function assembleNode(node: Foundation, storage: Engine, isCreator: boolean): NodeParts {
  const { world, options, stops, rpc, starvation, generation, stateMachine } = node;
  const core = openMetadata(node, storage, isCreator);
  const replicas = replicaParts(node, core);
  const segments = stops.add(segmentManagerOf(node, { ...core, ...replicas }));
  const { health, controller, drain } = supervisionParts(node, { ...core, ...replicas, segments });
  servePeers(node, { ...core, ...replicas });
  const { self, metadata, raft } = core;
  const { host, session } = replicas;
  const remote = remoteAccess({ ...world, self, metadata, settings: options.tiering });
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
  stops.add(transactions.markers);
  const services = {
    ...core,
    ...replicas,
    ...transactions,
    generation,
    rpc,
    starvation,
    transport: world.transport,
    segments,
    health,
    controller,
    drain,
    remote,
    missingTopics: new MissingTopics({ clock: world.clock, logger: world.logger, metadata }),
    droppedBatches: new DroppedBatches(world),
  };
  const upkeep = upkeepParts({ ...world, ...services, stateMachine }, options, stops);
  const admission = stops.add(bootAdmissionOf(node, core));
  const quorum = stops.add(watchQuorum(raft, world));
  const parts = { ...services, ...upkeep, admission, quorum };
  routePeerMessages(rpc, parts);
  return parts;
}

function openMetadata(node: Foundation, storage: Engine, isCreator: boolean): Core {
  const { world, options, stops, rpc, starvation, stateMachine } = node;
  const { clock, disk, logger, random } = world;
  const { nodeId, addresses, journal, timing } = options;
  const { identity } = storage;
  // This comes before any other listener, so that nothing leads, serves or answers because of a
  // registration that is not recorded on the disk yet. Below the floor, the disk stays as it is.
  stateMachine.onApplied(() => {
    if (isBelowFloor(stateMachine.metadata)) return;
    if (isBootRegistered(stateMachine.metadata, identity)) storage.noteRegistered();
    storage.enableJournal(journal);
  });
  const metadata = new RaftMetadata({ clock, rpc, starvation, stateMachine });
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
      world.transport.sendUrgent(to.address, [encodeRaftEnvelope(id, to.id), ...parts]);
    },
    onFatal: (error) => world.onFatal(error),
    graceTicks: () => Math.ceil(starvation.graceMsOf(metadata.leaderAddress) / timing.raftTickMs),
    settings: { ...options.raft, tickMs: timing.raftTickMs },
    raftOptions: {
      electionTicksMin: timing.electionTicks,
      electionTicksMax: 2 * timing.electionTicks,
      heartbeatTicks: timing.heartbeatTicks,
    },
  });
  metadata.attach(stops.add(raft));
  return { identity, self: { nodeId, diskId: identity.diskId }, storage, raft, metadata };
}

/** The replicas on this disk, and the session that allows the node to lead them. */
function replicaParts(node: Foundation, core: Core): Replicas {
  const { world, options, stops, rpc, sender, starvation, entry, parts, onRefused } = node;
  const { clock, logger, heapBytes } = world;
  const { identity, self, storage, raft, metadata } = core;
  const background = backgroundBudget(clock, options, parts);
  const host = stops.add(
    new ReplicaHost({
      storage,
      clock,
      logger,
      metadata: () => metadata.state,
      sendAck: (address, ack) => sender.sendAck(address, ack),
      onSynced: (receivedMs, nowMs) => background.noteWrite('follower', receivedMs, nowMs),
    }),
  );
  const session = stops.add(
    new Heartbeat({
      clock,
      logger,
      rpc,
      metadata,
      intervalMs: options.timing.heartbeatIntervalMs,
      leaseMs: options.timing.leaseMs,
      starvation,
      describe: () => nodeReport(parts(), parts().drain.isDraining),
      confirm: () => entry.confirm({ identity, metadata }),
      onRefused,
    }),
  );
  raft.onChange(() => session.followLeader());
  const bounds = new ReachedBounds(clock);
  const marks = options.space;
  const space = new DiskSpace({ bounds, heapBytes, clock, logger, self, storage, metadata, marks });
  return { background, host, session, bounds, space };
}

function segmentManagerOf(
  { world, rpc, sender, bundler, starvation }: Foundation,
  { identity, self, metadata, background, host, session, space }: Core & Replicas,
): SegmentManager {
  const { clock, logger, metrics, buffers } = world;
  return new SegmentManager({
    background,
    starvation,
    space,
    self,
    bootEpoch: identity.bootEpoch,
    clock,
    logger,
    metadata,
    session,
    host,
    rpc,
    metrics,
    buffers,
    sendAppend: (to, header, batches, onReleased) => {
      const node = metadata.state.nodes.get(to.nodeId);
      if (node) sender.sendAppend(node.peerAddress, header, batches, onReleased);
    },
    sendNotice: (to, notice) => {
      const node = metadata.state.nodes.get(to.nodeId);
      if (node) sender.sendNotice(node.peerAddress, notice);
    },
    sendOpen: (to, open) => {
      const node = metadata.state.nodes.get(to.nodeId);
      if (node) bundler.send(node.peerAddress, [encodeOpen(open)]);
    },
  });
}

/** What watches this node and the others, and moves work off them. */
function supervisionParts(
  { world, options, stops, rpc, starvation }: Foundation,
  parts: Core & Replicas & Pick<NodeParts, 'segments'>,
): Supervision {
  const { identity, self, storage, raft, metadata, session, segments, bounds, background } = parts;
  const { timing, moves } = options;
  const shared = { ...world, raft, metadata, rpc, session, starvation, timing, bounds };
  const health = stops.add(new Health({ ...shared, self, storage }));
  const controller = stops.add(new Controller({ ...shared, health, moves, background }));
  const drain = new Drain({
    clock: world.clock,
    logger: world.logger,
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
  stops.defer(() => drain.end());
  return { health, controller, drain };
}

function servePeers(
  { world, rpc, stateMachine: { featureLevelMax }, peerId }: Foundation,
  { identity, storage, raft, metadata, host, background, space }: Core & Replicas,
): void {
  serveReplicas(onceRegistered(rpc, storage), { host, metadata, background });
  serveBoots({ rpc, identity, raft, metadata: () => metadata.state });
  rpc.handle(NODE_FACTS, () => nodeFacts({ storage, space, raft }, world.clock, featureLevelMax));
  rpc.handle(CLUSTER_INFO, () => ({
    clusterId: peerId(),
    leaderAddress: metadata.leaderAddress ?? '',
  }));
}

function bootAdmissionOf(
  { world: { clock, random, logger }, options, rpc, onRefused }: Foundation,
  { identity, raft }: Core,
): BootAdmission {
  const { join, addresses, timing } = options;
  return new BootAdmission({
    clock,
    random,
    logger,
    rpc,
    identity,
    raft,
    join,
    ownAddress: addresses.peer,
    waitForAllMs: timing.electionTicks * timing.raftTickMs,
    onRefused,
  });
}
