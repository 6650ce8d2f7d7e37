/** The scenarios that are runs of their own, without the nemesis and the usual clients. */
import type { ServerLimits } from '../server/serverContext.ts';
import type { BankWorld } from './bank/kafkaCaller.ts';
import { CROWD_LIMITS, runCrowd } from './crowd.ts';
import { runHastyUpgrade } from './hastyUpgrade.ts';
import { runReturningNode } from './returningNode.ts';
import type { ScenarioKind } from './scenarios.ts';
import { runUnwellHost } from './unwell/unwellHost.ts';
import { runFloodedQuota } from './workloads/floodedQuota.ts';
import { runQueuePromotion } from './workloads/mirror/queuePromotion.ts';
import { runPlannedOperations } from './workloads/plannedOperations.ts';
import { runShiftingLoad } from './workloads/shiftingLoad.ts';
import { runVanishingReplicas } from './workloads/vanishingReplicas.ts';

export const OWN_RUNS: Partial<Record<ScenarioKind, (world: BankWorld) => Promise<void>>> = {
  plannedOperations: runPlannedOperations,
  promotedOrder: (world) => runQueuePromotion(world, 'ordered'),
  promotedSchedule: (world) => runQueuePromotion(world, 'scheduled'),
  shiftingLoad: runShiftingLoad,
  floodedQuota: runFloodedQuota,
  crowd: runCrowd,
  hastyUpgrade: runHastyUpgrade,
  returningNode: runReturningNode,
  unwellHost: runUnwellHost,
  vanishingReplicas: runVanishingReplicas,
};

/** How the limits of a run's nodes differ from the usual ones. */
export function limitsOf(seed: number, focus: ScenarioKind | undefined): Partial<ServerLimits> {
  return { alwaysRotateLeaders: seed % 2 === 1, ...(focus === 'crowd' && CROWD_LIMITS) };
}
