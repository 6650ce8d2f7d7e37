/**
 * Each row of the tables in docs/bullmq.md that map BullMQ to Walrus, followed through a failure:
 * the death of the queue's leader or of a worker, or an error in the handler.
 */
import fs from 'node:fs';
import path from 'node:path';
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { sleep } from '../../base/system/clock.ts';
import { JobCluster } from '../../node/testing/jobCluster.ts';
import { onAbort } from '../abort.ts';
import type { Job } from './job.ts';

const world = new JobCluster(9);
beforeAll(() => world.start());
afterEach(() => world.abortClients());

const LOCK = { 'share.record.lock.duration.ms': 2000 };
const ROOT = path.resolve(__dirname, '..', '..');
const covered: string[] = [];

/** @param rows - Their first cells. */
function follows(rows: readonly string[], run: () => Promise<void>): void {
  covered.push(...rows);
  test(rows.join('; '), run);
}

const records = (...values: string[]) => values.map((value) => ({ key: value, value }));
const untilAborted = ({ signal }: Job<string, string>) =>
  new Promise((resolve) => onAbort(signal, resolve));

follows(
  [
    '`queue.add(name, data)`',
    '`queue.addBulk(jobs)`',
    '`new Worker(name, processor, { concurrency })`',
  ],
  async () => {
    const { send, work, group, moveLeader } = await world.jobs({ concurrency: 8 });
    const client = world.newClient();
    const producer = await world.wait(client.producer({ topic: group }));
    await send({ value: 'one' });
    const aborted = client.transaction(async (tx) => {
      await tx.send(group, { value: 'none' });
      throw new Error('Aborted.');
    });
    await expect(world.wait(aborted)).rejects.toThrow('Aborted.');
    for (const record of records('a', 'b')) void producer.send(record);
    const flushed = producer.flush();
    await moveLeader();
    await world.wait(flushed);
    const ran: string[] = [];
    await work(({ value }) => ran.push(value!));
    await world.pass(1500);
    expect(ran.sort()).toEqual(['a', 'b', 'one']);
  },
);

follows(['`delay`', '`jobId`, `job.changeDelay()`, debouncing', '`job.remove()`'], async () => {
  const { send, work, moveLeader } = await world.jobs({ mode: 'scheduled' });
  const ran: string[] = [];
  await work(({ value }) => ran.push(value!));
  await send(...records('kept', 'moved', 'removed').map((each) => ({ ...each, delayMs: 8000 })));
  await send({ key: 'moved', value: 'later', delayMs: 9000 }, { key: 'removed', value: null });
  await send({ key: 'kept', value: 'at once' });
  await world.pass(300);
  await moveLeader();
  expect(ran).toEqual(['at once']);
  await world.pass(5000);
  await send({ key: 'kept', value: 'again', delayMs: 10 });
  await world.pass(1000);
  expect(ran).toEqual(['at once', 'kept', 'later', 'again']);
});

follows(['groups (BullMQ Pro)', '`lockDuration`, stalled jobs'], async () => {
  const { send, work } = await world.jobs({ mode: 'ordered', concurrency: 4, configs: LOCK });
  await send(...['1', '2', '3'].map((value) => ({ key: 'ann', value })));
  const ran: string[] = [];
  const note = ({ value, deliveryCount }: Job<string, string>) =>
    ran.push(`${value}.${deliveryCount}`);
  const crashing = await work((job) => note(job) === 2 && crashing.abort());
  await world.pass(500);
  await work(note, {}, world.newClient());
  await world.pass(6000);
  expect(ran).toEqual(['1.1', '2.1', '2.2', '3.1']);
});

follows(
  [
    '`attempts`, `backoff`',
    '`job.data`, `job.attemptsMade`',
    '`UnrecoverableError`',
    'the `failed` event',
  ],
  async () => {
    const configs = { 'share.delivery.count.limit': 3, 'share.retry.backoff.ms': 3000 };
    const { send, work, moveLeader, status } = await world.jobs({ configs });
    const made: string[] = [];
    const failed: unknown[] = [];
    const onError = (_: unknown, job?: { offset: number }) => job && void failed.push(job.offset);
    await work(
      (job) => {
        made.push(`${job.value} ${job.deliveryCount - 1}`);
        if (job.value === 'throws') throw new Error('Down.');
        job.reject('Hopeless.');
      },
      { onError },
    );
    await send(...records('throws', 'rejects'));
    await world.pass(300);
    await moveLeader();
    await world.pass(10_000);
    expect(made).toEqual(['throws 0', 'rejects 0', 'throws 1', 'throws 2']);
    expect([failed, (await status()).failed]).toEqual([[0, 0, 0], 2]);
  },
);

