/** One job's trouble stays its own. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { sleep } from '../../../base/system/clock.ts';
import type { Job } from '../../../client/queue/job.ts';
import { JobCluster } from '../../testing/jobCluster.ts';

const world = new JobCluster(5);
beforeAll(() => world.start());
afterEach(() => world.abortClients());

const jobs = (count: number, value: string) =>
  Array.from({ length: count }, (_, at) => ({ key: `${value}-${at}`, value }));
const configs = {
  'share.delivery.count.limit': 200,
  'share.record.lock.duration.ms': 1000,
  'share.retry.backoff.max.ms': 1000,
};

test('one crash makes no suspects of jobs that were retrying', async () => {
  const { send, work } = await world.jobs({ concurrency: 20, configs });
  await send(...jobs(10, 'slow'));
  const running = new Set<number>();
  const handler = async ({ offset, deliveryCount }: Job<string, string>): Promise<void> => {
    if (deliveryCount === 3) running.add(offset);
    await sleep(world.clock, deliveryCount === 1 ? 10 : 60_000);
    throw new Error('Down.');
  };
  const first = await work(handler);
  await world.pass(1500);
  first.abort();
  await work(handler);
  await world.pass(3000);
  expect(running.size).toBe(10);
});

test.each([1, 4])('the suspects of %d partitions take one worker', async (partitions) => {
  const { send, work, admin, group, moveLeader } = await world.jobs({ concurrency: 20, configs });
  if (partitions > 1) await world.wait(admin.alterTopic(group, { partitions }));
  const producer = await world.wait(world.newClient().producer({ topic: group }));
  for (let at = 0; at < 12; at += 1)
    await world.wait(producer.deliver({ value: 'slow', partition: at % partitions }));
  const waits: number[] = [];
  const suspects = { running: 0, most: 0 };
  for (let count = 0; count < 2; count += 1) {
    const worker = await work(() => sleep(world.clock, 60_000));
    await world.pass(1000);
    worker.abort();
    await world.pass(3000);
  }
  await moveLeader();
  for (let count = 0; count < 3; count += 1) {
    await work(async ({ value, timestampMs }) => {
      if (value !== 'slow') return void waits.push(world.wallMs - timestampMs);
      suspects.most = Math.max(suspects.most, (suspects.running += 1));
      await sleep(world.clock, 3000);
      suspects.running -= 1;
    });
    await world.pass(200);
  }
  await send(...jobs(5, 'healthy'));
  await world.pass(4000);
  expect([suspects.most, waits.length]).toEqual([1, 5]);
  expect(Math.max(...waits)).toBeLessThan(500);
});

test.each(['plain', 'ordered', 'scheduled'] as const)(
  'postponed jobs do not starve a new one in a %s queue',
  async (mode) => {
    const { send, work } = await world.jobs({ mode, concurrency: 5 });
    await send(...jobs(50, 'limited'));
    const done: string[] = [];
    await work(async ({ value, retryAfter }) => {
      await sleep(world.clock, 200);
      if (value === 'limited') retryAfter(100);
      else done.push(value!);
    });
    await world.pass(3000);
    await send(...jobs(20, 'new'));
    await world.pass(5000);
    expect(done).toHaveLength(20);
  },
);

test.each([
  [1000, 'after'],
  [0, 'before'],
])(
  'with a backoff of %d ms, a retry runs %s the end of an older backlog',
  async (backoffMs, expected) => {
    const { send, work } = await world.jobs({ configs: { 'share.retry.backoff.ms': backoffMs } });
    await send(...jobs(1, 'fails'), ...jobs(3, 'old'));
    const started: string[] = [];
    await work(async ({ value, deliveryCount, reject }) => {
      started.push(value!);
      await sleep(world.clock, 1000);
      if (deliveryCount > 1) reject();
      else if (value === 'fails') throw new Error('Once.');
    });
    await world.pass(6000);
    expect([started.length, started.at(-1)]).toEqual([5, expected === 'after' ? 'fails' : 'old']);
  },
);
