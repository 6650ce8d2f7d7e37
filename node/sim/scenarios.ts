/**
 * Combined faults with a purpose. Each scenario tries to cause a situation that a rule of the
 * design exists for, because single random faults would need too many seeds for it. All are legal:
 * disks are only lost through `tryLoseDisk` and `tryRuinDisk`, which respect what the cluster must
 * survive.
 */
import { between, chance, pick } from '../../base/random.ts';
import {
  lateProposals,
  lateSuccessor,
  lostDeliveries,
  replacedCoordinator,
  staleLeader,
  unfitLeader,
} from './clientScenarios.ts';
import { fullDisks, fullLeader } from './diskScenarios.ts';
import { loseHost, loseZone } from './domainScenarios.ts';
import { plannedHandover, starvedLeader } from './handoverScenarios.ts';
import { replaceNode } from './leavingScenarios.ts';
import { emptyWitness, failedSync, hangingSyncs, lonelyTail } from './recoveryScenarios.ts';
import { rotAndLose, rotCopy, rotEveryCopy } from './rotScenarios.ts';
import type { Machine } from './simCluster.ts';
import { CRASH_ONLY } from './simDisk.ts';
import {
  cutBoth,
  drawSegment,
  healBoth,
  metadataLeader,
  metadataOf,
  powerFail,
  shuffled,
  whenState,
} from './stage.ts';
import type { Cast, Stage } from './stage.ts';
import { rollingVersion } from './versionScenarios.ts';
import {
  changeVoters,
  emptyVoter,
  forgottenVote,
  promotedUnaware,
  putBackVoter,
} from './voterScenarios.ts';

/** Returns how long the scenario takes, after which its faults end; null if it cannot run now. */
type Scenario = (stage: Stage) => number | null;

const POLL_MS = 3;
/** Less than a message takes. */
const FREEZE_POLL_MS = 0.05;

export const SCENARIOS = {
  /**
   * All machines, or the members of one segment, lose power right after an acknowledgement, while
   * syncs are slow.
   */
  powerFailureAtAcknowledgement,
  /** A member lags. Then the leader and everyone else with the records go away for a while. */
  lagAndLose,
  /**
   * A member lags and the leader dies. Once the segment is sealed, the disk with the most records
   * is lost.
   */
  loseAfterSeal,
  /** A leader is cut off from the metadata, but not from enough members to continue. */
  zombie,
  /** The same, and the members lose power right after they were fenced. */
  zombieAndPowerFailure,
  /** A leader is fenced, but continues with a member that could not be fenced. */
  fenceLeader,
  /**
   * A recovery copies to a member that was created by a fence. The next leader cannot ask any
   * member that knows more.
   */
  copyMadeByFence,
  /** Leaders close segments while their members cannot be reached. */
  closeWithoutMembers,
  /** Slow messages, no metadata leader, and power failures during an election. */
  electionStorm,
  /** One machine is killed again and again, also while it starts. */
  restartStorm,
  /** Every machine is cut off, one after the other, and connected again in another order. */
  swizzle,
  /**
   * One copy of a sealed segment is damaged. Then each of the others is away for a while, in turn.
   */
  rotCopy,
  /**
   * Every copy of a sealed segment is damaged, each in another place, while none can reach the
   * others.
   */
  rotEveryCopy,
  /**
   * A member lags, the copy of another one is damaged, which is noticed at a restart, and the
   * leader goes away.
   */
  rotAndLose,
  /**
   * A metadata leader is paused for longer than an election takes, while it has pending requests.
   */
  pauseMetadataLeader,
  /** Two metadata leaders recover the same segment, one of them after a pause. */
  rivalRecoveries,
  /** Disks are full for a while, also those of leaders that are about to open a segment. */
  fullDisks,
  /**
   * A voter votes and acknowledges, and is then put back to its earlier state. It is asked by the
   * server that was cut off in the meantime.
   */
  putBackVoter,
  /** The same with a voter whose Raft log was deleted. */
  emptyVoter,
  /**
   * A voter loses power right after its vote has decided an election. Then the request of the other
   * candidate arrives.
   */
  forgottenVote,
  /** A voter dies before it learns of its promotion. Then the disk of another voter is lost. */
  promotedUnaware,
  /**
   * Proposals take long, and are applied after what their clients did once they had abandoned them.
   */
  lateProposals,
  /**
   * Of the members that had the acknowledged records, one has an empty disk and the other is away.
   */
  emptyWitness,
  /**
   * Records that are acknowledged because of a recovery are on one disk only, and that disk is
   * lost.
   */
  lonelyTail,
  /**
   * The syncs of a member fail and its process is restarted. It acknowledges records and loses
   * power. Then the leader's disk is lost.
   */
  failedSync,
  /** Answers with records of the shared cursor are lost, and nodes with some of them die. */
  lostDeliveries,
  /** A leader of the shared cursor is replaced while it is cut off, and learns of it late. */
  staleLeader,
  /**
   * The operator creates the cluster (ADR 0150) during power failures. There are no faults after
   * that.
   */
  beginByOperator: () => null,
  /** All disks but one are lost. It is a run of its own (forcedRecovery.ts). */
  forcedRecovery: () => null,
  /**
   * Connections of clients break, because of what `--focus` adds to the plan. There are no faults
   * after that.
   */
  lostReplies: () => null,
  /** There are no faults, and clients can rely on more. */
  noFaults: () => null,
  /**
   * A leader of the shared cursor dies, and its successor is one of the nodes that learn late who
   * leads.
   */
  lateSuccessor,
  /**
   * The number of voters changes while machines die. If two of five die, the others must become the
   * three.
   */
  changeVoters,
  /**
   * A leader of the shared cursor reports that it cannot continue, and learns late that it was
   * replaced.
   */
  unfitLeader,
  /** A node is alive but applies nothing, because its syncs hang. */
  hangingSyncs,
  /** The disk of a leader is full and stays so, while the others have room. */
  fullLeader,
  /** A node leaves the cluster, and joins again with an empty disk. */
  replaceNode,
  /** The same while nothing fails and little is written, so that nothing else helps the node. */
  calmDeparture: replaceNode,
  /** All machines of a zone, or all nodes on a host, lose power; or one of them loses its disk. */
  loseZone,
  loseHost,
  /** A cluster is upgraded node by node from release 0.1.0. One node goes back for a while. */
  rollingVersion,
  /** Members of a group share partitions while they and their coordinator fail. */
  replacedCoordinator,
  /** Segments roll over and nodes drain while replication is slow. Nothing fails. */
  plannedHandover,
  /** A leader is paused until its lease lapses, or until it is replaced. */
  starvedLeader,
} as const satisfies Readonly<Record<string, Scenario>>;