follows(['`upsertJobScheduler`, `repeat`'], async () => {
  const { work, moveLeader } = await world.jobs({ mode: 'scheduled' });
  const times: number[] = [];
  const handler = ({ recurrence, reject }: Job<string, string>) =>
    times.push(recurrence!.runAtMs) === 1 && reject();
  await work(handler, { recurring: { tick: { everyMs: 6000 } } });
  while (times.length === 0) await world.pass(500);
  await world.pass(3000);
  await moveLeader(); // the second run is due meanwhile
  await world.pass(5000);
  expect(times.slice(0, 3).map((atMs) => atMs - times[0]!)).toEqual([0, 6000, 12_000]);
});

follows(['`removeOnComplete`', '`removeOnFail`'], async () => {
  const { send, work, admin, group, moveLeader } = await world.jobs({ deadLetterTopic: 'failed' });
  const configs = { 'retention.ms': 1000, 'segment.ms': 1000, 'queue.holds': 'all' } as const;
  await world.wait(admin.alterTopic(group, { configs }));
  await send(...records('a', 'b'));
  await moveLeader();
  await world.pass(8000);
  const ran: string[] = [];
  await work(({ value, reject }) => ran.push(value!) === 2 && reject());
  await world.pass(8000);
  const start = await world.wait(admin.offsetAt(group, 0, { type: 'earliest' }));
  expect([ran, start]).toEqual([['a', 'b'], 2]);
  expect(await world.wait(world.newClient().listDeadLetters(group))).toMatchObject([{ key: 'b' }]);
});

follows(['`job.moveToDelayed()`, `RateLimitError`', 'a custom backoff', '`limiter`'], async () => {
  const configs = { 'share.delivery.count.limit': 1 };
  const { send, work, moveLeader, admin, group } = await world.jobs({ configs });
  const ran: string[] = [];
  let freeAtMs = 0;
  await work((job) => {
    if (world.wallMs - job.timestampMs > 12_000) job.reject('Too old.');
    else if (job.value === 'hopeless' || world.nowMs < freeAtMs) job.retryAfter(1500);
    else freeAtMs = world.nowMs + 1000 * Math.sign(ran.push(job.value!));
  });
  await send(...records('a', 'b', 'c', 'hopeless'));
  await world.pass(300);
  await moveLeader();
  await world.pass(10_000);
  expect(ran.sort()).toEqual(['a', 'b', 'c']);
  expect((await world.wait(admin.listFailed(group))).records).toMatchObject([{ key: 'hopeless' }]);
});

follows(['a timeout in the processor', '`worker.close()`'], async () => {
  const { send, work } = await world.jobs();
  const attempts: number[] = [];
  const hang = (job: Job<string, string>) => attempts.push(job.deliveryCount) && untilAborted(job);
  await send({ value: 'slow' });
  const queue = await work(hang, { jobTimeoutMs: 2000 });
  await world.pass(3500);
  await expect(world.wait(queue.close({ timeoutMs: 100 }))).rejects.toMatchObject({
    code: 'TIMED_OUT',
  });
  await work(({ deliveryCount }) => attempts.push(deliveryCount));
  await world.pass(500);
  expect(attempts).toEqual([1, 2, 2]);
});

follows(
  [
    '`getJobCounts()`',
    '`getActive()`, `getDelayed()`, `getWaiting()`, `getJob(id)`',
    '`getFailed()`, `retryJobs()`',
    '`job.retry()`, removing a failed job',
    '`job.moveToFailed()`',
    '`pause()`, `resume()`',
  ],
  async () => {
    const { send, work, admin, group, moveLeader, status } = await world.jobs({
      mode: 'scheduled',
      concurrency: 4,
    });
    const client = world.newClient();
    const first = await work((job) => (job.key === 'hangs' ? untilAborted(job) : job.reject()));
    await send(...records('hangs', 'one', 'two', 'three'), {
      key: 'late',
      value: '',
      delayMs: 600_000,
    });
    await world.pass(500);
    await world.wait(admin.pauseQueue(group));
    await send(...records('new'));
    await moveLeader();
    const keys = async (state: 'running' | 'scheduled' | 'waiting', key?: string) =>
      (await world.wait(admin.listJobs(group, state, { key }))).jobs.map((job) => job.key);
    expect([await keys('running'), await keys('scheduled', 'late'), await keys('waiting')]).toEqual(
      [['hangs'], ['late'], ['new']],
    );
    expect(await status()).toMatchObject({ backlog: 3, locked: 1, redrivable: 3 });
    await world.wait(admin.failJob(group, { topic: group, partition: 0, offset: 0 }));
    first.abort();
    await world.wait(client.discard(group, { key: 'one' }));
    await world.wait(client.redrive(group, { key: 'two' }));
    await world.pass(1500);
    const ran: string[] = [];
    await work(({ key }) => ran.push(key!));
    await world.wait(admin.resumeQueue(group));
    await world.pass(1500);
    expect(ran.splice(0).sort()).toEqual(['new', 'two']);
    await world.wait(client.redrive(group));
    await world.pass(1500);
    expect(ran.sort()).toEqual(['hangs', 'three']);
  },
);

