/**
 * Runs all clients at once, at a low rate, while their cluster goes through a rolling restart, a
 * kill, a scale-out and a decommission. verdict.ts judges what they suffer.
 */
import path from 'node:path';
import { pause } from '../../../scripts/tools/wait.ts';
import type { Run } from '../outcome.ts';
import { Application, PARTITION_COUNT } from './application.ts';
import type { ClientVersion } from './clients.ts';
import { Observer } from './observer.ts';
import { STEPS, formatSymptoms, readResults, recordResults } from './results.ts';
import type { SideName, Step, Symptoms } from './results.ts';
import { NODE_IDS, getZone, startSide } from './sides.ts';
import type { Side } from './sides.ts';
import { findRegressions } from './verdict.ts';

const TICK_MS = 1000;
/** Some clients give up on a cluster that takes two seconds to respond. */
const START_INTERVAL_MS = 300;
const POLL_MS = 1000;
/** Longer than most groups take to forget a member, and far shorter than a client's cache. */
const RECOVERY_MS_MAX = 60_000;
/** Thirty programs start on the machine that runs the nodes. */
const START_MS_MAX = 180_000;
/** Consumers with a rack are in this node's zone. */
const FAILING_ID = 1;

/** Resolves once every application works again, or has had its time. */
type Check = () => Promise<void>;

const PROCEDURES: Readonly<Record<Step, (side: Side, check: Check) => Promise<void>>> = {
  // The node that stays down for a check comes last, so that its leaders have moved before.
  async restart(side, check) {
    for (const id of NODE_IDS.toReversed()) {
      await side.stop(id);
      if (id === FAILING_ID) await check();
      await side.start(id);
      await side.waitUntilWhole();
    }
  },
  async kill(side, check) {
    await side.kill(FAILING_ID);
    await check();
    await side.start(FAILING_ID);
    await side.waitUntilWhole();
  },
  'scale-out': (side) => side.scaleOut(),
  decommission: (side) => side.decommission(),
};

export async function runVersions(
  run: Run,
  clients: readonly ClientVersion[],
  sideName: SideName,
): Promise<void> {
  const commands = [];
  for (const client of clients)
    commands.push({ client, command: await client.prepare(run.cache, client) });
  const side = await startSide(sideName, run);
  const observer = new Observer(side.addresses, run);
  const programs = commands.map(({ client, command }) => {
    const { name, hasRack } = client;
    const rack = hasRack ? getZone(FAILING_ID) : '';
    const withGroup = (group: string): string[] => [...command, side.addresses.join(), group, rack];
    const logFile = path.join(run.directory, `${name}.log`);
    return { client, application: new Application(name, withGroup, logFile) };
  });
  const applications = programs.map(({ application }) => application);
  await observer.createTopics(
    applications.flatMap(({ topicNames }) => topicNames),
    PARTITION_COUNT,
  );
  await side.waitUntilWhole();
  await runSteps(run, side, observer, applications);
  const seen: Record<string, Symptoms> = {};
  for (const { client, application } of programs) {
    const { name, symptoms } = application;
    const problems = await application.compareWithLog(observer);
    const own = Object.fromEntries(STEPS.map((step) => [step, [...(symptoms.get(step) ?? [])]]));
    seen[name] = own;
    if (!application.hasStarted) problems.push('it does not start');
    if (sideName === 'walrus') problems.push(...findRegressions(client, own, readResults()));
    run.report({ name, note: formatSymptoms(own), problems });
  }
  const faults = side.listOtherFaults();
  run.report({ name: 'nodes', problems: faults });
  if (process.env['UPDATE_GOLDEN'] === '1' && faults.length === 0) recordResults(sideName, seen);
}

async function runSteps(
  run: Run,
  side: Side,
  observer: Observer,
  applications: readonly Application[],
): Promise<void> {
  let slowest: string[] = [];
  const check = async (withinMs = RECOVERY_MS_MAX): Promise<void> => {
    const times = await Promise.all(
      applications.map((each) => checkRecovery(each, observer, withinMs)),
    );
    const longestMs = Math.max(...times);
    const name = applications[times.indexOf(longestMs)]?.name ?? '';
    slowest.push(`${name} (${Math.round(longestMs / 1000)} s)`);
  };
  for (const each of applications) {
    await each.start(observer);
    await pause(START_INTERVAL_MS);
  }
  const ticker = setInterval(() => applications.forEach((each) => each.tick()), TICK_MS);
  try {
    await check(START_MS_MAX);
    for (const step of STEPS) {
      slowest = [];
      for (const each of applications) each.step = step;
      await PROCEDURES[step](side, check);
      await check();
      run.report({ name: step, note: `the last to recover: ${slowest.join(', ')}`, problems: [] });
    }
  } finally {
    clearInterval(ticker);
    await Promise.all(applications.map((each) => each.stop()));
  }
}

/** @returns how long it took. */
async function checkRecovery(
  application: Application,
  observer: Observer,
  withinMs: number,
): Promise<number> {
  const startMs = performance.now();
  application.beginCheck();
  for (;;) {
    await pause(POLL_MS);
    const failure = await application.pollCheck(observer);
    const durationMs = performance.now() - startMs;
    if (failure !== null && durationMs < withinMs) continue;
    await application.endCheck(failure, observer);
    return durationMs;
  }
}
