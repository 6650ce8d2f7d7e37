/**
 * Scenarios about what clients are told: where a group continues, and what a shared cursor hands
 * out.
 */
import { between, chance, pick } from '../../base/system/random.ts';
import { MESSAGE_KIND } from '../../protocol/peer/envelope.ts';
import { OPEN_MS_MAX } from '../segments/lead/leaderReport.ts';
import { SHARING_GROUP, TEXT_TOPIC } from './history.ts';
import {
  drawSegment,
  machineOf,
  metadataLeader,
  metadataOf,
  untilApplied,
  whenState,
} from './stage.ts';
import { SIM_TIMING } from './simCluster.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { CRASH_ONLY } from './simDisk.ts';
import type { NetworkFaults } from './simNetwork.ts';
import type { Cast, Stage } from './stage.ts';

/** Messages between nodes are slow, also those of elections, but few enough that a leader stays. */
const LATE_PROBABILITY = 0.2;
/** How late metadata may arrive: not so late that the metadata leader is taken for dead. */
const LATE_METADATA_MS = 350;
/** How often a scenario chooses the text clients' nodes. Otherwise they may use any. */
const ROUTED_PROBABILITY = 0.75;
/** A node measures its free space for each heartbeat, and creates replicas by the last figure. */
const SPACE_MEASURED_MS = 1.5 * SIM_TIMING.heartbeatIntervalMs;
/** Less than a new segment needs. */
const FULL_DISK_BYTES = 1024;
/**
 * The time until the successor of a metadata leader stands for election. It takes longer if its log
 * is shorter, or messages are lost.
 */
const HANDOVER_MS_MAX = 100;
const COORDINATOR_POLL_MS = 3;
const HANDOVER_POLL_MS = 0.2;
/** Some are served again after later ones. */
const LATE_REQUESTS: Partial<NetworkFaults> = {
  duplicateProbability: 0.5,
  slowKind: MESSAGE_KIND.RPC_REQUEST,
  slowProbability: 0.3,
  slowMs: 1500,
};

/**
 * Proposals take long, and the nodes that sent them are killed in the meantime. Their clients retry
 * through other nodes, and the abandoned proposals are applied after later ones.
 */
export function lateProposals(stage: Stage): number | null {
  const { cluster, random } = stage;
  if (metadataLeader(cluster) === undefined) return null;
  const slowMs = between(random, 300, 2500);
  cluster.network.faults = {
    ...cluster.network.faults,
    slowProbability: LATE_PROBABILITY,
    slowMs,
  };
  const again = (): void => {
    const followers = cluster.machines.filter(
      (machine) => machine.isRunning && machine !== metadataLeader(cluster),
    );
    if (followers.length > 0) {
      const machine = pick(random, followers);
      cluster.kill(machine);
      stage.later(between(random, 1, 100), () => {
        if (!machine.isRunning) cluster.start(machine);
      });
    }
    stage.later(between(random, 50, 500), again);
  };
  again();
  return between(random, 1500, 4000);
}

/**
 * The leader of the text topic hands out records in answers that get lost. Then the node that asked
 * continues, or dies, so that its clients ask elsewhere; or another leader takes over.
 */
export function lostDeliveries(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage, ({ segment }) => segment.topic === TEXT_TOPIC);
  if (cast === null) return null;
  const { leader } = cast;
  const asking = pick(
    random,
    cluster.machines.filter((machine) => machine !== leader),
  );
  cluster.network.cut(leader.address, asking.address);
  const lostMs = between(random, 100, 1200);
  stage.later(lostMs, () => {
    cluster.network.heal();
    switch (between(random, 0, 3)) {
      case 0:
        if (asking.isRunning) cluster.kill(asking);
        break;
      case 1:
        leader.parts?.segments.closeAll();
        break;
      case 2:
        if (leader.isRunning) cluster.kill(leader);
        break;
      default: // it asks again
    }
  });
  return lostMs + between(random, 500, 1500);
}

/**
 * The leader of the text topic is cut off until another one has taken its place. After that, it may
 * hear from the metadata leader that it is alive before it hears of its successor. It may also lead
 * the metadata itself, and have just told another node to take over.
 */
