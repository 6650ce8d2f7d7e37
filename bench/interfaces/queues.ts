/** Queues: adding, running, listing and redriving jobs. */
import type { Job, QueueOptions } from '../../client/index.ts';
import { totalBacklogOf } from '../../protocol/client/queues.ts';
import type { HttpDeadLetters, HttpJobs, HttpReceived } from '../../protocol/http/queues.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { countStored, createTopic, fillTopic, send, timed, writing } from './feature.ts';
import type { Feature, Fixture, Run, Way } from './feature.ts';
import { posting, sendingFile } from './records.ts';

const WAIT_MS_MAX = 60_000;
const HOUR_MS = 3_600_000;
/** The most that HTTP hands out at once. */
const CONCURRENCY = 500;

/** Runs every job once with the library. The time ends with the last handler. */
async function work(
  { rig, topic, name, count, time }: Run,
  options: Partial<QueueOptions> = {},
  handle: (job: Job) => void = () => undefined,
): Promise<number> {
  const queue = await rig.client.queue({
    topic,
    group: name,
    concurrency: CONCURRENCY,
    onError: () => undefined,
    ...options,
  });
  const done = Promise.withResolvers<null>();
  let doneCount = 0;
  const running = queue.run((job) => {
    handle(job);
    doneCount += 1;
    if (doneCount === count) done.resolve(null);
  });
  await time(() => Promise.race([done.promise, running]));
  await queue.close();
  return doneCount;
}

async function workOverHttp({ rig, topic, name, count }: Run): Promise<number> {
  let doneCount = 0;
  while (doneCount < count) {
    const request = { topic, limit: CONCURRENCY, waitMs: 1000 };
    const { records } = await rig.http<HttpReceived>(`/queues/${name}/receive`, request);
    await rig.http(`/queues/${name}/acknowledge`, {
      receipts: records.map(({ receipt }) => receipt),
    });
    doneCount += records.length;
  }
  return doneCount;
}

async function readBacklog(
  { rig }: Fixture,
  queue: string,
): Promise<ReturnType<typeof totalBacklogOf>> {
  return totalBacklogOf((await rig.client.admin.describeQueue(queue)).partitions);
}

const ENQUEUE: Feature = {
  name: 'enqueue',
  unit: 'delayed job',
  count: 10_000,
  ways: {
    library: writing(({ rig, name, records, time }) => {
      const jobs = records.map((record) => ({ ...record, delayMs: HOUR_MS }));
      return time(() => send(rig, name, jobs));
    }),
    'Kafka, kcat': sendingFile('kcat', `-K \t -H walrus-run-at=${Date.now() + HOUR_MS}`),
    HTTP: posting((record) => JSON.stringify({ ...record, delayMs: HOUR_MS })),
    CLI: sendingFile('cli', '--key-separator \\t --delay 1h'),
  },
};

const WORK: Feature = {
  name: 'work',
  unit: 'job',
  count: 2000,
  setUp: fillTopic,
  ways: {
    library: work,
    'library, ordered': (run) => work(run, { mode: 'ordered' }),
    'library, scheduled': (run) => work(run, { mode: 'scheduled' }),
    HTTP: timed(workOverHttp),
  },
};

/** A way that finds the last of all jobs. */
function finding(find: (run: Run, key: string) => Promise<{ readonly total: number }>): Way {
  return timed(async (run) => (await find(run, `job-${run.count - 1}`)).total * run.count);
}

