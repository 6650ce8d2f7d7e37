/** Failures are cheap, and an operator can see and act on them. */
import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { sleep } from '../../base/system/clock.ts';
import { JobCluster } from '../../node/testing/jobCluster.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { onAbort } from '../abort.ts';
import type { Job } from './job.ts';

const world = new JobCluster(4);
beforeAll(() => world.start());
afterEach(() => world.abortClients());

const values = (count: number) => Array.from({ length: count }, (_, at) => ({ value: String(at) }));
const untilAborted = ({ signal }: Job<string, string>) =>
  new Promise((resolve) => onAbort(signal, resolve));

test('last attempts run together, and jobs that failed together retry apart', async () => {
  const configs = { 'share.delivery.count.limit': 2, 'share.retry.backoff.ms': 5000 };
  const { send, work } = await world.jobs({ concurrency: 200, configs });
  await send(...values(200));
  const times: number[][] = [[], []];
  await work(async ({ deliveryCount }) => {
    times[deliveryCount - 1]!.push(world.nowMs);
    if (deliveryCount === 1) throw new Error('Down.');
    await sleep(world.clock, 2000);
  });
  await world.pass(6500);
  const waits = times[1]!.map((atMs) => atMs - times[0]![0]!);
  expect(waits).toHaveLength(200);
  expect(Math.min(...waits)).toBeGreaterThanOrEqual(5000);
  expect(Math.max(...waits) - Math.min(...waits)).toBeGreaterThan(500);
  expect(Math.max(...waits)).toBeLessThan(6200);
});

test('a crash fails no job that has not run, even with one attempt', async () => {
  const configs = { 'share.delivery.count.limit': 1, 'share.record.lock.duration.ms': 1000 };
  const { send, work, status } = await world.jobs({ concurrency: 4, configs });
  await send(...values(400));
  const started = new Set<string>();
  const first = await work(({ value }) => {
    if (started.add(value!).size === 300) first.abort();
  });
  await world.pass(5000);
  await work(({ value }) => started.add(value!));
  await world.pass(5000);
  expect([started.size, (await status()).backlog]).toEqual([400, 0]);
});

test('a last attempt does not starve behind prefetched jobs', async () => {
  const configs = { 'share.delivery.count.limit': 2, 'share.retry.backoff.ms': 200 };
  const { send, work } = await world.jobs({ concurrency: 2, configs });
  await send(...values(101));
  const order: number[] = [];
  await work(async ({ offset, deliveryCount }) => {
    order.push(offset);
    await sleep(world.clock, 5);
    if (offset === 100 && deliveryCount === 1) throw new Error('Once.');
  });
  // The worker is busy when the retry is due, and the jobs that arrive later stand behind it.
  await send(...values(500));
  await world.pass(1200);
  await send(...values(1399));
  await world.pass(3000);
  expect(order.filter((offset) => offset === 100)).toHaveLength(2);
  expect(order.length).toBeLessThan(2000);
});

test.each(['queue', 'client'])(
  'a %s that closes gives long jobs back at once, unused',
  async (what) => {
    const { send, work } = await world.jobs({ concurrency: 8 });
    await send(...values(4));
    const attempts: number[] = [];
    for (let count = 0; count < 3; count += 1) {
      const client = world.newClient();
      const handler = (job: Job<string, string>) =>
        attempts.push(job.deliveryCount) && untilAborted(job);
      const queue = await work(handler, {}, client);
      await world.pass(300);
      const closing = (what === 'queue' ? queue : client).close({ timeoutMs: 200 });
      await expect(world.wait(closing)).rejects.toMatchObject({ code: 'TIMED_OUT' });
    }
    expect(attempts).toEqual(Array(12).fill(1));
  },
);

test('a handler chooses when to retry, without an attempt and across a failover', async () => {
  const { send, work, moveLeader } = await world.jobs({
    configs: { 'share.delivery.count.limit': 1 },
  });
  const runs: { atMs: number; deliveryCount: number }[] = [];
  await work(({ deliveryCount, retryAfter }) => {
    if (runs.push({ atMs: world.nowMs, deliveryCount }) === 1) retryAfter(20_000);
    expect(() => retryAfter(NaN)).toThrow('retryAfter()');
  });
  await send({ value: 'limited' });
  await world.pass(200);
  await moveLeader();
  await world.pass(20_000);
  expect(runs.map(({ deliveryCount }) => deliveryCount)).toEqual([1, 1]);
  expect(Math.floor((runs[1]!.atMs - runs[0]!.atMs) / 1000)).toBe(20);
});

test('a job that times out is aborted, frees its slot and retries', async () => {
  const { send, work, admin, group } = await world.jobs({ jobTimeoutMs: 300 });
  const signals: AbortSignal[] = [];
  await send({ key: 'hangs', value: '' }, { value: '' });
  await work(({ key, signal }) => signals.push(signal) && key !== null && new Promise(jest.fn()));
  await world.pass(800);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
  expect((await world.wait(admin.listJobs(group, 'retrying'))).jobs).toMatchObject([
    { key: 'hangs', deliveryCount: 1, error: 'The job was still running after 300 ms' },
  ]);
});

