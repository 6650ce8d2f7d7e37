/** Which further workloads and long phases a run has. It draws nothing from the run's plan. */
import { SeededRandom, between, chance, pick } from '../../../base/system/random.ts';
import type { ScenarioKind } from '../scenarios.ts';
import { drawStorePlan } from '../store/storePlan.ts';
import { OUTAGE_KINDS, type OutageKind } from './outages.ts';

/** Lower seeds hunt the planted bugs, and have only what their focus asks for. */
const SEED_MIN = 500;
/** Separates these draws from the others of a seed. */
const STREAM = 0x9e0e5000;
const MIRROR_STREAM = 0x3122d000;
const SCHEMA_STREAM = 0x5c4e3a00;

export interface WorkloadPlan {
  /** Of all further choices. */
  readonly seed: number;
  readonly hasQueue: boolean;
  /**
   * Only focused runs have such a queue: a clock that jumps back would hold its jobs for an hour.
   */
  readonly jobMode: 'ordered' | 'scheduled' | null;
  /** A restore is compared with the final logs, so with a store, no job may be deleted. */
  readonly keepsJobs: boolean;
  readonly hasConsumers: boolean;
  readonly hasMirror: boolean;
  readonly hasSchemas: boolean;
  /** How long jobs are produced, and members come and go. */
  readonly busyMs: number;
  /** How long nothing is written afterwards. */
  readonly quietMs: number;
  readonly outage: OutageKind | null;
}

/** @returns null for a run with none of them. */
export function drawWorkloadPlan(
  seed: number,
  focus: ScenarioKind | undefined,
): WorkloadPlan | null {
  const random = new SeededRandom(seed + STREAM);
  const none = {
    hasQueue: false,
    jobMode: null,
    keepsJobs: drawStorePlan(seed, focus) !== null,
    hasConsumers: false,
    hasMirror: false,
    hasSchemas: false,
    quietMs: 0,
    outage: null,
  };
  const plan = { ...none, seed: random.uint32(), busyMs: between(random, 5000, 15_000) };
  const outage = pick(random, OUTAGE_KINDS);
  const focused: Partial<Record<ScenarioKind, WorkloadPlan | null>> = {
    troubledQueue: { ...plan, hasQueue: true, busyMs: 18_000 },
    troubledOrder: { ...plan, jobMode: 'ordered', busyMs: 18_000 },
    troubledSchedule: { ...plan, jobMode: 'scheduled', busyMs: 18_000 },
    troubledConsumers: { ...plan, hasConsumers: true, busyMs: 18_000 },
    troubledMirror: { ...plan, hasMirror: true, busyMs: 18_000 },
    troubledSchemas: { ...plan, hasSchemas: true, busyMs: 18_000 },
    lastingOutage: { ...plan, hasQueue: true, busyMs: 1000, outage },
    forcedRecovery:
      seed < SEED_MIN ? null : { ...plan, hasQueue: true, hasConsumers: true, hasSchemas: true },
  };
  if (focus !== undefined || seed < SEED_MIN) return (focus && focused[focus]) ?? null;
  const hasQueue = chance(random, 0.2);
  const hasConsumers = chance(random, 0.2);
  const quietMs = chance(random, 0.03) ? between(random, 60_000, 200_000) : 0;
  const hasMirror = chance(new SeededRandom(seed + MIRROR_STREAM), 0.15);
  const hasSchemas = chance(new SeededRandom(seed + SCHEMA_STREAM), 0.15);
  if (![hasQueue, hasConsumers, hasMirror, hasSchemas, quietMs > 0].includes(true)) return null;
  return {
    ...plan,
    hasQueue,
    hasConsumers,
    hasMirror,
    hasSchemas,
    quietMs,
    outage: hasQueue && chance(random, 0.1) ? outage : null,
  };
}
