/** An operator finds single jobs by key, and redrives or discards them. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { offset as asOffset } from '../../base/units.ts';
import { JobCluster } from '../../node/testing/jobCluster.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { JobState } from '../../protocol/client/queues.ts';

const world = new JobCluster(8);
beforeAll(() => world.start());
afterEach(() => world.abortClients());

const keyed = (...keys: string[]) => keys.map((key) => ({ key, value: key }));

test.each([{}, { deadLetterTopic: 'dead' }])(
  'single failed jobs are redriven and discarded across a failover, with %j',
  async (options) => {
    const { send, work, admin, group, moveLeader } = await world.jobs(options);
    const client = world.newClient();
    await send(...keyed('ann', 'bob', 'cat', 'bob', 'dan'));
    const failing = await work((job) => job.reject('Down.'));
    await world.pass(1000);
    await world.wait(failing.close());
    const list = async (key?: string) => {
      const kept = await world.wait(admin.listFailed(group, 0, { key }));
      const letters = await world.wait(client.listDeadLetters(group, { key }));
      return [...kept.records, ...letters].map((each) => `${each.key} ${each.offset}`).sort();
    };
    expect([await list('bob'), await list('bo')]).toEqual([['bob 1', 'bob 3'], []]);

    const jobs = [{ topic: group, partition: 0, offset: 2 }];
    expect(await world.wait(client.discard(group, { jobs: [] }))).toEqual({ discarded: 0 });
    expect(await world.wait(client.discard(group, { jobs }))).toEqual({ discarded: 1 });
    const redrive = async (dryRun: boolean) =>
      (await world.wait(client.redrive(group, { key: 'bob', dryRun }))).redriven;
    expect([await redrive(true), await redrive(false), await redrive(false)]).toEqual([2, 2, 0]);
    await moveLeader();
    expect(await list()).toEqual(['ann 0', 'dan 4']);

    await world.wait(client.redrive(group));
    const ran: number[] = [];
    await work(({ offset }) => ran.push(offset));
    await world.pass(1500);
    expect([ran.sort((a, b) => a - b), await list()]).toEqual([[0, 1, 3, 4], []]);
  },
);

test('the jobs behind a failed one are listed as waiting, and found by key', async () => {
  const { send, work, admin, group } = await world.jobs({ mode: 'ordered' });
  await send(...keyed('ann', 'bob', 'ann', 'cat', 'ann', 'bob', 'ann'));
  const queue = await work((job) => job.key !== 'cat' && job.reject());
  await world.pass(1000);
  await world.wait(queue.close());
  await send(...keyed('cat'));
  await world.pass(500);
  const offsets = async (key?: string) =>
    (await world.wait(admin.listJobs(group, 'waiting', { key }))).jobs
      .map(({ offset }) => offset)
      .sort((a, b) => a - b);
  expect([await offsets(), await offsets('ann')]).toEqual([
    [2, 4, 5, 6, 7],
    [2, 4, 6],
  ]);
  await world.wait(admin.discardFailed(group, { key: 'bob' }));
  const ran: number[] = [];
  await work(({ offset }) => ran.push(offset));
  await world.pass(1000);
  expect(ran.sort((a, b) => a - b)).toEqual([5, 7]);
});

test('a scheduled job beyond the first page is found, and a failed one keeps its error', async () => {
  const configs = { 'share.retry.backoff.ms': 600_000 };
  const { send, work, admin, group } = await world.jobs({ mode: 'scheduled', configs });
  await work(() => Promise.reject(new Error('The van is full.')));
  const later = Array.from({ length: 300 }, (_, at) => ({
    key: `job-${at}`,
    value: '',
    delayMs: 3_600_000 + at,
  }));
  await send({ key: 'now', value: '' }, ...later, { key: 'job-298', value: null });
  await world.pass(1000);
  const find = async (state: JobState, key: string) =>
    (await world.wait(admin.listJobs(group, state, { key }))).jobs;
  expect([
    await find('scheduled', 'job-299'),
    await find('scheduled', 'job-298'),
    await find('retrying', 'now'),
    await find('retrying', 'job-1'),
  ]).toMatchObject([[{ key: 'job-299', offset: 300 }], [], [{ offset: 0 }], []]);
  await world.wait(admin.failJob(group, { topic: group, partition: 0, offset: 0 }));
  await world.pass(500);
  expect((await world.wait(admin.listFailed(group))).records).toMatchObject([
    { key: 'now', reason: 'Failed by an operator. Last error: The van is full.' },
  ]);
});

test('the copy of a cancelled or replaced job is not appended, and a doubtful one only by force', async () => {
  const options = { mode: 'scheduled', deadLetterTopic: 'lost' } as const;
  const { send, work, group } = await world.jobs(options);
  const client = world.newClient();
  const failing = await work((job) => job.reject());
  const due = (...keys: string[]) => keyed(...keys).map((each) => ({ ...each, delayMs: 0 }));
  await send(...due('cancelled', 'moved', 'twice', 'live'), ...keyed('untimed'));
  await world.pass(1000);
  await send({ key: 'twice', value: 'second', delayMs: 0 });
  await world.pass(1000);
  await world.wait(failing.close());
  await send({ key: 'cancelled', value: null }, { key: 'moved', value: 'newer', delayMs: 3000 });
  const deletion = { topic: group, partition: 0, beforeOffset: asOffset(6) };
  await world.wait(world.ask(APIS.DeleteRecords, deletion));
  const ran: string[] = [];
  await work(({ value }) => ran.push(value!));

  await expect(world.wait(client.redrive(group, { ifGone: 'append' }))).rejects.toThrow(
    'may have been cancelled (2 such letters in all; 1 other record got redriven)',
  );
  await world.pass(500);
  expect(ran.splice(0)).toEqual(['untimed']);
  expect(await world.wait(client.redrive(group, { ifGone: 'force' }))).toMatchObject({
    appended: 2,
  });
  await world.pass(4000);
  expect(ran.sort()).toEqual(['live', 'newer', 'second']);
  expect(await world.wait(client.listDeadLetters(group))).toEqual([]);
});