follows(['`drain()`'], async () => {
  const { send, work, admin, group, moveLeader } = await world.jobs({ mode: 'scheduled' });
  await send({ value: 'waits' }, { key: 'late', value: 'late', delayMs: 3000 });
  await world.pass(300);
  await world.wait(admin.resetQueue(group, { topic: group, to: { type: 'latest' } }));
  await moveLeader();
  const ran: string[] = [];
  await work(({ value }) => ran.push(value!));
  await send({ value: 'new' });
  await world.pass(1500);
  expect(ran).toEqual(['new']);
});

follows(['priorities'], async () => {
  const low = await world.jobs();
  const high = await world.jobs();
  await low.send(...records('a', 'b', 'c'));
  await low.work(untilAborted);
  const ran: string[] = [];
  await high.work(({ value }) => ran.push(value!));
  await high.moveLeader();
  await high.send({ value: 'urgent' });
  await world.pass(1500);
  expect(ran).toEqual(['urgent']);
});

follows(['flows', 'progress, return values', 'deduplication by `jobId`'], async () => {
  const parents = await world.jobs({ configs: LOCK });
  const children = await world.jobs();
  const producer = await world.wait(world.newClient().producer({ topic: children.group }));
  const addChild = ({ key }: Job<string, string>) => producer.deliver({ key, value: 'result' });
  await parents.send({ key: 'order-7', value: '' });
  const crashing = await parents.work((job) => addChild(job).then(() => crashing.abort()));
  await world.pass(500);
  await parents.work(addChild);
  const delivered: string[] = [];
  const effects = new Set<string>();
  await children.work(({ key }) => delivered.push(key!) && effects.add(key!));
  await world.pass(5000);
  expect([delivered, [...effects]]).toEqual([['order-7', 'order-7'], ['order-7']]);
});

test('the steps for adding a mode work on a busy queue, and lose no job', async () => {
  const configs = { 'share.retry.backoff.ms': 600_000 };
  const { send, work, admin, group, status } = await world.jobs({ concurrency: 2, configs });
  const ran: string[] = [];
  let isBroken = true;
  const handler = async ({ value }: Job<string, string>): Promise<void> => {
    await sleep(world.clock, 200);
    if (value === 'flaky' && isBroken) throw new Error('Down.');
    ran.push(value!);
  };
  const old = await work(handler);
  await send(...records('flaky', 'a', 'b', 'c', 'd', 'e'));
  await world.pass(300);
  await expect(work(handler, { mode: 'scheduled' })).rejects.toThrow('keeps that mode');

  await world.wait(admin.pauseQueue(group));
  while ((await status()).locked > 0) await world.pass(100);
  for (const job of (await world.wait(admin.listJobs(group, 'retrying'))).jobs)
    await world.wait(admin.failJob(group, job));
  await world.pass(300);
  isBroken = false;
  await world.wait(admin.alterQueue(group, { mode: 'scheduled' }));
  await world.wait(world.newClient().redrive(group));
  await world.wait(admin.resumeQueue(group));
  await work(handler, { mode: 'scheduled' });
  await world.wait(old.close());
  await send({ value: 'timed', delayMs: 500 });
  await world.pass(3000);
  expect(ran.sort()).toEqual(['a', 'b', 'c', 'd', 'e', 'flaky', 'timed']);
});

test('every row is followed here, or by the test of the example that it links to', () => {
  const page = fs.readFileSync(path.join(ROOT, 'docs', 'bullmq.md'), 'utf8');
  const rows = (page.match(/^\| BullMQ \|.*\n(?:\|.*\n)+/gm) ?? []).flatMap((table) =>
    table.trim().split('\n').slice(2),
  );
  const own = rows.filter((row) => {
    const [, example] = /\(\.\.\/(examples\/.*)\.mjs\)/.exec(row) ?? [];
    return example === undefined || !fs.existsSync(path.join(ROOT, `${example}.test.mjs`));
  });
  expect(own.map((row) => row.split(' | ')[0]!.slice(2)).sort()).toEqual(covered.toSorted());
});