export function staleLeader(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage, ({ segment }) => segment.topic === TEXT_TOPIC);
  if (cast === null) return null;
  splitTextClients(stage, cast);
  if (cast.leader === metadataLeader(cluster)) handOverAndIsolate(stage, cast.leader);
  else cluster.network.isolate(cast.leader.address);
  whenState(stage, cast, ['SEALED', 'DELETED'], () => {
    stage.later(between(random, 0, 300), () => {
      cluster.network.heal();
      const late = { slowKind: MESSAGE_KIND.RAFT, slowProbability: 1, slowMs: LATE_METADATA_MS };
      if (chance(random, 0.7)) reconnectHeartbeatsFirst(stage, cast.leader);
      else cluster.network.faults = { ...cluster.network.faults, ...late };
    });
  });
  return between(random, 2500, 4000);
}

/**
 * For a while, the Raft and replication messages from a machine are lost. It learns who leads the
 * metadata, but cannot ask for the entries that it lacks, and no fenced member rejects it.
 */
function reconnectHeartbeatsFirst(stage: Stage, { address }: Machine): void {
  const { network, machines } = stage.cluster;
  const { RPC_REQUEST, RPC_RESPONSE, PROBE } = MESSAGE_KIND;
  for (const to of machines) network.cut(address, to.address, [RPC_REQUEST, RPC_RESPONSE, PROBE]);
  // A heartbeat that was lost before holds the next one back for as long as a lease lasts.
  stage.later(SIM_TIMING.leaseMs + between(stage.random, 0, 800), () => network.heal());
}

/**
 * Usually sends GETs to a segment's leader and PUTs to another member. A replaced leader's EMPTY is
 * wrong only once its successor has acknowledged a record that no GET has returned.
 */
function splitTextClients(stage: Stage, { leader, others: [other] }: Cast): void {
  if (other !== undefined && chance(stage.random, ROUTED_PROBABILITY))
    stage.routeTextClients({ get: leader, put: other });
}

/**
 * The leader of the text topic is alive, has its lease, and reports that it cannot continue: it is
 * frozen without an end to propose, or has no room to begin. It learns late that another node has
 * taken over.
 */
export function unfitLeader(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  const cast = drawSegment(stage, ({ segment }) => segment.topic === TEXT_TOPIC);
  if (cast === null || metadata === undefined) return null;
  const { leader, segment } = cast;
  if (leader !== metadata && chance(random, 0.2)) {
    const led = leader.parts?.segments.leaders() ?? [];
    led.find((other) => other.segment.segmentId === segment.segmentId)?.suspend();
    cutMetadata(cluster, leader);
    return between(random, 1000, 2000);
  }
  untilApplied(stage, metadata, () => {
    const next = drawSegment(
      stage,
      (drawn) =>
        drawn.segment.topic === TEXT_TOPIC &&
        drawn.segment.segmentId > segment.segmentId &&
        drawn.leader !== metadata,
    );
    if (next === null) return false;
    splitTextClients(stage, next);
    fillDiskBeforeOpening(stage, next.leader);
    // Only once its recovery begins: without Raft messages it soon loses its lease.
    untilApplied(stage, metadata, () => {
      if (metadataOf(cluster)?.segments.get(next.segment.segmentId)?.state === 'OPEN') return false;
      cutMetadata(cluster, next.leader);
      return true;
    });
    return true;
  });
  leader.parts?.segments.closeAll();
  return SPACE_MEASURED_MS + OPEN_MS_MAX + 2000;
}

/**
 * Fills a new leader's disk, and holds its segment back until it has noticed. Otherwise it would
 * open the segment and then close it itself, without a recovery.
 */
function fillDiskBeforeOpening(stage: Stage, leader: Machine): void {
  const { cluster } = stage;
  const { disk } = leader;
  disk.faults = { ...CRASH_ONLY, capacityBytes: disk.usedBytes() + FULL_DISK_BYTES };
  cutMetadata(cluster, leader);
  stage.later(SPACE_MEASURED_MS, () => {
    for (const from of cluster.machines) cluster.network.heal(from.address, leader.address);
  });
}

/** A machine gets no metadata changes, but its heartbeats and replication continue. */
function cutMetadata({ network, machines }: SimCluster, { address }: Machine): void {
  const kinds = Object.values(MESSAGE_KIND).filter((kind) => kind !== MESSAGE_KIND.RAFT);
  for (const from of machines) network.cut(from.address, address, kinds);
}

/**
 * Cuts off the metadata leader just before it would learn that its successor stands for election.
 */
