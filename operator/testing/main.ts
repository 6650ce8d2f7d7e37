/**
 * Plants a bug (`--bug NAME`), puts operators through the scenario that finds it, and prints which
 * property did not hold: a process of its own for each bug, since it is planted while modules are
 * loaded. A failure counts as found only if the same runs pass without the bug, which a second
 * process checks (`--clean RUNS`).
 */
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { plant } from '../../base/testing/plant.ts';
import { OPERATOR_BUGS } from './bugs.ts';
import type { ScenarioName } from './bugs.ts';

const PLAN_RUNS = 6000;
const SEEDS = 40;

const { values } = parseArgs({ options: { bug: { type: 'string' }, clean: { type: 'string' } } });
const bug = OPERATOR_BUGS.find(({ name }) => name === values.bug);
if (bug === undefined) throw new Error(`There is no bug ${values.bug}`);
const isClean = values.clean !== undefined;
if (!isClean) plant(bug.changes);

async function runScenario(name: ScenarioName): Promise<void> {
  // Nothing that a bug may be planted in is loaded before.
  const scenarios = await import('./scenarios.ts');
  const volumes = await import('./volumeScenarios.ts');
  const pool = await import('./poolScenarios.ts');
  const hosts = await import('./hostScenarios.ts');
  const unattended = await import('./unattendedScenarios.ts');
  const consent = await import('./consentScenarios.ts');
  const moves = await import('./moveScenarios.ts');
  const runs = await import('../plan/testing/randomRuns.ts');
  const scripted = await import('../plan/testing/scripted.ts');
  const removals = await import('../plan/testing/removals.ts');
  const told: Readonly<Record<ScenarioName, () => unknown>> = {
    plans: () => runs.checkPlans({ numRuns: Number(values.clean ?? PLAN_RUNS), seed: 1 }),
    startingAgain: () => (['Rolling', 'Paused'] as const).forEach(scripted.checkStartingAgain),
    refused: scripted.checkRefused,
    cutOff: scripted.checkCutOff,
    undisturbed: scenarios.undisturbed,
    joinedMeanwhile: scenarios.joinedMeanwhile,
    hung: scenarios.hung,
    orphaned: scenarios.orphaned,
    boundMeanwhile: () => scenarios.takenBack(true),
    fewer: scripted.checkFewer,
    forgotten: scripted.checkForgotten,
    hanging: scripted.checkHanging,
    hostWanted: scripted.checkHostWanted,
    madeAgain: scripted.checkMadeAgain,
    smaller: removals.checkSmaller,
    renewed: async () => {
      await volumes.renewed({ replicas: 3, replicasMax: 3 });
      await volumes.renewed({ replicas: 4, replicasMax: 3 });
    },
    moved: async () => {
      await moves.moved();
      await moves.movedSlowly();
    },
    hostsLost: removals.checkHostsLost,
    poolKeepsRecords: () => pool.poolUpgraded({ only: 'NoRecordLost' }),
    ...consent.CONSENT_SCENARIOS,
    ...hosts.HOST_SCENARIOS,
    ...unattended.UNATTENDED_SCENARIOS,
    forcedOut: pool.forcedOut,
    crashLoopDrained: pool.crashLoopDrained,
    lastReplicaUnready: pool.lastReplicaUnready,
    rolledWhileClosed: pool.rolledWhileClosed,
    troubled: () => eachSeed(scenarios.troubled),
    changedMinds: () => eachSeed(scenarios.changedMinds),
    drained: () => eachSeed(scenarios.drained),
    sideBySide: () => eachSeed(scenarios.sideBySide),
  };
  await told[name]();
}

/** Fails as fast-check does: with the number of runs, and the failure as the cause. */
async function eachSeed(scenario: (seed: number) => Promise<void>): Promise<void> {
  for (let seed = 1; seed <= Number(values.clean ?? SEEDS); seed += 1) {
    await scenario(seed).catch((cause: unknown) => {
      throw new Error(`Property failed after ${seed} tests`, { cause });
    });
  }
}

/** Repeats the scenario up to the run that has failed. That process prints its own failure. */
function passesWithoutBug(failure: string): boolean {
  const [, runs = '1'] = /^Property failed after (\d+) tests/.exec(failure) ?? [];
  const args = [...process.execArgv, ...process.argv.slice(1), '--clean', runs];
  return spawnSync(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit'] }).status === 0;
}

try {
  await runScenario(bug.scenario);
  process.stdout.write('all properties hold\n');
} catch (error) {
  if (isClean) throw error;
  const { message, cause } = error as Error;
  const verdict = passesWithoutBug(message) ? 'FOUND' : 'FAILED without the bug too:';
  process.stdout.write(`${verdict} ${cause instanceof Error ? cause.message : message}\n`);
}