test('an operator lists jobs across a failover, fails one, and pauses the queue', async () => {
  const configs = { 'share.retry.backoff.ms': 600_000 };
  const made = await world.jobs({ mode: 'scheduled', concurrency: 4, configs });
  const { send, work, admin, group, moveLeader, status } = made;
  const started: string[] = [];
  await work((job) => {
    started.push(job.key!);
    if (job.key === 'throws') throw new Error('Down.');
    return untilAborted(job);
  });
  const runAtMs = world.wallMs + 600_000;
  await send(
    { key: 'hangs', value: '' },
    { key: 'throws', value: '' },
    { key: 'later', value: '', runAtMs },
  );
  await world.pass(300);
  await moveLeader();
  const list = (state: 'running' | 'retrying' | 'scheduled') =>
    world.wait(admin.listJobs(group, state));
  const worker = expect.stringMatching(/.@./);
  expect([await list('running'), await list('retrying'), await list('scheduled')]).toMatchObject([
    { total: 1, jobs: [{ offset: 0, key: 'hangs', worker, error: '' }] },
    { total: 1, jobs: [{ offset: 1, key: 'throws', worker, error: 'Down.', deliveryCount: 1 }] },
    { total: 1, jobs: [{ offset: 2, key: 'later', atMs: runAtMs }] },
  ]);
  expect((await status()).runningMs).toBeGreaterThan(5000);

  const fail = (offset: number) =>
    world.wait(admin.failJob(group, { topic: group, partition: 0, offset }, 'Stuck.'));
  await fail(0);
  await expect(fail(2)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
  await world.pass(200);
  expect((await world.wait(admin.listFailed(group))).records).toMatchObject([
    { offset: 0, reason: 'Stuck.' },
  ]);

  await world.wait(admin.pauseQueue(group));
  await send({ key: 'paused', value: '' });
  await world.pass(3000);
  expect([started, (await status()).ready]).toEqual([['hangs', 'throws'], 0]);
  await world.wait(admin.resumeQueue(group));
  await world.pass(1500);
  expect(started.at(-1)).toBe('paused');
});

test("a worker that restarts keeps an operator's config, and a new value of its own replaces it", async () => {
  const name = 'share.delivery.count.limit';
  const { admin, group } = await world.jobs({ configs: { [name]: 3 } });
  const start = async (value: string) => {
    const request = { group, changes: [{ name, value }], isOfWorker: true };
    const { conflicts } = await world.wait(world.ask(APIS.AlterGroupConfigs, request));
    const { configs } = await world.wait(admin.describeQueue(group));
    return [configs.find((each) => each.name === name)?.value, conflicts];
  };
  expect(await start('4')).toEqual(['4', []]);
  await world.wait(admin.alterQueue(group, { configs: { [name]: 10 } }));
  expect(await start('4')).toEqual(['10', [{ name, value: '10', isKept: true }]]);
  expect(await start('6')).toEqual(['6', [{ name, value: '10', isKept: false }]]);
  await world.wait(admin.deleteQueue(group));
  await world.pass(200);
  expect(world.metadata.groupConfigs.has(group)).toBe(false);
});

test('delayed jobs are not ready before they are due, and an imported one is due at once', async () => {
  const { send, work, status } = await world.jobs({
    configs: { 'share.delivery.delay.ms': 60_000 },
  });
  await send(...values(50));
  await world.pass(30_000);
  await send(...values(20));
  expect(await status()).toMatchObject({ backlog: 70, ready: 0, waiting: 70, overdueMs: 0 });
  await world.pass(31_000);
  expect(await status()).toMatchObject({ ready: 50, waiting: 20 });
  await send({ value: 'imported', timestampMs: world.wallMs - 61_000 });
  const done: string[] = [];
  await work(({ value }) => done.push(value!), { concurrency: 100 });
  await world.pass(2000);
  expect([done.length, done.includes('imported')]).toEqual([51, true]);
});

test.each([
  [{ delay: 5 }, 'did you mean "delayMs"?'],
  [{ priority: 1 }, 'Unknown field "priority"'],
  [{ delayMs: 1, runAtMs: 1 }, 'not both'],
  [{ delayMs: 400 * 24 * 3_600_000 }, 'more than a year'],
  [{ runAtMs: '2030-01-01' }, 'a number of ms'],
  [{ runAtMs: 1_900_000_000 }, 'ms since 1970, not seconds'],
  [{ runAtMs: 60_000 }, 'ms since 1970, not seconds'],
  [{ key: 'k', value: null, delayMs: 1000 }, 'A tombstone cannot have'],
])('a record with %j is rejected', async (fields, message) => {
  const { send } = await world.jobs();
  await expect(send({ value: 'v', ...(fields as object) })).rejects.toThrow(message);
});

test.each([{ delay: 5000 }, { delayMs: 5000 }, { attempts: 3 }])(
  'a job with %j beside its record, as in BullMQ, is not sent',
  async (options) => {
    const { group, status } = await world.jobs();
    const producer = await world.wait(world.newClient().producer({ topic: group }));
    const given = [{ value: 'v' }, options] as unknown as [{ value: string }];
    const message = 'belong in the record';
    await expect(world.wait(producer.deliver(...given))).rejects.toThrow(message);
    expect(() => producer.send(...given)).toThrow(message);
    await world.wait(producer.flush());
    expect((await status()).backlog).toBe(0);
  },
);
