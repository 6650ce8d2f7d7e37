/** The scenarios that are runs of their own, without the nemesis and the usual clients. */
import type { BankWorld } from './bank/kafkaCaller.ts';
import { runCrowd } from './crowd.ts';
import { runHastyUpgrade } from './hastyUpgrade.ts';
import type { ScenarioKind } from './scenarios.ts';
import { runUnwellHost } from './unwell/unwellHost.ts';
import { runPlannedOperations } from './workloads/plannedOperations.ts';

export const OWN_RUNS: Partial<Record<ScenarioKind, (world: BankWorld) => Promise<void>>> = {
  plannedOperations: runPlannedOperations,
  crowd: runCrowd,
  hastyUpgrade: runHastyUpgrade,
  unwellHost: runUnwellHost,
};
