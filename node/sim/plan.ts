/**
 * The plan of a run, drawn from its seed. Each run has some kinds of faults and leaves others out
 * ("swarm"), because a run with all of them finds less than many runs with a few each.
 */
import { SeededRandom, between, chance, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import type { RaftDriverSettings } from '../raft/driver/options.ts';
import type { ClusterConfig } from '../state/types.ts';
import { MACHINES_MIN, SCENARIOS } from './scenarios.ts';
import type { ScenarioKind } from './scenarios.ts';
import { CALM_NETWORK } from './simNetwork.ts';
import type { NetworkFaults } from './simNetwork.ts';
import { SIM_STORAGE, type SimStorage } from './simStorage.ts';
import { CALM_STREAMS } from './simStreams.ts';
import type { StreamFaults } from './simStreams.ts';
import { FOCUSED_ON_WORKLOADS } from './workloads/scenarios.ts';

/** Kinds of faults, with how likely a run has them. */
const FAULT_PROBABILITIES = {
  /** kill -9, and a start on the same disk. */
  kill: 0.6,
  /** Power failure: unsynced writes are lost or torn. */
  powerFailure: 0.6,
  /** SIGSTOP for up to some seconds. */
  pause: 0.4,
  /** A node cut off from the others, both ways. */
  isolate: 0.4,
  /** Messages in one direction between two nodes are lost. */
  oneWayCut: 0.3,
  clockJump: 0.3,
  slowDisk: 0.3,
  fullDisk: 0.2,
  /**
   * The data directory is emptied while the node is down. Then the disk is declared lost and
   * replaced. Once per run.
   */
  loseDisk: 0.25,
  /** A disk is put back to an earlier state. It is refused, then replaced. Once per run. */
  rollBackDisk: 0.1,
  /** A bit flips anywhere on one disk. Once per run. */
  rot: 0.15,
  /**
   * From some time on, every sync fails. The disk becomes read-only and is replaced. Once per run.
   */
  failSyncs: 0.1,
} as const;

export type FaultKind = keyof typeof FAULT_PROBABILITIES;

/** Faults that cost a disk. R=3/W=2 survives one of them, so a run has at most one. */
export const DISK_LOSSES: readonly FaultKind[] = ['loseDisk', 'rollBackDisk', 'rot', 'failSyncs'];

export interface RunPlan {
  readonly nodeCount: number;
  readonly topicCount: number;
  readonly partitionsPerTopic: number;
  /** R=5/W=3 instead of the default. */
  readonly isFiveFold: boolean;
  /** R=1/W=1 for the first topic: whatever costs it a copy loses records. */
  readonly isFirstSingle: boolean;
  readonly windowMax: number;
  /** Of the text client; 0 for none. */
  readonly putCount: number;
  /** Of each producer of the client library; 0 for none. */
  readonly libraryCount: number;
  /** Batches of the Kafka producer without idempotence; 0 for none. */
  readonly pipelinedCount: number;
  /** Of each teller of the bank, which uses transactions and compaction; 0 for no bank. */
  readonly transferCount: number;
  /** Members of a group share the partitions of the first topic. */
  readonly hasGroup: boolean;
  readonly streams: StreamFaults;
  readonly producersPerTopic: number;
  readonly recordsPerProducer: number;
  /**
   * The longest pause between two batches of a producer. With a longer pause, more faults overlap
   * in a run.
   */
  readonly paceMs: number;
  readonly config: ClusterConfig;
  readonly raft: Partial<RaftDriverSettings>;
  readonly storage: SimStorage;
  readonly network: NetworkFaults;
  readonly faults: readonly FaultKind[];
  readonly scenarios: readonly ScenarioKind[];
  /** Of a topic that deletes its old records; 0: there is none. */
  readonly retentionMs: number;
  /** All machines lose power once everything is done, before the logs are read. */
  readonly endsWithPowerFailure: boolean;
  /** Between two faults. */
  readonly faultIntervalMs: { readonly min: number; readonly max: number };
  /** How long one lasts. */
  readonly faultDurationMs: { readonly min: number; readonly max: number };
}

/** The parts of runs with a focus, and those of runs about other clients. */
const FOCUSED: Partial<RunPlan> = {
  storage: SIM_STORAGE.usual,
  faults: [],
  putCount: 0,
  libraryCount: 0,
  pipelinedCount: 0,
  transferCount: 0,
  hasGroup: false,
  retentionMs: 0,
  topicCount: 1,
  producersPerTopic: 2,
  recordsPerProducer: 200,
  paceMs: 20,
  faultIntervalMs: { min: 50, max: 400 },
};
const LONG_SEGMENTS: ClusterConfig = {
  metadataVoters: 3,
  maxSegmentEntries: 1000,
  maxSegmentBytes: 1024 * 1024,
  maxSegmentAgeMs: 3_600_000,
};
/** Runs with failure domains: checkers/spread.ts lays out six machines for three replicas. */
const IN_DOMAINS = { nodeCount: 6, isFiveFold: false } as const;
const FOCUSED_ON_DOMAINS: Partial<RunPlan> = {
  ...IN_DOMAINS,
  partitionsPerTopic: 2,
  producersPerTopic: 1,
  recordsPerProducer: 150,
  paceMs: 400,
  config: { ...LONG_SEGMENTS, maxSegmentEntries: 15 },
  faultIntervalMs: { min: 100, max: 1000 },
  network: CALM_NETWORK,
  endsWithPowerFailure: false,
};
/**
 * A failover risks records only if the old leader gets batches and its segment has room. So there
 * are enough producers for one to be connected to it, and they outlast a recovery.
 */
const FOCUSED_ON_FAILOVER: Partial<RunPlan> = {
  partitionsPerTopic: 1,
  producersPerTopic: 4,
  recordsPerProducer: 100,
  paceMs: 200,
  config: { ...LONG_SEGMENTS, maxSegmentEntries: 200 },
};
/** With five voters, the metadata keeps its majority without any two replicas of a segment. */
const WITH_FIVE_VOTERS: Partial<RunPlan> = {
  ...FOCUSED_ON_FAILOVER,
  nodeCount: 5,
  isFiveFold: false,
  config: { ...LONG_SEGMENTS, maxSegmentEntries: 60, metadataVoters: 5 },
};
const FOCUSED_ON_GROUP: Partial<RunPlan> = {
  hasGroup: true,
  isFiveFold: false,
  partitionsPerTopic: 2,
  producersPerTopic: 1,
  recordsPerProducer: 100,
  paceMs: 200,
  endsWithPowerFailure: false,
  config: LONG_SEGMENTS,
};
const FOCUSED_ON_BANK: Partial<RunPlan> = {
  transferCount: 40,
  isFiveFold: false,
  partitionsPerTopic: 1,
  producersPerTopic: 1,
  recordsPerProducer: 20,
  paceMs: 200,
};
const FOCUSED_BY_KIND: Readonly<Partial<Record<ScenarioKind, Partial<RunPlan>>>> = {
  ...FOCUSED_ON_WORKLOADS,
  fenceLeader: { ...WITH_FIVE_VOTERS, windowMax: 1 },
  copyMadeByFence: WITH_FIVE_VOTERS,
  zombieAndPowerFailure: FOCUSED_ON_FAILOVER,
  journaledWrites: { storage: SIM_STORAGE.journaled, partitionsPerTopic: 2 },
  directWrites: { storage: SIM_STORAGE.direct, partitionsPerTopic: 1, config: LONG_SEGMENTS },
  rivalRecoveries: { ...WITH_FIVE_VOTERS, recordsPerProducer: 200 },
  zombie: FOCUSED_ON_FAILOVER,
  lostAppends: FOCUSED_ON_FAILOVER,
  lagAndLose: FOCUSED_ON_FAILOVER,
  replacedWitness: WITH_FIVE_VOTERS,
  lostSnapshots: WITH_FIVE_VOTERS,
  mistakenLoss: WITH_FIVE_VOTERS,
  emptyWitness: { isFiveFold: false },
  // A segment of several pages: those that are written again are written as a whole.
  failedSync: { isFiveFold: false, recordsPerProducer: 400, config: LONG_SEGMENTS },
  lonelyTail: { isFiveFold: false, recordsPerProducer: 400 },
  lostDeliveries: { putCount: 300, partitionsPerTopic: 1, recordsPerProducer: 20 },
  staleLeader: {
    isFiveFold: false,
    nodeCount: 3,
    putCount: 300,
    partitionsPerTopic: 1,
    recordsPerProducer: 20,
  },
  unfitLeader: {
    nodeCount: 3,
    isFiveFold: false,
    putCount: 300,
    partitionsPerTopic: 1,
    recordsPerProducer: 20,
  },
  lateSuccessor: {
    isFiveFold: false,
    nodeCount: 4,
    putCount: 300,
    partitionsPerTopic: 2,
    recordsPerProducer: 20,
  },
  lostReplies: {
    putCount: 300,
    partitionsPerTopic: 1,
    recordsPerProducer: 20,
    streams: { ...CALM_STREAMS, resetProbability: 0.02 },
  },
  expiredReplicas: {
    retentionMs: 2000,
    recordsPerProducer: 20,
    config: { ...LONG_SEGMENTS, maxSegmentEntries: 10 },
    endsWithPowerFailure: true,
  },
  noFaults: {
    putCount: 300,
    partitionsPerTopic: 1,
    network: CALM_NETWORK,
    streams: CALM_STREAMS,
    endsWithPowerFailure: false,
  },
  // They go on until the disk has long been full.
  fullLeader: { recordsPerProducer: 400, paceMs: 100 },
  changeVoters: { isFiveFold: true, recordsPerProducer: 400, paceMs: 100 },
  lateProposals: { libraryCount: 400, recordsPerProducer: 50 },
  duplicateProposals: { libraryCount: 300, recordsPerProducer: 20, paceMs: 50 },
  replaceNode: {
    isFiveFold: false,
    isFirstSingle: true,
    topicCount: 2,
    faults: ['kill', 'powerFailure', 'pause', 'isolate', 'slowDisk'],
    recordsPerProducer: 400,
    paceMs: 100,
    faultIntervalMs: { min: 200, max: 2000 },
  },
  // Some copies are sealed and can move; the last segments stay open unless they are closed for it.
  calmDeparture: {
    nodeCount: 4,
    isFiveFold: false,
    isFirstSingle: true,
    partitionsPerTopic: 1,
    producersPerTopic: 1,
    recordsPerProducer: 100,
    paceMs: 100,
    config: { ...LONG_SEGMENTS, maxSegmentEntries: 10 },
    network: CALM_NETWORK,
    streams: CALM_STREAMS,
    endsWithPowerFailure: false,
  },
  // The next outage often comes before the spread is back, and takes a leader with its follower.
  loseZone: {
    ...FOCUSED_ON_DOMAINS,
    partitionsPerTopic: 3,
    faultIntervalMs: { min: 100, max: 400 },
  },
  loseHost: FOCUSED_ON_DOMAINS,
  rollingVersion: {
    nodeCount: 3,
    isFiveFold: false,
    partitionsPerTopic: 1,
    producersPerTopic: 1,
    recordsPerProducer: 400,
    paceMs: 100,
  },
  plannedHandover: {
    pipelinedCount: 500,
    partitionsPerTopic: 1,
    recordsPerProducer: 20,
    config: { ...LONG_SEGMENTS, maxSegmentEntries: 15 },
    network: { ...CALM_NETWORK, duplicateProbability: 0.02 },
    streams: CALM_STREAMS,
    endsWithPowerFailure: false,
  },
  starvedLeader: { pipelinedCount: 600, partitionsPerTopic: 1, recordsPerProducer: 20 },
  replacedCoordinator: FOCUSED_ON_GROUP,
  lateCommits: { ...FOCUSED_ON_GROUP, recordsPerProducer: 300 },
  laggingLeader: {
    ...FOCUSED_ON_BANK,
    nodeCount: 3,
    transferCount: 30,
    config: { ...LONG_SEGMENTS, maxSegmentEntries: 10 },
    network: CALM_NETWORK,
    streams: CALM_STREAMS,
    endsWithPowerFailure: false,
  },
  restoredBank: {
    ...FOCUSED_ON_BANK,
    nodeCount: 4,
    config: { ...LONG_SEGMENTS, maxSegmentEntries: 6 },
  },
  hastyUpgrade: { config: { ...LONG_SEGMENTS, metadataVoters: 3, maxSegmentEntries: 10 } },
  crowd: { config: { ...LONG_SEGMENTS, metadataVoters: 3, maxSegmentEntries: 100 } },
  disasters: { recordsPerProducer: 30, paceMs: 50 },
  unwellHost: { config: { ...LONG_SEGMENTS, metadataVoters: 3, maxSegmentEntries: 100 } },
  clonedDisks: { recordsPerProducer: 100, paceMs: 200 },
  troubledBank: {
    ...FOCUSED_ON_BANK,
    nodeCount: 4,
    faults: ['kill', 'powerFailure', 'pause', 'isolate', 'slowDisk'],
    faultIntervalMs: { min: 200, max: 1500 },
    faultDurationMs: { min: 50, max: 2000 },
  },
};

/** Scenarios that a random run does not draw like the others. */
const SPECIAL: readonly ScenarioKind[] = [
  'forcedRecovery',
  'replaceNode',
  'calmDeparture',
  'loseZone',
  'loseHost',
  'rollingVersion',
  'replacedCoordinator',
  'plannedHandover',
  'starvedLeader',
  'lostAppends',
  'lateCommits',
  'duplicateProposals',
  'lostSnapshots',
  'mistakenLoss',
  'replacedWitness',
  'laggingLeader',
  'troubledBank',
  'restoredBank',
  'clonedDisks',
  'disasters',
  'unwellHost',
  'crowd',
  'hastyUpgrade',
  'journaledWrites',
  'expiredReplicas',
  'directWrites',
  ...(Object.keys(FOCUSED_ON_WORKLOADS) as ScenarioKind[]),
];

/** How likely a run loses zones or hosts, among its single faults. */
const DOMAINS_PROBABILITY = 0.08;

/** How likely a run has transactions and compaction. */
const BANK_PROBABILITY = 0.25;

/** How likely a run has a group with members. */
const GROUP_PROBABILITY = 0.2;

/**
 * How likely a run with enough machines is about nodes that leave. It has no other scenario: these
 * take long, so one among many would hardly ever have its turn.
 */
const LEAVING_PROBABILITY = 0.15;

/**
 * Draws a run.
 * @param focus - Only this scenario, often: for runs that aim at a rule.
 */
export function drawPlan(random: SeededRandom, focus?: ScenarioKind): RunPlan {
  const plan = drawAny(random);
  if (focus === undefined) return sometimesInDomains(plan);
  return {
    ...plan,
    nodeCount: Math.max(plan.nodeCount, MACHINES_MIN[focus] ?? 0),
    scenarios: [focus],
    ...FOCUSED,
    ...FOCUSED_BY_KIND[focus],
  };
}

function sometimesInDomains(plan: RunPlan): RunPlan {
  // Seeded by the plan, so that the other runs draw what they would without it.
  const random = new SeededRandom(plan.faultIntervalMs.max * plan.faultDurationMs.max);
  if (!chance(random, DOMAINS_PROBABILITY)) return plan;
  const scenarios = [pick<ScenarioKind>(random, ['loseZone', 'loseHost'])];
  return { ...plan, ...IN_DOMAINS, scenarios, config: { ...plan.config, metadataVoters: 3 } };
}

function drawAny(random: SeededRandom): RunPlan {
  const faults = (Object.keys(FAULT_PROBABILITIES) as FaultKind[]).filter((kind) =>
    chance(random, FAULT_PROBABILITIES[kind]),
  );
  const nodeCount = pick(random, [3, 3, 4, 5, 5]);
  // It has its own generator, so that a new scenario does not change the rest of a seed's plan.
  const ofScenarios = random.fork();
  const plan: RunPlan = {
    nodeCount,
    topicCount: between(random, 1, 2),
    partitionsPerTopic: chance(random, 0.2) ? 2 : 1,
    isFiveFold: nodeCount === 5 && chance(random, 0.4),
    isFirstSingle: false,
    windowMax: between(random, 1, 5),
    putCount: sometimes(random, { min: 20, max: 100 }),
    streams: { ...CALM_STREAMS, resetProbability: chance(random, 0.4) ? 0.003 : 0 },
    producersPerTopic: between(random, 1, 2),
    recordsPerProducer: between(random, 30, 200),
    paceMs: pick(random, [20, 100, 200, 400]),
    endsWithPowerFailure: chance(random, 0.5),
    libraryCount: sometimes(random, { min: 30, max: 200 }),
    hasGroup: false,
    pipelinedCount: 0,
    transferCount: 0,
    storage: SIM_STORAGE.usual,
    config: drawConfig(random, nodeCount),
    raft: chance(random, 0.5)
      ? { segmentBytes: 64 * 1024, snapshotThresholdEntries: between(random, 10, 60) }
      : {},
    network: {
      ...CALM_NETWORK,
      lossProbability: chance(random, 0.4) ? 0.02 : 0,
      duplicateProbability: chance(random, 0.4) ? 0.02 : 0,
      slowProbability: chance(random, 0.5) ? 0.05 : 0,
      slowMs: between(random, 5, 200),
    },
    faults: onlyOneLoss(faults),
    scenarios: (Object.keys(SCENARIOS) as ScenarioKind[]).filter(
      (kind) => !SPECIAL.includes(kind) && chance(ofScenarios, 0.3),
    ),
    retentionMs: chance(ofScenarios, 0.3) ? between(ofScenarios, 2000, 5000) : 0,
    faultIntervalMs: { min: 100, max: between(random, 500, 4000) },
    faultDurationMs: { min: 50, max: between(random, 500, 4000) },
  };
  const special = withSpecial(plan, ofScenarios);
  const pipelinedCount = sometimes(ofScenarios, { min: 100, max: 300 });
  const transferCount = chance(ofScenarios, BANK_PROBABILITY) ? between(ofScenarios, 15, 40) : 0;
  const { usual, journaled, direct } = SIM_STORAGE;
  const storage = pick<SimStorage>(ofScenarios, [usual, usual, journaled, journaled, direct]);
  return { ...special, pipelinedCount, transferCount, storage };
}

function withSpecial(plan: RunPlan, ofScenarios: Random): RunPlan {
  if (mayLeave(plan) && chance(ofScenarios, LEAVING_PROBABILITY)) {
    return { ...plan, scenarios: ['replaceNode'] };
  }
  return chance(ofScenarios, GROUP_PROBABILITY)
    ? { ...plan, hasGroup: true, scenarios: [...plan.scenarios, 'replacedCoordinator'] }
    : plan;
}

function drawConfig(random: SeededRandom, nodeCount: number): RunPlan['config'] {
  return {
    metadataVoters: nodeCount === 5 && chance(random, 0.5) ? 5 : 3,
    maxSegmentEntries: between(random, 5, 120),
    maxSegmentBytes: 1024 * 1024,
    maxSegmentAgeMs: chance(random, 0.2) ? 1500 : 3_600_000,
  };
}

/** The other nodes have room for all copies of each segment. */
function mayLeave({ nodeCount, isFiveFold }: RunPlan): boolean {
  return nodeCount >= (MACHINES_MIN.replaceNode ?? 0) && !isFiveFold;
}

function sometimes(random: Random, { min, max }: { min: number; max: number }): number {
  return chance(random, 0.4) ? between(random, min, max) : 0;
}

function onlyOneLoss(faults: readonly FaultKind[]): FaultKind[] {
  const firstLoss = faults.find((kind) => DISK_LOSSES.includes(kind));
  return faults.filter((kind) => kind === firstLoss || !DISK_LOSSES.includes(kind));
}

/** The topic settings that differ from the defaults. */
export function replicationOf(plan: RunPlan): { replicas?: number; ackQuorum?: number } {
  return plan.isFiveFold ? { replicas: 5, ackQuorum: 3 } : {};
}
