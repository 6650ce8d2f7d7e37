/**
 * `npm run chaos`: three real nodes, real faults, every acknowledged record read back. See
 * docs/internals/chaos.md.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { WALRUS } from '../launcher/nodeProcess.ts';
import { prepareSoak, runSoak, showSoak } from '../soak/soak.ts';
import { Cluster } from '../launcher/cluster.ts';
import { USAGE, parseOptions } from './options.ts';
import type { ChaosOptions, Scenario } from './options.ts';
import type { Extra } from './plan.ts';
import { showReport } from './report.ts';
import { runBank, showBank } from './scenarioBank.ts';
import { runFailover, showFailover } from './scenarioFailover.ts';
import { runFaults } from './scenarioFaults.ts';
import type { FaultPlace } from './scenarioFaults.ts';
import { runFile, showFile } from './scenarioFile.ts';
import { runStarved, showStarved } from './scenarioStarved.ts';
import { SmallDisk, enterMountNamespace } from '../launcher/smallDisk.ts';
import { runUnwell } from './unwell/scenario.ts';
import { releasedCommand } from './upgrade.ts';

const walrus = [WALRUS];
const present = [...walrus, 'node'];
/** Whose disk can be filled. */
const SMALL_DISK_NODE = 2;

/** The scenarios on one cluster of local processes. */
type LocalOptions = ChaosOptions & { readonly scenario: Exclude<Scenario, 'unwell'> };

interface Outcome {
  readonly ok: boolean;
  readonly report: object;
  readonly text: string;
}

async function runScenario(
  place: FaultPlace,
  options: LocalOptions,
  directory: string,
): Promise<Outcome> {
  const { cluster } = place;
  const startMs = performance.now();
  const say = (line: string): void => {
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    process.stderr.write(`chaos: ${seconds.padStart(6)} s  ${line}\n`);
  };
  switch (options.scenario) {
    case 'faults': {
      const report = await runFaults(place, options, say);
      return { ok: report.ok, report, text: showReport(report) };
    }
    case 'failover': {
      const report = await runFailover(cluster, options, say);
      return { ok: report.ok, report, text: showFailover(report) };
    }
    case 'bank': {
      const report = await runBank(cluster, options, say);
      return { ok: report.ok, report, text: showBank(report) };
    }
    case 'starved': {
      const report = await runStarved(cluster, options, say);
      return { ok: report.ok, report, text: showStarved(report) };
    }
    case 'soak': {
      const report = await runSoak(cluster, { seconds: options.seconds, directory, say });
      return { ok: report.ok, report, text: showSoak(report) };
    }
    case 'file': {
      const report = await runFile(cluster, { options, directory, walrus }, say);
      return { ok: report.ok, report, text: showFile(report) };
    }
  }
}

/** What a run needs of the machine: extras that it cannot have are left out. */
interface Means {
  readonly extras: readonly Extra[];
  readonly smallDisk: SmallDisk | null;
  /** The arguments of node that the cluster begins with. */
  readonly command: readonly string[];
}

async function prepare({ extras, scenario }: ChaosOptions, directory: string): Promise<Means> {
  if (scenario !== 'faults') return { extras: [], smallDisk: null, command: present };
  const leaveOut = (extra: Extra, why: string): void => {
    process.stderr.write(`chaos: without ${extra}: ${why}\n`);
  };
  const released = extras.includes('upgrade') ? await releasedCommand() : null;
  let smallDisk: SmallDisk | null = null;
  try {
    if (extras.includes('fullDisk')) smallDisk = SmallDisk.mount(directory);
  } catch (error) {
    leaveOut('fullDisk', `cannot mount a disk to fill (${messageOf(error).trim()})`);
  }
  if (extras.includes('upgrade') && released === null) {
    leaveOut('upgrade', 'the history of this checkout lacks the release');
  }
  return {
    extras: extras.filter((extra) => {
      if (extra === 'upgrade') return released !== null;
      return extra !== 'fullDisk' || smallDisk !== null;
    }),
    smallDisk,
    command: released ?? present,
  };
}

async function main(given: LocalOptions): Promise<boolean> {
  const directory =
    given.dataDir ?? fs.mkdtempSync(path.join(os.tmpdir(), `walrus-chaos-${given.seed}-`));
  process.stderr.write(`chaos: seed ${given.seed}, data and logs in ${directory}\n`);
  const { extras, smallDisk, command } = await prepare(given, directory);
  const options = { ...given, extras };
  const cluster = await Cluster.start({
    nodesCount: options.nodes,
    directory,
    command,
    settings: [
      ['--max-segment-entries', String(options.maxSegmentEntries)],
      // So that rot is found within the run. A starved node has no CPU for that.
      options.scenario === 'starved' ? [] : ['--scrub-interval', '2s'],
      options.scenario === 'soak' ? prepareSoak(directory) : [],
    ].flat(),
    spareCount: Number(extras.includes('decommission')),
    dataDirs: new Map(smallDisk === null ? [] : [[SMALL_DISK_NODE, smallDisk.dataDir]]),
  });
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => void cluster.end().then(() => process.exit(1)));
  }
  let ok = false;
  try {
    const outcome = await runScenario({ cluster, smallDisk, present }, options, directory);
    ok = outcome.ok;
    process.stdout.write(options.json ? `${JSON.stringify(outcome.report)}\n` : outcome.text);
  } finally {
    await cluster.end();
    smallDisk?.unmount();
    if (ok && !options.keep && options.dataDir === undefined) {
      fs.rmSync(directory, { recursive: true });
    } else {
      process.stderr.write(`chaos: data and logs are left in ${directory}\n`);
    }
  }
  return ok;
}

const options = parseOptions(process.argv.slice(2), Date.now());
if (process.argv.includes('--help')) {
  process.stdout.write(USAGE);
} else if (typeof options === 'string') {
  process.stderr.write(options);
  process.exitCode = 2;
} else {
  if (options.scenario === 'faults' && options.extras.includes('fullDisk')) enterMountNamespace();
  const { scenario } = options;
  try {
    const ok = await (scenario === 'unwell' ? runUnwell(options) : main({ ...options, scenario }));
    process.exitCode = ok ? 0 : 1;
  } catch (error) {
    process.stderr.write(`chaos: ${messageOf(error)}\n`);
    process.exitCode = 1;
  }
  if (scenario === 'unwell') process.stdout.write('', () => process.exit());
}
