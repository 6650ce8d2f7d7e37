/** What a run that focuses on one scenario changes in its drawn plan. */
import type { ClusterConfig } from '../state/types.ts';
import type { ScenarioKind } from './scenarios.ts';
import { CALM_NETWORK } from './simNetwork.ts';
import { SIM_STORAGE } from './simStorage.ts';
import { CALM_STREAMS } from './simStreams.ts';
import { FOCUSED_ON_WORKLOADS } from './workloads/scenarios.ts';
import type { RunPlan } from './plan.ts';

/** Applies to every focused run, unless `FOCUSED_BY_KIND` overrides it. */
export const FOCUSED: Partial<RunPlan> = {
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
export const IN_DOMAINS = { nodeCount: 6, isFiveFold: false } as const;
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
export const FOCUSED_BY_KIND: Readonly<Partial<Record<ScenarioKind, Partial<RunPlan>>>> = {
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
  damageFileAndLose: { ...FOCUSED_ON_FAILOVER, nodeCount: 3, isFiveFold: false, paceMs: 60 },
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
  starvedCluster: {
    isFiveFold: false,
    nodeCount: 3,
    putCount: 600,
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
  lateConfirmations: {
    nodeCount: 3,
    isFiveFold: false,
    partitionsPerTopic: 1,
    producersPerTopic: 4,
    paceMs: 40,
    config: LONG_SEGMENTS,
    network: { ...CALM_NETWORK, slowProbability: 0.1, slowMs: 100 },
    endsWithPowerFailure: false,
  },
  expiredReplicas: {
    retentionMs: 2000,
    recordsPerProducer: 20,
    config: { ...LONG_SEGMENTS, maxSegmentEntries: 10 },
    endsWithPowerFailure: true,
  },
  erasedReplicas: {
    storage: { ...SIM_STORAGE.journaled, erasure: { tickMs: 200, urgentMs: 400, routineMs: 480 } },
    retentionMs: 2000,
    recordsPerProducer: 60,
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
  // They continue until the disk has long been full.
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
  // Nodes that start together get well-placed voters at once. These three often share a host.
  loseHost: { ...FOCUSED_ON_DOMAINS, firstNodeCount: 3 },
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
    hasLateTeller: false,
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
  returningNode: { nodeCount: 3, config: { ...LONG_SEGMENTS, maxSegmentBytes: 2 ** 30 } },
  vanishingReplicas: {
    nodeCount: 3,
    storage: SIM_STORAGE.journaled,
    config: { ...LONG_SEGMENTS, maxSegmentEntries: 12 },
  },
  shiftingLoad: {
    nodeCount: 6,
    config: { ...LONG_SEGMENTS, metadataVoters: 3, maxSegmentEntries: 300 },
    moves: { costFactor: 25 },
  },
  floodedQuota: {
    nodeCount: 5,
    config: { ...LONG_SEGMENTS, metadataVoters: 5, maxSegmentBytes: 16 * 1024 * 1024 },
  },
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
