/**
 * The plan of a run, drawn from its seed. Each run has some kinds of faults and leaves others out
 * ("swarm"), because a run with all of them finds less than many runs with a few each.
 */
import { SeededRandom, between, chance, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { MACHINES_MIN, SCENARIOS } from './scenarios.ts';
import type { ScenarioKind } from './scenarios.ts';
import { CALM_NETWORK } from './simNetwork.ts';
import { SIM_STORAGE, type SimStorage } from './simStorage.ts';
import { CALM_STREAMS } from './simStreams.ts';
import { FOCUSED_ON_WORKLOADS } from './workloads/scenarios.ts';
import { FOCUSED, FOCUSED_BY_KIND, IN_DOMAINS } from './focusedPlans.ts';
import { DISK_LOSSES, FAULT_PROBABILITIES } from './plan.ts';
import type { FaultKind, RunPlan } from './plan.ts';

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
  'starvedCluster',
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
  'shiftingLoad',
  'floodedQuota',
  'hastyUpgrade',
  'returningNode',
  'vanishingReplicas',
  'journaledWrites',
  'expiredReplicas',
  'erasedReplicas',
  'lateConfirmations',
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
    hasLateTeller: true,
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