export type ScenarioKind = keyof typeof SCENARIOS;

/** Scenarios that cannot run in a cluster with fewer machines. */
export const MACHINES_MIN: Readonly<Partial<Record<ScenarioKind, number>>> = {
  fenceLeader: 4,
  copyMadeByFence: 4,
  emptyWitness: 5,
  lonelyTail: 5,
  changeVoters: 5,
  replaceNode: 4,
  calmDeparture: 4,
};

function powerFailureAtAcknowledgement(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage);
  if (cast === null) return null;
  const machines = chance(random, 0.5) ? cluster.machines : [cast.leader, ...cast.others];
  const isWorst = chance(random, 0.6);
  for (const { disk } of machines) {
    disk.faults = {
      ...CRASH_ONLY,
      ...(isWorst ? { lostWriteProbability: 1, lostNameProbability: 1 } : {}),
      slowSyncProbability: 0.7,
      slowSyncMs: { min: 20, max: 400 },
    };
  }
  stage.later(between(random, 20, 500), () => {
    stage.atAcknowledgement(500, () => powerFail(stage, machines, 300));
  });
  return 2500;
}

/** Cuts a member off from its leader for a while, so that it lags. */
function lag(stage: Stage, { leader, others }: Cast): readonly Machine[] {
  const { cluster } = stage;
  const laggard = others[0];
  if (laggard === undefined) return [];
  cluster.network.cut(leader.address, laggard.address);
  return others.slice(1);
}

function lagAndLose(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage);
  if (cast === null) return null;
  const full = lag(stage, cast);
  const backMs = between(random, 1500, 3000);
  const isPower = chance(random, 0.5);
  const losesDisk = chance(random, 0.4);
  stage.later(between(random, 20, 400), () => {
    stage.atAcknowledgement(400, () => {
      if (isPower) cluster.crash(cast.leader);
      else cluster.kill(cast.leader);
      cluster.network.heal();
      for (const machine of full.slice(0, cast.segment.ackQuorum - 1)) {
        if (losesDisk && stage.tryLoseDisk(machine, between(random, 50, 300))) continue;
        cluster.network.isolate(machine.address);
      }
    });
  });
  stage.later(400 + 400 + backMs, () => {
    if (!cast.leader.isRunning) cluster.start(cast.leader);
  });
  return 400 + 400 + backMs + 500;
}

