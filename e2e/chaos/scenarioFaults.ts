/**
 * The main scenario: faults drawn from a seed, one after the other, under load; then everything is
 * read back.
 */
import { SeededRandom } from '../../base/system/random.ts';
import { messageOf } from '../../base/errors.ts';
import type { Verdict } from '../history/judge.ts';
import { WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { doFault } from './faults.ts';
import type { DoneFault } from './faults.ts';
import { Load, RETAINED_TOPIC, TOPIC_NAMES } from './load.ts';
import type { FaultRun } from './longFaults.ts';
import type { ChaosOptions } from './options.ts';
import { planFaults } from './plan.ts';
import type { PlannedFault } from './plan.ts';
import { makeReport } from './report.ts';
import type { Report } from './report.ts';
import { reachLevel } from './upgrade.ts';
import { verify } from './verify.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';

/** After them every segment must get all its copies again before the next fault. */
const KINDS_THAT_TAKE_COPIES: readonly string[] = ['wipeDisk', 'rot', 'decommission'];

export type FaultPlace = Pick<FaultRun, 'cluster' | 'smallDisk' | 'present'>;

export async function runFaults(
  place: FaultPlace,
  options: ChaosOptions,
  say: (line: string) => void,
): Promise<Report> {
  const { cluster } = place;
  if (!options.extras.includes('upgrade')) await reachLevel(cluster);
  const hasRetained = options.extras.includes('retention');
  const topics = hasRetained ? [...TOPIC_NAMES, RETAINED_TOPIC] : TOPIC_NAMES;
  for (const topic of topics) await cluster.createTopic(topic);
  const load = new Load(cluster, { producersCount: options.producers, hasRetained });
  const faults: DoneFault[] = [];
  const failures: string[] = [];
  let verification: Verdict | null = null;
  let segmentsCount = 0;
  const startMs = performance.now();
  let loadMs = 0;
  load.start();
  try {
    await load.waitUntilServed();
    const run = { ...place, load, options, faults, topics, say };
    await faultsUntil(startMs + options.seconds * 1000, run);
  } catch (error) {
    failures.push(messageOf(error));
  }
  try {
    loadMs = performance.now() - startMs;
    say('no more faults: reading everything back through every node');
    await cluster.waitUntilReady();
    await load.finish();
    segmentsCount = (await cluster.segments(TOPIC_NAMES))?.count ?? 0;
    verification = await verify(cluster, load);
  } catch (error) {
    failures.push(messageOf(error));
  }
  failures.push(...cluster.failures, ...load.failures);
  const { ledgers, uncertainCount } = load;
  return makeReport({
    options,
    loadMs,
    faults,
    ledgers,
    uncertainCount,
    segmentsCount,
    verification,
    failures,
  });
}

interface Run extends FaultRun {
  readonly options: ChaosOptions;
  readonly faults: DoneFault[];
  readonly topics: readonly string[];
  readonly say: (line: string) => void;
}

async function faultsUntil(endMs: number, run: Run): Promise<void> {
  const { cluster, load, options } = run;
  const { extras, nodes: nodesCount } = options;
  for (const planned of planFaults(new SeededRandom(options.seed), { extras, nodesCount })) {
    await pause(planned.restMs);
    if (performance.now() >= endMs) return;
    await goThrough(run, planned);
    if (cluster.failures.length + load.failures.length > 0) return;
  }
}

/** Does a fault, and waits until the cluster is as before. */
async function goThrough(run: Run, planned: PlannedFault): Promise<void> {
  const { cluster, load, faults, topics, say } = run;
  const fault = await doFault(run, planned, async () => {
    for (const each of planned.meanwhile) {
      await pause(each.restMs);
      await goThrough(run, each);
    }
  });
  faults.push(fault);
  await cluster.waitUntilReady();
  await load.waitUntilServed();
  // Two disks may be lost one after the other only when the copies were recreated in between.
  if (KINDS_THAT_TAKE_COPIES.includes(fault.kind)) {
    await waitFor('every segment has all its copies again', WHOLE_MS_MAX, async () => {
      return (await cluster.segments(topics))?.lackingCount === 0;
    });
  }
  const tookMs = Math.round(performance.now() - fault.startMs);
  const whom = fault.nodeIds.length === 0 ? '' : ` of node ${fault.nodeIds.join(', ')}`;
  say(`${fault.kind}${whom}: served and whole after ${tookMs} ms`);
}