function handOverAndIsolate(stage: Stage, leader: Machine): void {
  const { cluster, random } = stage;
  const successors = cluster.machines.filter(
    (machine) => machine !== leader && machine.parts !== null,
  );
  const successor = successors.length === 0 ? undefined : pick(random, successors);
  const raft = successor?.parts?.raft;
  if (successor === undefined || raft === undefined) {
    cluster.network.isolate(leader.address);
    return;
  }
  cluster.network.cut(successor.address, leader.address);
  // A machine that is cut off does not learn what happens.
  leader.parts?.raft.transferLeadership(raft.status().id).catch(() => undefined);
  const untilMs = cluster.scheduler.nowMs + HANDOVER_MS_MAX;
  const watch = (): void => {
    const isUnderWay = raft.status().role !== 'Candidate' && cluster.scheduler.nowMs < untilMs;
    if (isUnderWay) stage.later(HANDOVER_POLL_MS, watch);
    else cluster.network.isolate(leader.address);
  };
  watch();
}

/**
 * A leader of the text topic dies, and some nodes learn late what has become of its partition. One
 * of them is its successor, which may already lead the other partition, and learns of it later than
 * the nodes that ask it.
 */
export function lateSuccessor(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage, ({ segment, leader }) => {
    return segment.topic === TEXT_TOPIC && leader !== metadataLeader(cluster);
  });
  if (cast === null) return null;
  cluster.kill(cast.leader);
  const late = { slowKind: MESSAGE_KIND.RAFT, slowProbability: 0.5, slowMs: LATE_METADATA_MS };
  cluster.network.faults = { ...cluster.network.faults, ...late };
  return between(random, 2500, 4000);
}

/**
 * The coordinator of a group with members is killed, cut off from the other nodes, paused or
 * drained, or what it tells the metadata leader arrives late and repeatedly. Members may still
 * reach one that has been replaced.
 */
export function replacedCoordinator(stage: Stage): number | null {
  const { cluster, random } = stage;
  const machine = coordinatorOf(stage);
  if (machine?.isServing !== true) return null;
  switch (between(random, 0, 4)) {
    case 0:
      cluster.kill(machine);
      break;
    case 1:
      cluster.network.faults = { ...cluster.network.faults, ...LATE_REQUESTS };
      break;
    case 2:
      cluster.network.isolate(machine.address);
      break;
    case 3:
      machine.process?.pause();
      break;
    default:
      machine.parts?.drain.begin();
      stage.later(between(random, 1000, 3000), () => cluster.kill(machine));
      return 3500;
  }
  return between(random, 1000, 8000);
}

/** Offset commits reach the metadata leader after newer ones, or after a change of coordinator. */
export function lateCommits(stage: Stage): number | null {
  const { cluster, random } = stage;
  const machine = coordinatorOf(stage);
  if (machine?.isServing !== true) return null;
  if (machine === metadataLeader(cluster)) {
    moveMetadataLeader(stage);
    return HANDOVER_MS_MAX;
  }
  const calm = cluster.network.faults;
  cluster.network.faults = { ...calm, ...LATE_REQUESTS, duplicateProbability: 1 };
  const watch = (): void => {
    if (coordinatorOf(stage) === machine) stage.later(COORDINATOR_POLL_MS, watch);
    else cluster.network.heal();
  };
  stage.later(between(random, 1000, 2500), () => {
    cluster.network.faults = calm;
    cluster.network.stall(machine.address);
    watch();
  });
  return 4500;
}

/** Forwarded proposals are applied again after later ones. */
export function duplicateProposals(stage: Stage): number {
  const { network } = stage.cluster;
  moveMetadataLeader(stage);
  network.faults = { ...network.faults, ...LATE_REQUESTS, duplicateProbability: 1 };
  return 3000;
}

/** The metadata leader's own proposals do not cross the network, so nothing can delay them. */
function moveMetadataLeader({ cluster, random }: Stage): void {
  const raft = metadataLeader(cluster)?.parts?.raft;
  const status = raft?.status();
  const others = status?.configuration.voters.filter(({ id }) => id !== status.id) ?? [];
  if (others.length > 0) raft?.transferLeadership(pick(random, others).id).catch(() => undefined);
}

function coordinatorOf({ cluster }: Stage): Machine | undefined {
  const coordinator = metadataOf(cluster)?.coordinators.get(SHARING_GROUP);
  return coordinator === undefined ? undefined : machineOf(cluster, coordinator.nodeId);
}
