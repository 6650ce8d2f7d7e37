/** One fault, under the applications of all clients. */
import os from 'node:os';
import path from 'node:path';
import { pause } from '../../../scripts/tools/wait.ts';
import { judge } from '../../history/judge.ts';
import { buildHistory } from '../../history/numbers.ts';
import { holdFault } from './faults.ts';
import type { Fault, Target } from './faults.ts';
import { Application } from './application.ts';
import type { ClientKind } from './application.ts';
import { PARTITION_COUNT } from './flow.ts';
import type { Host } from './hosts.ts';
import {
  awaitPlacement,
  chooseTarget,
  createTopic,
  prepareNames,
  restoreLeaders,
} from './setup.ts';
import { HEALING_MS_MAX, SETTLE_MS } from './verdict.ts';
import type { FlowResult, TrialResult } from './verdict.ts';
import { RETURN_TOPIC, checkStored, diagnose, timeReturn } from './walrusChecks.ts';

const SEND_EVERY_MS = 200;
const WARM_UP_MS = 2000;
/** Longer than the lock of a job, and the session of a member. */
const DRAIN_MS_MAX = 60_000;
/** A request that the fault has held up can lock a job for a worker that no longer waits. */
const HEALED_JOBS_SHARE = 0.9;

export interface Trial {
  readonly hosts: readonly Host[];
  readonly isKafka: boolean;
  readonly kinds: readonly ClientKind[];
  readonly fault: Fault;
  readonly faultMs: number;
  /** For the logs. Its name is unique within the run. */
  readonly directory: string;
  readonly say: (line: string) => void;
}

export async function runTrial(trial: Trial): Promise<TrialResult> {
  const { hosts, isKafka, fault, faultMs, directory, say } = trial;
  const target = await chooseTarget(hosts, fault.hitsLeader);
  const { victim } = target;
  if (!isKafka) await awaitPlacement(victim, hosts.length);
  await (isKafka ? restoreLeaders(victim) : createTopic(victim, RETURN_TOPIC));
  const applications = await startApplications(trial, target);
  const load = setInterval(() => applications.forEach((each) => each.sendNext()), SEND_EVERY_MS);
  await pause(WARM_UP_MS);

  say(`${fault.name} on node ${victim.nodeId}`);
  const startMs = performance.now();
  const idleBeforeMs = idleMsPerCore();
  const [, diagnosis] = await Promise.all([
    holdFault(target, fault, faultMs),
    isKafka || fault.finding === null ? null : diagnose(target, fault.finding, directory),
  ]);
  const idleShare = (idleMsPerCore() - idleBeforeMs) / faultMs;
  say(`healed; the CPU was ${Math.round(100 * idleShare)} % idle`);
  const [returnMs] = await Promise.all([
    isKafka ? null : timeReturn(victim),
    pause(HEALING_MS_MAX),
  ]);
  clearInterval(load);

  await settle(applications);
  const violations = hosts.flatMap((host) => (host.isRunning ? [] : `node ${host.nodeId} ended`));
  for (const application of applications) {
    violations.push(...violationsOf(application));
    await application.process.stop('SIGKILL');
    if (!isKafka) violations.push(...(await checkStored(victim, application)));
  }
  const flows = applications.flatMap((each) => measure(each, startMs, startMs + faultMs));
  return { fault: fault.name, flows, diagnosis, returnMs, idleShare, violations };
}

function idleMsPerCore(): number {
  const cores = os.cpus();
  return cores.reduce((sum, { times }) => sum + times.idle, 0) / cores.length;
}

/** Resolves once each flow has worked in every partition. */
async function startApplications(
  { kinds, fault, directory }: Trial,
  { victim, others }: Target,
): Promise<Application[]> {
  const addresses = [victim, ...others].map(({ clientAddress }) => clientAddress);
  const applications: Application[] = [];
  for (const kind of kinds) {
    const names = await prepareNames(victim, `${path.basename(directory)}-${kind.name}`);
    const settings = fault.isSilent ? kind.timeouts : [];
    applications.push(new Application(kind, { addresses, names, settings, directory }));
  }
  for (const each of applications) while (each.sentCount < PARTITION_COUNT) each.sendNext();
  await settle(applications);
  const violations = applications.flatMap(violationsOf);
  if (violations.length > 0) throw new Error(`before the fault, ${violations.join('; ')}`);
  return applications;
}

/** Waits for all that was sent. What is missing afterwards is a violation. */
async function settle(applications: readonly Application[]): Promise<void> {
  const endMs = performance.now() + DRAIN_MS_MAX;
  while (!applications.every((each) => each.isSettled) && performance.now() < endMs)
    await pause(SEND_EVERY_MS);
}

function violationsOf({ name, topic, sentCount, flows, process }: Application): string[] {
  if (process.hasEnded) return [`${name} ended: ${process.logTail}`];
  const readers = [...flows].map(([kind, flow]) => flow.toReader(kind));
  return judge(buildHistory(topic, sentCount, readers)).problems;
}

function measure({ name, flows }: Application, startMs: number, endMs: number): FlowResult[] {
  const settledMs = startMs + SETTLE_MS;
  return [...flows].map(([flow, times]) => {
    const p99Ms = times.latencyMs(0.99, settledMs, endMs);
    return {
      client: name,
      flow,
      p99Ms,
      worstMs: times.latencyMs(1, startMs, endMs),
      healingMs: times.latencyMs(flow === 'jobs' ? HEALED_JOBS_SHARE : 1, endMs, Infinity),
      isStalled: p99Ms >= endMs - settledMs,
    };
  });
}
