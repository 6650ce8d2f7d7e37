/**
 * Combined faults with a purpose. Each scenario tries to cause a situation that a rule of the
 * design exists for, because single random faults would need too many seeds for it. All are legal:
 * disks are only lost through `tryLoseDisk` and `tryRuinDisk`, which respect what the cluster must
 * survive.
 */
import { laggingLeader, restoredBank, troubledBank } from './bankScenarios.ts';
import { electionStorm, pauseMetadataLeader, restartStorm, swizzle } from './churnScenarios.ts';
import {
  duplicateProposals,
  lateCommits,
  lateProposals,
  lateSuccessor,
  lostDeliveries,
  replacedCoordinator,
  staleLeader,
  unfitLeader,
} from './clientScenarios.ts';
import { closeWithoutMembers, lostSnapshots } from './closingScenarios.ts';
import { damageFileAndLose } from './fileScenarios.ts';
import { fullDisks, fullLeader } from './diskScenarios.ts';
import { loseHost, loseZone } from './domainScenarios.ts';
import {
  lagAndLose,
  loseAfterSeal,
  lostAppends,
  powerFailureAtAcknowledgement,
} from './durabilityScenarios.ts';
import {
  copyMadeByFence,
  fenceLeader,
  rivalRecoveries,
  zombie,
  zombieAndPowerFailure,
} from './fencingScenarios.ts';
import { plannedHandover, starvedLeader } from './handoverScenarios.ts';
import { replaceNode } from './leavingScenarios.ts';
import { mistakenLoss } from './lossScenarios.ts';
import {
  emptyWitness,
  failedSync,
  hangingSyncs,
  lonelyTail,
  replacedWitness,
} from './recoveryScenarios.ts';
import { rotAndLose, rotCopy, rotEveryCopy } from './rotScenarios.ts';
import type { Stage } from './stage.ts';
import { starvedCluster } from './starvation.ts';
import { rollingVersion } from './versionScenarios.ts';
import {
  changeVoters,
  emptyVoter,
  forgottenVote,
  promotedUnaware,
  putBackVoter,
} from './voterScenarios.ts';
import { troubledGroups, troubledQueue } from './workloads/scenarios.ts';

/** Returns how long the scenario takes, after which its faults end; null if it cannot run now. */
type Scenario = (stage: Stage) => number | null;

export const SCENARIOS = {
  /**
   * All machines, or the members of one segment, lose power right after an acknowledgement, while
   * syncs are slow.
   */
  powerFailureAtAcknowledgement,
  /** The same while all appends take the journal, or bypass the page cache. */
  journaledWrites: powerFailureAtAcknowledgement,
  directWrites: powerFailureAtAcknowledgement,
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
  /** The same with a file that is cut, zeroed at its end, missing or an older copy. */
  damageFileAndLose,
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
  /** The cluster is recovered from one disk. It is a run of its own (forcedRecovery.ts). */
  forcedRecovery: () => null,
  /**
   * Connections of clients break, because of what `--focus` adds to the plan. There are no faults
   * after that.
   */
  lostReplies: () => null,
  /** There are no faults, and clients can rely on more. */
  noFaults: () => null,
  /** The same, with retention, which deletes replicas before the final power failure. */
  expiredReplicas: () => null,
  /** The same, while the freed blocks are reused and zeroed. */
  erasedReplicas: () => null,
  /** Some messages are late, because of what `--focus` adds to the plan, while records commit. */
  lateConfirmations: () => null,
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
  /** A cluster is upgraded from the previous release. One node goes back for a while. */
  rollingVersion,
  /** Members of a group share partitions while they and their coordinator fail. */
  replacedCoordinator,
  /** Segments roll over and nodes drain while replication is slow. Nothing fails. */
  plannedHandover,
  /** A leader is paused until its lease lapses, or until it is replaced. */
  starvedLeader,
  /** All nodes are starved until their leases are extended. Then a leader with one is cut off. */
  starvedCluster,
  /** Appends are lost while the members still acknowledge earlier ones. Then the leader dies. */
  lostAppends,
  /** A coordinator's offset commits are duplicated, or delayed until it has been replaced. */
  lateCommits,
  /** As emptyWitness, but the new disk registers while the segment is still open. */
  replacedWitness,
  /** A new leader's requests for the producer snapshot all time out. */
  lostSnapshots,
  /** An administrator tries to give up records whose disks are only unreachable. */
  mistakenLoss,
  /** Forwarded proposals are applied again after later ones. */
  duplicateProposals,
  /** Under transactions, a leader applies the metadata late. */
  laggingLeader,
  /** Transactions and compaction meet failovers, drains, full disks and duplicate proposals. */
  troubledBank,
  /** The same with an object store, copies of which are restored. */
  restoredBank,
  /** A copy of all disks runs beside the cluster, on the same object store. */
  clonedDisks: () => null,
  /** A short run, whose bucket then goes through several disasters. */
  disasters: () => null,
  /** A queue, or a KIP-848 group, meets failovers, drains, full disks, rot and late proposals. */
  troubledQueue,
  troubledOrder: troubledGroups,
  troubledSchedule: troubledGroups,
  troubledConsumers: troubledGroups,
  /** The same for a mirror. */
  troubledMirror: troubledGroups,
  troubledSchemas: troubledGroups,
  /** A fault lasts for minutes, and `doctor` must report it (workloads/outages.ts). */
  lastingOutage: () => null,
  /** Nothing fails. It is a run of its own (workloads/plannedOperations.ts). */
  plannedOperations: () => null,
  /** A queue is promoted. They are runs of their own (workloads/mirror/queuePromotion.ts). */
  promotedOrder: () => null,
  promotedSchedule: () => null,
  /** The load changes. It is a run of its own (workloads/shiftingLoad.ts). */
  shiftingLoad: () => null,
  /** A team reaches its storage quota. It is a run of its own (workloads/floodedQuota.ts). */
  floodedQuota: () => null,
  /** One host has a lasting fault. It is a run of its own (unwell/unwellHost.ts). */
  unwellHost: () => null,
  /** Clients ask for more than a node's memory. It is a run of its own (crowd.ts). */
  crowd: () => null,
  /** Disks are replaced faster than they are refilled. It is a run of its own (hastyUpgrade.ts). */
  hastyUpgrade: () => null,
  /** A node returns with a large gap. It is a run of its own (returningNode.ts). */
  returningNode: () => null,
  /** Replicas vanish under slow reads. It is a run of its own (workloads/vanishingReplicas.ts). */
  vanishingReplicas: () => null,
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
