/** The scenarios for queues, KIP-848 groups, mirrors and schemas. */
import { between, chance, pick } from '../../../base/system/random.ts';
import { MESSAGE_KIND } from '../../../protocol/peer/envelope.ts';
import { PROPOSE_OWN } from '../../../protocol/peer/requests.ts';
import { duplicateProposals, lateProposals } from '../clientScenarios.ts';
import { fullDisks } from '../diskScenarios.ts';
import { plannedHandover } from '../handoverScenarios.ts';
import { replaceNode } from '../leavingScenarios.ts';
import { rotCopy } from '../rotScenarios.ts';
import type { Machine } from '../simCluster.ts';
import { type Stage, drawSegment } from '../stage.ts';
import { QUEUE } from './jobQueue.ts';

const FEW_RECORDS = {
  isFiveFold: false,
  partitionsPerTopic: 1,
  producersPerTopic: 1,
  recordsPerProducer: 20,
};

/** How the plans of these scenarios differ. */
export const FOCUSED_ON_WORKLOADS = {
  troubledQueue: { ...FEW_RECORDS, nodeCount: 4 },
  troubledOrder: { ...FEW_RECORDS, nodeCount: 4 },
  troubledSchedule: { ...FEW_RECORDS, nodeCount: 4 },
  troubledConsumers: { ...FEW_RECORDS, nodeCount: 4 },
  troubledMirror: { ...FEW_RECORDS, nodeCount: 4 },
  troubledSchemas: { ...FEW_RECORDS, nodeCount: 4 },
  lastingOutage: FEW_RECORDS,
  plannedOperations: { nodeCount: 4 },
  promotedOrder: { nodeCount: 3 },
  promotedSchedule: { nodeCount: 3 },
};

/** A node is away until it has been replaced, or one of the scenarios that matter most happens. */
export function troubledGroups(stage: Stage): number | null {
  const { cluster, random } = stage;
  if (chance(random, 0.5))
    return pick(random, [
      duplicateProposals,
      lateProposals,
      fullDisks,
      plannedHandover,
      replaceNode,
      rotCopy,
    ])(stage);
  const machine = pick(random, cluster.machines);
  if (!machine.isServing) return null;
  takeAway(stage, machine);
  return between(random, 1000, 3500);
}

/** The same for a queue, whose locked records may also be cut off. */
export function troubledQueue(stage: Stage): number | null {
  return chance(stage.random, 0.3) ? cutOffJobs(stage) : troubledGroups(stage);
}

/**
 * Q10: a leader's records reach nobody, while its locks reach the metadata, at times only after the
 * seal. Then it goes away.
 */
function cutOffJobs(stage: Stage): number | null {
  const { cluster, random } = stage;
  const { network } = cluster;
  const cast = drawSegment(stage, ({ segment }) => segment.topic === QUEUE.topic);
  if (cast === null) return null;
  const passing = Object.values(MESSAGE_KIND).filter((kind) => kind !== MESSAGE_KIND.REPLICATION);
  for (const { address } of cast.others) network.cut(cast.leader.address, address, passing);
  if (chance(random, 0.5)) {
    const slow = { slowApiKey: PROPOSE_OWN.apiKey, slowProbability: 0.5, slowMs: 4000 };
    network.faults = { ...network.faults, ...slow };
  }
  stage.later(between(random, 100, 800), () => {
    if (cast.leader.isServing) takeAway(stage, cast.leader);
  });
  return between(random, 2000, 4000);
}

/** Crashes, isolates or pauses a machine. */
export function takeAway(
  { cluster, random }: Pick<Stage, 'cluster' | 'random'>,
  machine: Machine,
): void {
  const fault = pick(random, ['crash', 'isolate', 'pause']);
  if (fault === 'crash') cluster.crash(machine);
  else if (fault === 'isolate') cluster.network.isolate(machine.address);
  else machine.process?.pause();
}