function loseAfterSeal(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage);
  if (cast === null) return null;
  const full = lag(stage, cast);
  stage.later(between(random, 20, 400), () => {
    stage.atAcknowledgement(400, () => {
      cluster.kill(cast.leader);
      cluster.network.heal();
      whenState(stage, cast, ['SEALED'], () => {
        for (const machine of full) stage.tryLoseDisk(machine, 200);
      });
    });
  });
  return 4000;
}

/** Leaves a leader with only W-1 members. */
function cutOff({ cluster }: Stage, { segment, leader, others }: Cast): readonly Machine[] {
  const loyal = others.slice(0, segment.ackQuorum - 1);
  for (const machine of cluster.machines) {
    if (machine !== leader && !loyal.includes(machine)) cutBoth(cluster, leader, machine);
  }
  return loyal;
}

function zombie(stage: Stage): number | null {
  const cast = drawSegment(stage);
  if (cast === null || stage.cluster.machines.length < 3) return null;
  cutOff(stage, cast);
  return between(stage.random, 1500, 3500);
}

function fenceLeader(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  const isFit = ({ leader, others }: Cast): boolean =>
    leader !== metadata && !others.includes(metadata as Machine);
  const cast = drawSegment(stage, isFit);
  const loyal = cast?.others[0];
  // The metadata must have its majority without these two.
  if (cast === null || !metadata || !loyal || cluster.machines.length < 4) return null;
  const { leader, segment } = cast;
  for (const machine of cluster.machines) {
    cutBoth(cluster, leader, machine);
    cutBoth(cluster, loyal, machine);
  }
  whenState(stage, cast, ['RECOVERING'], () => healBoth(cluster, leader, metadata));
  // Nothing was committed in the meantime, so the segment has room for records after the fence.
  const watch = (): void => {
    const epoch = leader.parts?.host.replica(segment.segmentId)?.fenceEpoch ?? 0;
    if (epoch > 0) healBoth(cluster, leader, loyal);
    else stage.later(1, watch);
  };
  watch();
  return between(random, 2500, 4000);
}

function copyMadeByFence(stage: Stage): number | null {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  if (metadata === undefined || cluster.machines.length < 4) return null;
  const laggard = pick(
    random,
    cluster.machines.filter((machine) => machine !== metadata),
  );
  for (const machine of cluster.machines) {
    if (machine !== metadata && machine !== laggard) cutBoth(cluster, laggard, machine);
  }
  const first = metadataOf(cluster)?.nextSegmentId ?? 0;
  const isFit = ({ segment, leader, others }: Cast): boolean =>
    segment.segmentId >= first &&
    leader !== metadata &&
    others.includes(laggard) &&
    !others.includes(metadata);
  const watch = (): void => {
    const cast = drawSegment(stage, isFit);
    if (cast === null) {
      stage.later(POLL_MS, watch);
      return;
    }
    stage.later(between(random, 50, 300), () => {
      stage.atAcknowledgement(200, () => {
        cluster.kill(cast.leader);
        // Only the metadata leader can reach the others. It copies, and the next leader gets no
        // answer from them.
        for (const member of cast.others) {
          for (const machine of cluster.machines) {
            if (machine !== metadata && machine !== member) cutBoth(cluster, member, machine);
          }
        }
        whenState(stage, cast, ['SEALED'], () => {
          stage.later(500, () => {
            for (const machine of cluster.machines) {
              if (machine !== laggard) healBoth(cluster, laggard, machine);
            }
          });
        });
      });
    });
  };
  watch();
  return 6000;
}

function zombieAndPowerFailure(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage);
  if (cast === null) return null;
  const loyal = cutOff(stage, cast);
  stage.later(between(random, 300, 900), () => {
    for (const machine of loyal) cutBoth(cluster, cast.leader, machine);
  });
  whenState(stage, cast, ['SEALED'], () => {
    for (const machine of loyal) {
      machine.disk.faults = { ...CRASH_ONLY, lostWriteProbability: 1 };
      healBoth(cluster, cast.leader, machine);
    }
    powerFail(stage, loyal, 20);
  });
  return 5000;
}

