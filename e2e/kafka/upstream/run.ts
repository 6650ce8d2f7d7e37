/** Runs jobs on one cluster after another, and journals each result, so that a run can resume. */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { isDeepStrictEqual } from 'node:util';
import { type TestCluster, makeWhole } from './clusters.ts';
import { Lane } from './lane.ts';
import { type Entry, type Job, type Profile, testName } from './results.ts';

/** Tests mostly wait, so more run at once than there are cores. */
const LANE_COUNT = 4;
/** Far more than deferrals, hangs and retries need. */
const STARTS_PER_JOB_MAX = 20;

export interface Plan {
  /** For the journal, logs and data. */
  readonly directory: string;
  readonly java: readonly string[];
  startCluster(profile: Profile, directory: string): Promise<TestCluster>;
  due(journal: readonly Entry[]): Job[];
}

export function readJournal(directory: string): Entry[] {
  const file = path.join(directory, 'journal.jsonl');
  const lines = fs.existsSync(file) ? fs.readFileSync(file, 'utf8').split('\n') : [];
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Entry);
}

/** Returns once nothing is due. @throws {Error} if a node crashes. */
export async function runPlan(plan: Plan): Promise<void> {
  const { directory } = plan;
  const scratch = path.join(directory, 'tmp');
  fs.mkdirSync(scratch, { recursive: true });
  const java = [
    ...plan.java,
    '-Xmx1g',
    '-XX:+UnlockDiagnosticVMOptions',
    '-XX:-BytecodeVerificationRemote',
    '-Djava.net.preferIPv4Stack=true',
    `-Djava.io.tmpdir=${scratch}`,
  ];
  const lanes = Array.from(
    { length: LANE_COUNT },
    (_, index) => new Lane(java, path.join(directory, `lane-${index}.log`)),
  );
  for (;;) {
    // A test is never deferred to a smaller cluster.
    const [next] = plan
      .due(readJournal(directory))
      .sort((a, b) => a.profile.nodes - b.profile.nodes);
    if (next === undefined) break;
    const data = fs.mkdtempSync(path.join(directory, 'cluster-'));
    const cluster = await plan.startCluster(next.profile, data);
    await runProfile(plan, next.profile, cluster, lanes).finally(() => cluster.end());
    if (cluster.crashes.length > 0) throw new Error(cluster.crashes.join('\n'));
    for (const disk of fs.globSync(`${data}/{node,data}-*`)) fs.rmSync(disk, { recursive: true });
  }
  await Promise.all(lanes.map((lane) => lane.close()));
}

async function runProfile(
  plan: Plan,
  profile: Profile,
  cluster: TestCluster,
  lanes: readonly Lane[],
): Promise<void> {
  await makeWhole(cluster);
  for (let round = 0; round < STARTS_PER_JOB_MAX; round += 1) {
    const due = plan
      .due(readJournal(plan.directory))
      .filter((job) => isDeepStrictEqual(job.profile, profile));
    if (due.length === 0) return;
    const shared = due.filter(({ alone }) => !alone);
    const queue = (shared.length > 0 ? shared : due).values();
    const drain = async (lane: Lane): Promise<void> => {
      for (const job of queue) await lane.run(job, cluster, (entry) => append(plan, entry));
    };
    await Promise.all((shared.length > 0 ? lanes : lanes.slice(0, 1)).map(drain));
  }
  throw new Error(`a job is still due after ${STARTS_PER_JOB_MAX} starts`);
}

function append({ directory }: Plan, entry: Entry): void {
  fs.appendFileSync(path.join(directory, 'journal.jsonl'), `${JSON.stringify(entry)}\n`);
  if ('status' in entry && entry.status !== 'deferred')
    process.stdout.write(`${entry.status.padEnd(8)}${testName(entry.id)}\n`);
}