const JOBS: Feature = {
  name: 'list-jobs',
  unit: 'scheduled job',
  count: 5000,
  async setUp(fixture) {
    const { rig, topic, records, count } = fixture;
    await createTopic(rig, topic);
    await rig.client.admin.resetQueue(topic, { topic, to: 'earliest' });
    await rig.client.admin.alterQueue(topic, { mode: 'scheduled' });
    await send(
      rig,
      topic,
      records.map(({ value }, at) => ({ key: `job-${at}`, value, delayMs: HOUR_MS + at })),
    );
    await waitFor('the queue has read its jobs', WAIT_MS_MAX, async () => {
      await rig.http(`/queues/${topic}/receive`, { topic });
      return (await readBacklog(fixture, topic)).waiting === count;
    });
  },
  ways: {
    library: timed(
      async ({ rig, topic }) => (await rig.client.admin.listJobs(topic, 'scheduled')).total,
    ),
    HTTP: timed(
      async ({ rig, topic }) =>
        (await rig.http<HttpJobs>(`/queues/${topic}/jobs?state=scheduled`)).total,
    ),
    CLI: timed(
      async ({ rig, topic }) =>
        (JSON.parse(await rig.cli(`queue jobs ${topic} --state scheduled --json`)) as HttpJobs)
          .total,
    ),
    'library, one key': finding(({ rig, topic }, key) =>
      rig.client.admin.listJobs(topic, 'scheduled', { key }),
    ),
    'HTTP, one key': finding(({ rig, topic }, key) =>
      rig.http<HttpJobs>(`/queues/${topic}/jobs?state=scheduled&key=${key}`),
    ),
  },
};

const RECURRING: Feature = {
  name: 'recurring',
  unit: 'schedule, until a worker has added its first run',
  count: 30,
  ways: {
    library: writing(async ({ rig, name, count, time }) => {
      const recurring = Object.fromEntries(
        Array.from({ length: count }, (_, at) => [
          `report-${at}`,
          { cron: `${at % 60} 3 1 ${1 + (at % 12)} *`, timeZone: 'Europe/Berlin' },
        ]),
      );
      const start = async (): Promise<AsyncDisposable> => {
        const options = { topic: name, group: name, mode: 'scheduled', recurring } as const;
        const queue = await rig.client.queue(options);
        void queue.run(() => undefined);
        const isAdded = async (): Promise<boolean> =>
          (await countStored(rig.client, name)) >= count;
        await waitFor('the first runs are added', WAIT_MS_MAX, isAdded);
        return queue;
      };
      await (await time(start))[Symbol.asyncDispose]();
    }),
  },
};

/** A way that redrives after all jobs have failed. The queue's backlog shows how many are back. */
function redriving(hasLetters: boolean, redrive: (run: Run) => Promise<unknown>): Way {
  return async (run) => {
    const { name } = run;
    await work(run, hasLetters ? { deadLetterTopic: `${name}.dead` } : {}, (job) =>
      job.reject('no'),
    );
    await waitFor(
      'all jobs have failed',
      WAIT_MS_MAX,
      async () => (await readBacklog(run, name)).backlog === 0,
    );
    await run.time(() => redrive(run));
    return (await readBacklog(run, name)).backlog ?? 0;
  };
}

const REDRIVE: Feature = {
  name: 'redrive',
  unit: 'failed job',
  count: 300,
  setUp: fillTopic,
  ways: {
    library: redriving(false, ({ rig, name }) => rig.client.admin.redriveFailed(name)),
    HTTP: redriving(false, ({ rig, name }) =>
      rig.http(`/queues/${name}/failed`, { action: 'redrive' }),
    ),
    CLI: redriving(false, ({ rig, name }) => rig.cli(`queue redrive ${name}`)),
  },
};

const DEAD_LETTERS: Feature = {
  name: 'redrive-letters',
  unit: 'dead letter',
  count: 300,
  setUp: fillTopic,
  ways: {
    library: redriving(true, ({ rig, name }) => rig.client.redrive(name)),
    HTTP: redriving(true, async ({ rig, name }) => {
      const route = `/queues/${name}/dead-letters`;
      for (let isDone = false; !isDone;) {
        const { cursor, remaining } = await rig.http<HttpDeadLetters>(route);
        await rig.http(route, { cursor });
        isDone = remaining === 0;
      }
    }),
    CLI: redriving(true, ({ rig, name }) => rig.cli(`queue redrive ${name}`)),
  },
};

export const QUEUE_FEATURES = [ENQUEUE, WORK, JOBS, RECURRING, REDRIVE, DEAD_LETTERS];
