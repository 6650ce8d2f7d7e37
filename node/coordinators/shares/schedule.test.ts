/** What stays cancelled in a scheduled queue, and what a queue costs. */
import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { sleep } from '../../../base/system/clock.ts';
import { JobCluster } from '../../testing/jobCluster.ts';
import { SharePartition } from './sharePartition.ts';
import { ShareReads } from './shareLog.ts';
import { WaitingBudget } from './waitingBudget.ts';

const DAY_MS = 24 * 3_600_000;
const scheduled = { mode: 'scheduled', concurrency: 10 } as const;
const world = new JobCluster(6);
beforeAll(() => world.start());
afterEach(() => {
  world.abortClients();
  jest.restoreAllMocks();
});

/** Jobs that are set and cancelled. */
const finished = (count: number) =>
  Array.from({ length: count }, (_, at) => [
    { key: `done-${at}`, value: '', delayMs: DAY_MS },
    { key: `done-${at}`, value: null },
  ]).flat();

test.each([false, true])('a redrive runs no replaced job (after a failover: %s)', async (moves) => {
  const { send, work, admin, group, moveLeader, status } = await world.jobs(scheduled);
  const done: string[] = [];
  let isDown = true;
  await work((job) => (isDown ? job.reject() : done.push(job.value!)));
  const keys = ['cancelled', 'replaced', 'overtaken', 'wanted', 'cancelled later'];
  await send(...keys.map((key) => ({ key, value: key, delayMs: 0 })));
  await world.pass(300);
  isDown = false;
  await send(
    { key: 'cancelled', value: null },
    { key: 'replaced', value: 'tomorrow', delayMs: DAY_MS },
    { key: 'overtaken', value: 'successor', delayMs: 0 },
    { key: 'wanted', value: 'welcome' },
  );
  await world.pass(300);
  if (moves) await moveLeader();
  await world.wait(admin.pauseQueue(group));
  await world.wait(admin.redriveFailed(group));
  await send({ key: 'cancelled later', value: null });
  await world.wait(admin.resumeQueue(group));
  await world.pass(2000);
  expect([done.sort(), (await status()).backlog]).toEqual([['successor', 'wanted', 'welcome'], 1]);
});

test.each([false, true])(
  'a replaced job ends before its successor starts, and is not retried (with a failover: %s)',
  async (moves) => {
    const { send, work, moveLeader, status } = await world.jobs(scheduled);
    const events: string[] = [];
    await work(async ({ value }) => {
      events.push(`+${value}`);
      if (value !== 'first') return;
      await sleep(world.clock, 7000);
      events.push('-first');
      throw new Error('Down.');
    });
    await send({ key: 'k', value: 'first', delayMs: 0 });
    await world.pass(200);
    await send({ key: 'k', value: null }, ...finished(100));
    await world.pass(200);
    await send({ key: 'k', value: 'second', delayMs: 0 }, { value: 'other' });
    await world.pass(200);
    if (moves) await moveLeader();
    await world.pass(moves ? 5000 : 10_000);
    expect([events.join(' '), (await status()).backlog]).toEqual([
      '+first +other -first +second',
      0,
    ]);
  },
);

test('a new leader reads no finished jobs for far ones, which stay replaceable', async () => {
  const { send, work, moveLeader, group, status } = await world.jobs(scheduled);
  const done: string[] = [];
  await work(({ value }) => done.push(value!));
  const far = ['kept', 'cancelled', null].map((key) => ({
    key,
    value: String(key),
    delayMs: 8000,
  }));
  await send(...far, ...finished(200));
  await world.pass(500);
  const read = jest.spyOn(ShareReads.prototype, 'read');
  await moveLeader();
  await send({ key: 'cancelled', value: null });
  const starts = read.mock.calls.flatMap(([{ topic }, from]) => (topic === group ? from : []));
  expect([done, Math.min(...starts)]).toEqual([[], 403]);
  await world.pass(4000);
  expect([done.sort(), (await status()).backlog]).toEqual([['kept', 'null'], 0]);
});

test.each(['ordered', 'scheduled'] as const)(
  'an idle %s queue is not loaded, and wakes for a job',
  async (mode) => {
    const { send, work, group, share } = await world.jobs({ mode });
    const worker = await work(() => undefined);
    await send({ key: 'k', value: 'v' });
    await world.pass(200);
    await world.wait(worker.close());
    const close = jest.spyOn(SharePartition.prototype, 'close');
    const isClosed = () =>
      close.mock.contexts.some((each) => (each as SharePartition).name.group === group);
    await world.cluster.runUntil(isClosed, 31_000);
    const read = jest.spyOn(ShareReads.prototype, 'read');
    await world.pass(16_000);
    expect(read.mock.calls.filter(([{ topic }]) => topic === group)).toEqual([]);
    await send({ key: 'k', value: 'v' });
    await world.pass(300);
    expect(share().nextOffset).toBe(2);
  },
);

test('a stopped ordered queue stops reading at its limit, and continues in order', async () => {
  const { send, work, share } = await world.jobs({ mode: 'ordered' });
  const isSpent = jest.spyOn(WaitingBudget.prototype, 'isSpent', 'get').mockReturnValue(true);
  jest.spyOn(WaitingBudget.prototype, 'isAmple', 'get').mockReturnValue(false);
  const values = Array.from({ length: 10 }, (_, at) => String(at));
  await send(...values.map((value) => ({ key: 'k', value })));
  await world.pass(16_000);
  expect([share().nextOffset, isSpent.mock.calls.length > 0]).toEqual([2, true]);
  const done: string[] = [];
  await work(({ value }) => done.push(value!));
  await world.pass(1000);
  expect(done).toEqual(values);
});
