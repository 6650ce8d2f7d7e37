/**
 * Every node has a small CPU quota, and then the metadata leader is killed. Writes, transactions
 * and jobs may be slow, but each client must keep completing them.
 */
import { assertDefined } from '../../base/assert.ts';
import { messageOf } from '../../base/errors.ts';
import { connect, isWalrusError } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { WHOLE_MS_MAX } from '../launcher/cluster.ts';
import type { Cluster } from '../launcher/cluster.ts';
import { limitCpu } from '../launcher/cpuQuota.ts';
import type { ChaosOptions } from './options.ts';
import { reachLevel } from './upgrade.ts';

const KINDS = ['writes', 'transactions', 'jobs'] as const;
type Kind = (typeof KINDS)[number];

const PARTITION_COUNT = 32;
/** Of each kind. */
const CLIENT_COUNT = 8;
/** Each write and each transaction reaches every partition. */
const RECORDS_PER_STEP = PARTITION_COUNT;
const STEP_PAUSE_MS = 20;
/** The longest that a client may go without completing a step. */
const GAP_MS_MAX = 60_000;

interface Progress {
  readonly count: number;
  readonly longestGapMs: number;
}

export interface StarvedReport {
  readonly ok: boolean;
  readonly phases: Readonly<Record<string, Readonly<Record<Kind, Progress>>>>;
  /** How often each error ended a step. */
  readonly errors: Readonly<Record<string, number>>;
  readonly problems: readonly string[];
}

/** One client, which repeats a step. */
interface Loop {
  readonly kind: Kind;
  readonly endsMs: number[];
  readonly acknowledged: string[];
}

class Applications {
  readonly loops: Loop[] = [];
  readonly errors: Record<string, number> = {};
  readonly #client: Client;
  readonly #ranJobs = new Set<string>();
  #isRunning = true;

  constructor(client: Client) {
    this.#client = client;
  }

  /** Resolves once all clients have stopped. */
  async run(): Promise<void> {
    const client = this.#client;
    const writer = await client.producer({ topic: 'writes' });
    const jobs = await client.producer({ topic: 'jobs' });
    const queue = await client.queue({
      topic: 'jobs',
      group: 'workers',
      concurrency: CLIENT_COUNT,
      onError: this.#note,
    });
    const worked = queue.run(({ value }) => void this.#ranJobs.add(String(value)));
    const loops = Array.from({ length: CLIENT_COUNT }, (_, id) => [
      this.#repeat('writes', RECORDS_PER_STEP, (values) =>
        Promise.all(values.map((value, partition) => writer.deliver({ value, partition }))),
      ),
      this.#repeat('transactions', RECORDS_PER_STEP, (values) =>
        client.transaction(
          async (transaction) => {
            for (const [partition, value] of values.entries())
              await transaction.send('transactions', { value, partition });
          },
          { transactionalId: `starved-${id}` },
        ),
      ),
      this.#repeat('jobs', 1, async ([value = '']) => {
        await jobs.deliver({ key: value, value });
        while (this.#isRunning && !this.#ranJobs.has(value)) await pause(STEP_PAUSE_MS);
      }),
    ]);
    await Promise.all([worked, Promise.all(loops.flat()).finally(() => queue.close())]);
  }

  stop(): void {
    this.#isRunning = false;
  }

  readonly #note = (error: unknown): void => {
    if (!isWalrusError(error)) throw error;
    this.errors[error.code] = (this.errors[error.code] ?? 0) + 1;
  };

  async #repeat(
    kind: Kind,
    recordCount: number,
    step: (values: readonly string[]) => Promise<unknown>,
  ): Promise<void> {
    const loop: Loop = { kind, endsMs: [], acknowledged: [] };
    const id = this.loops.push(loop);
    for (let count = 0; this.#isRunning; count += 1) {
      const values = Array.from({ length: recordCount }, (_, index) => `${id}/${count}/${index}`);
      await step(values).then(() => {
        loop.endsMs.push(performance.now());
        loop.acknowledged.push(...values);
      }, this.#note);
      await pause(STEP_PAUSE_MS);
    }
  }

  /** What the clients of a kind have completed since a time. */
  progressOf(kind: Kind, startMs: number): Progress {
    let count = 0;
    let longestGapMs = 0;
    for (const { endsMs } of this.loops.filter((loop) => loop.kind === kind)) {
      const times = [startMs, ...endsMs.filter((atMs) => atMs > startMs), performance.now()];
      count += times.length - 2;
      for (const [index, atMs] of times.entries())
        longestGapMs = Math.max(longestGapMs, atMs - (times[index - 1] ?? atMs));
    }
    return { count, longestGapMs: Math.round(longestGapMs) };
  }
}