function closeWithoutMembers(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage);
  if (cast === null) return null;
  const isAlone = chance(random, 0.5);
  for (const machine of isAlone ? cluster.machines : cast.others) {
    // Acknowledgements are lost, but messages of the leader arrive.
    if (machine !== cast.leader) cluster.network.cut(machine.address, cast.leader.address);
  }
  stage.later(between(random, 0, 300), () => {
    cast.leader.parts?.segments.closeAll();
    if (!isAlone) answerAfterFreeze(stage, cast);
  });
  if (isAlone) stage.later(between(random, 300, 1500), () => healWithTrouble(stage, cast));
  return between(random, 2000, 3500);
}

function healWithTrouble(stage: Stage, { leader }: Cast): void {
  const { cluster, random } = stage;
  cluster.network.heal();
  for (const { disk } of chance(random, 0.5) ? cluster.machines : []) {
    disk.faults = { ...CRASH_ONLY, slowSyncProbability: 0.5, slowSyncMs: { min: 20, max: 300 } };
  }
  if (chance(random, 0.5)) stage.atAcknowledgement(300, () => cluster.kill(leader));
}

/**
 * The members answer as soon as the leader has frozen its end, which takes a while to reach the
 * metadata.
 */
function answerAfterFreeze(stage: Stage, { leader, segment }: Cast): void {
  const { cluster, random } = stage;
  const metadata = metadataLeader(cluster);
  const watch = (): void => {
    const leaders = leader.parts?.segments.leaders() ?? [];
    const led = leaders.find((other) => other.segment.segmentId === segment.segmentId);
    if (led === undefined) return;
    if (led.state !== 'Frozen') {
      stage.later(FREEZE_POLL_MS, watch);
      return;
    }
    cluster.network.heal();
    if (metadata === undefined || metadata === leader) return;
    cluster.network.cut(leader.address, metadata.address);
    stage.later(between(random, 100, 400), () => healBoth(cluster, leader, metadata));
  };
  watch();
}

function electionStorm(stage: Stage): number | null {
  const { cluster, random } = stage;
  const calm = cluster.network.faults;
  cluster.network.faults = { ...calm, slowProbability: 0.5, slowMs: 500 };
  const down = metadataLeader(cluster);
  if (down !== undefined) cluster.kill(down);
  const watch = (): void => {
    const candidates = cluster.machines.filter(
      (machine) => machine.parts?.raft.status().role === 'Candidate',
    );
    const voters = cluster.machines.filter(
      (machine) => machine.isRunning && !candidates.includes(machine),
    );
    if (candidates.length > 0 && voters.length > 0 && chance(random, 0.15)) {
      powerFail(stage, [pick(random, voters)], 5);
    }
    stage.later(10, watch);
  };
  watch();
  stage.later(2500, () => (cluster.network.faults = calm));
  return 3000;
}

function restartStorm(stage: Stage): number | null {
  const { cluster, random } = stage;
  const machine = pick(random, cluster.machines);
  const again = (): void => {
    if (machine.isRunning) {
      if (chance(random, 0.5)) cluster.kill(machine);
      else cluster.crash(machine);
    } else cluster.start(machine);
    stage.later(between(random, 1, 150), again);
  };
  again();
  return between(random, 500, 2500);
}

function swizzle(stage: Stage): number | null {
  const { cluster, random } = stage;
  for (const machine of shuffled(random, cluster.machines)) {
    stage.later(between(random, 0, 1000), () => cluster.network.isolate(machine.address));
    stage.later(between(random, 1000, 2500), () => {
      for (const other of cluster.machines)
        if (other !== machine) healBoth(cluster, machine, other);
    });
  }
  return 2600;
}

function pauseMetadataLeader(stage: Stage): number | null {
  const { cluster, random } = stage;
  const process = metadataLeader(cluster)?.process;
  if (process === undefined || process === null) return null;
  stage.atAcknowledgement(200, () => process.pause());
  stage.later(between(random, 800, 2500), () => process.resume());
  return 2600;
}

function rivalRecoveries(stage: Stage): number | null {
  const { cluster, random } = stage;
  const cast = drawSegment(stage);
  const first = metadataLeader(cluster);
  const process = first?.process;
  if (cast === null || !process || cast.leader === first) return null;
  const cutOffMachines = cutOff(stage, cast);
  whenState(stage, cast, ['RECOVERING'], () => {
    stage.later(between(random, 0, 60), () => process.pause());
    stage.later(between(random, 700, 1500), () => {
      for (const machine of chance(random, 0.5) ? cutOffMachines : []) {
        cutBoth(cluster, cast.leader, machine);
      }
      process.resume();
    });
  });
  return 5000;
}
