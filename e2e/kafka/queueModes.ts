/** Ordered and scheduled queues with each kind of worker. */
import type { Client, ProducerRecord } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import type { ClientProcess } from './clientProcess.ts';

const PARTITIONS = 3;
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];
const BACKOFF_MS = 1000;
const DELAY_MS = 3000;
const STEP_MS_MAX = 60_000;
/** A worker fails the jobs that do not begin with this. */
const GOOD = 'good-';

/** When each job was done, in the order of that. */
type Done = Map<string, number>;

interface Place {
  readonly client: Client;
  readonly startWorker: (queue: string, onDone: (job: string) => void) => ClientProcess;
}

interface Jobs {
  readonly records: readonly ProducerRecord[];
  /** Returns the problems. */
  readonly check: (done: Done) => string[];
}

function orderedJobs(nowMs: number): Jobs {
  const valuesOf = (key: string): string[] => Array.from({ length: 20 }, (_, at) => `${key}${at}`);
  const records = KEYS.flatMap((key) =>
    valuesOf(key).map((value) => ({ key, value: GOOD + value })),
  );
  const isInOrder = (done: Done, key: string): boolean =>
    [...done.keys()].filter((job) => job.startsWith(key)).join() === valuesOf(key).join();
  return {
    records: [{ key: 'a', value: 'bad-head' }, ...records],
    check: (done) => [
      ...KEYS.filter((key) => !isInOrder(done, key)).map((key) => `key ${key} is out of order`),
      ...((done.get('a0') ?? 0) < nowMs + BACKOFF_MS ? ['a job has overtaken a retry'] : []),
    ],
  };
}

function scheduledJobs(nowMs: number): Jobs {
  const runAtMs = nowMs + DELAY_MS;
  return {
    records: [
      ...KEYS.map((key) => ({ key, value: GOOD + key, runAtMs })),
      { key: 'a', value: null },
      { key: 'b', value: `${GOOD}z`, runAtMs },
    ],
    check(done) {
      const jobs = [...done.keys()].sort().join('');
      const early = [...done].filter(([, atMs]) => atMs < runAtMs);
      return [
        ...(jobs === 'cdefz' ? [] : [`the jobs ${jobs} were done`]),
        ...early.map(([job]) => `job ${job} ran early`),
      ];
    },
  };
}

const MODES = { ordered: orderedJobs, scheduled: scheduledJobs } as const;

/** Runs some jobs in a new queue, once its worker is ready. @returns the problems. */
export async function checkMode(
  { client, startWorker }: Place,
  name: string,
  mode: keyof typeof MODES,
): Promise<string[]> {
  const configs = {
    'share.auto.offset.reset': 'earliest',
    'share.retry.backoff.ms': BACKOFF_MS,
    'share.delivery.count.limit': 2,
  };
  await client.admin.createTopic({ name, partitions: PARTITIONS });
  await client.admin.alterQueue(name, { mode, deadLetterTopic: `${name}.dead`, configs });
  const done: Done = new Map();
  const worker = startWorker(name, (job) => done.set(job.slice(GOOD.length), Date.now()));
  const producer = await client.producer({ topic: name });
  await producer.deliver({ value: `${GOOD}ready` });
  await waitFor('the worker starts', STEP_MS_MAX, () => done.delete('ready'));
  const { records, check } = MODES[mode](Date.now());
  await Promise.all(records.map((record) => producer.deliver(record)));
  await waitFor('the queue is empty', STEP_MS_MAX, async () => {
    const { partitions } = await client.admin.describeQueue(name);
    return partitions.every(({ backlog }) => backlog === 0);
  });
  await Promise.all([worker.stop(), producer.close()]);
  return check(done);
}