export async function runStarved(
  cluster: Cluster,
  { seconds, cpuPercent }: ChaosOptions,
  say: (line: string) => void,
): Promise<StarvedReport> {
  await reachLevel(cluster);
  await waitFor('all vote', WHOLE_MS_MAX, async () => (await cluster.votersCount()) === 3);
  const client = await connect({ addresses: cluster.addresses, clientName: 'chaos-starved' });
  for (const name of KINDS) await client.admin.createTopic({ name, partitions: PARTITION_COUNT });
  const applications = new Applications(client);
  const problems: string[] = [];
  const ran = applications.run().catch((error: unknown) => void problems.push(messageOf(error)));
  await waitFor('every client completes a step', WHOLE_MS_MAX, () => {
    return applications.loops.filter(({ endsMs }) => endsMs.length > 0).length === 3 * CLIENT_COUNT;
  });
  const phases: Record<string, Record<Kind, Progress>> = {};
  const observe = async (phase: string): Promise<void> => {
    say(phase);
    const startMs = performance.now();
    await pause(1000 * seconds);
    const [writes, transactions, jobs] = KINDS.map((kind) => {
      const progress = applications.progressOf(kind, startMs);
      if (progress.longestGapMs >= Math.min(GAP_MS_MAX, 1000 * seconds))
        problems.push(`${phase}: a client completed no ${kind} for ${progress.longestGapMs} ms`);
      return progress;
    }) as [Progress, Progress, Progress];
    phases[phase] = { writes, transactions, jobs };
  };
  {
    using quotas = new DisposableStack();
    for (const pid of cluster.pids) quotas.use(limitCpu(pid, cpuPercent));
    await observe(`with ${cpuPercent} % of a core`);
    const victim = (await cluster.metadataLeader()) ?? cluster.nodes[0];
    await assertDefined(victim, 'The cluster has nodes').kill();
    await observe('without one node');
  }
  applications.stop();
  await ran;
  for (const kind of KINDS) problems.push(...(await checkStored(client, kind, applications.loops)));
  client.abort();
  problems.push(...cluster.failures);
  return { ok: problems.length === 0, phases, errors: applications.errors, problems };
}

/** Each acknowledged record must be there, and no record twice. */
async function checkStored(client: Client, kind: Kind, loops: readonly Loop[]): Promise<string[]> {
  const stored = new Set<string>();
  const problems: string[] = [];
  for await (const record of await client.consumer({ topic: kind, until: 'latest' })) {
    const value = String(record.value);
    if (stored.has(value)) problems.push(`${kind}: ${value} is stored twice`);
    stored.add(value);
  }
  const acknowledged = loops.flatMap((loop) => (loop.kind === kind ? loop.acknowledged : []));
  const lost = acknowledged.filter((value) => !stored.has(value));
  return [...problems, ...lost.map((value) => `${kind}: ${value} is lost`)];
}

export function showStarved({ ok, phases, errors, problems }: StarvedReport): string {
  const lines = Object.entries(phases).map(([phase, kinds]) => {
    const parts = Object.entries(kinds).map(
      ([kind, { count, longestGapMs }]) =>
        `${count} ${kind} (longest wait ${(longestGapMs / 1000).toFixed(1)} s)`,
    );
    return `${phase}: ${parts.join(', ')}`;
  });
  const failed = Object.entries(errors).map(([code, count]) => `${count} steps ended with ${code}`);
  return `${[...lines, ...failed, ...problems, ok ? 'ok' : 'FAILED'].join('\n')}\n`;
}
