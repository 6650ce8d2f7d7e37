/** Ordered and scheduled queues, through the library. */
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { sleep } from '../../../base/system/clock.ts';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { RUN_AT_HEADER } from '../../../protocol/jobTime.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { partitionOf } from '../../../protocol/partitioner.ts';
import { jobsIn } from '../../sim/workloads/jobQueue.ts';
import { JobCluster } from '../../testing/jobCluster.ts';
import { blockedQueuesOf } from './blockedQueues.ts';
import { ShareReads } from './shareLog.ts';
import { WaitingBudget } from './waitingBudget.ts';

const DAY_MS = 24 * 3_600_000;
const world = new JobCluster(3);
beforeAll(async () => {
  await world.start();
  await world.pass(2000);
});
afterEach(() => {
  world.abortClients();
  jest.restoreAllMocks();
});

describe('an ordered queue', () => {
  const ordered = { mode: 'ordered', concurrency: 50 } as const;

  test('runs the jobs of a key one by one through retries and failovers, and keys in parallel', async () => {
    const { send, work, status, moveLeader } = await world.jobs(ordered);
    const keys = ['a', 'b', 'c', 'd'];
    const all = Array.from({ length: 40 }, (_, at) => String(at));
    await send(...all.flatMap((value) => keys.map((key) => ({ key, value }))));
    const done = new Map(keys.map((key) => [key, new Array<string>()]));
    const running = new Set<string>();
    const seen = { most: 0, overlaps: 0 };
    await work(async ({ key, value, deliveryCount }) => {
      seen.overlaps += Number(running.has(key!));
      seen.most = Math.max(seen.most, running.add(key!).size);
      await world.idle(50, 150);
      running.delete(key!);
      if (Number(value) % 10 === 3 && deliveryCount < 3) throw new Error('Not yet.');
      done.get(key!)!.push(value!);
    });
    for (let count = 0; count < 3; count += 1) {
      await world.pass(1500);
      await moveLeader();
    }
    await world.cluster.runUntil(
      () => [...done.values()].every(({ length }) => length >= 40),
      60_000,
    );
    await world.pass(1000);
    expect([...done.values()]).toEqual(keys.map(() => all));
    expect([seen, await status()]).toMatchObject([
      { most: 4, overlaps: 0 },
      { backlog: 0, waiting: 0 },
    ]);
  });

  test('holds up only the key whose job has failed, and reads none of its jobs after a failover', async () => {
    const { send, work, status, moveLeader, share, admin, group } = await world.jobs(ordered);
    await send(...Array.from({ length: 5000 }, (_, at) => ({ key: 'dead', value: String(at) })));
    const done: string[] = [];
    let isBroken = true;
    await work((job) => (job.key === 'dead' && isBroken ? job.reject() : done.push(job.value!)));
    await world.pass(1000);
    expect(await status()).toMatchObject({
      backlog: 5000,
      ready: 0,
      waiting: 4999,
      blockedKeys: 1,
    });
    expect(share().pending.flat()).toHaveLength(2);

    const read = jest.spyOn(ShareReads.prototype, 'read');
    await moveLeader();
    await send({ key: 'other', value: 'other' }, { key: 'dead', value: '5000' });
    await world.pass(1000);
    expect([done.splice(0), (await status()).waiting]).toEqual([['other'], 5000]);
    expect(read.mock.calls.filter(([{ topic }, from]) => topic === group && from < 5000)).toEqual(
      [],
    );

    isBroken = false;
    await world.wait(admin.redriveFailed(group));
    await world.cluster.runUntil(() => done.length >= 50, 10_000);
    expect(done.slice(0, 50)).toEqual(Array.from({ length: 50 }, (_, at) => String(at)));
  });

  test('continues a key after a discard, and after a dead letter', async () => {
    const { send, work, admin, group } = await world.jobs(ordered);
    const done: string[] = [];
    await send(...['bad', '1', 'bad', '2'].map((value) => ({ key: 'k', value })));
    await work((job) => (job.value === 'bad' ? job.reject() : done.push(job.value!)));
    await world.pass(500);
    expect(done).toEqual([]);
    await world.wait(admin.alterQueue(group, { deadLetterTopic: `${group}.dead` }));
    await world.wait(admin.discardFailed(group));
    await world.pass(1000);
    expect(done).toEqual(['1', '2']);
  });

  test('runs a requeued job apart from the others of its key, and no waiting job twice', async () => {
    const { send, work, admin, group } = await world.jobs(ordered);
    const events: string[] = [];
    await send(...['0', '1', '2', '3'].map((value) => ({ key: 'k', value })));
    await work(async ({ value }) => {
      events.push(`+${value}`);
      await sleep(world.clock, 1000);
      events.push(`-${value}`);
    });
    await world.pass(1500);
    await world.wait(
      admin.requeue(
        group,
        [0, 3].map((offset) => ({ topic: group, partition: 0, offset })),
      ),
    );
    await world.pass(6000);
    expect(events.join(' ')).toBe('+0 -0 +1 -1 +0 -0 +2 -2 +3 -3');
  });

  test.each([
    ['a worker that stops', false, true],
    ['a worker that stops after a failover', true, true],
    ['a handler that hangs', false, false],
  ])('holds the key of a job that an operator fails for %s', async (_, moves, stops) => {
    const { send, work, admin, group, moveLeader } = await world.jobs(ordered);
    await world.wait(admin.alterQueue(group, { deadLetterTopic: `${group}.dead` }));
    await send(
      { key: 'a', value: 'neighbour' },
      { key: 'b', value: 'stuck' },
      { key: 'b', value: 'next' },
    );
    const events: string[] = [];
    await work(async ({ value, signal }) => {
      events.push(`+${value}`);
      if (value === 'neighbour') await sleep(world.clock, 15_000);
      while (value === 'stuck' && !(stops && signal.aborted)) await sleep(world.clock, 500);
      events.push(`${signal.aborted ? '!' : '-'}${value}`);
    });
    await world.pass(1000);
    const fail = () =>
      world.wait(admin.failJob(group, { topic: group, partition: 0, offset: 1 }, 'Stuck.'));
    expect((await fail()).withinMs).toBeGreaterThan(25_000);
    if (moves) await moveLeader();
    expect((await fail()).withinMs).toBeGreaterThan(20_000);
    await world.pass(20_000);
    const started = '+neighbour +stuck';
    expect(events.join(' ')).toBe(`${started} ${stops ? '!stuck +next -next ' : ''}-neighbour`);
    await world.pass(12_000);
    expect(events.filter((each) => each.startsWith('+')).join(' ')).toBe(`${started} +next`);
    const letters = await world.wait(
      world.newClient().consumer({ topic: `${group}.dead`, from: 'earliest' }),
    );
    const first = await world.wait(letters[Symbol.asyncIterator]().next());
    expect(first.value).toMatchObject({ value: Buffer.from('stuck') });
  });

  test('accepts the jobs that end together with one that an operator has failed', async () => {
    const { send, work, admin, group } = await world.jobs(ordered);
    await send(...['a', 'b', 'c'].map((key) => ({ key, value: '' })));
    const ending = Promise.withResolvers();
    const handler = jest.fn(() => ending.promise);
    await work(handler);
    await world.pass(500);
    await world.wait(admin.failJob(group, { topic: group, partition: 0, offset: 1 }, 'Stuck.'));
    ending.resolve(null);
    await world.pass(500);
    expect((await world.wait(admin.listFailed(group))).records).toMatchObject([
      { offset: 1, reason: 'Stuck.' },
    ]);
    await world.pass(40_000);
    expect(handler).toHaveBeenCalledTimes(3);
  });

  test('keeps its mode while it has jobs, and its partitions', async () => {
    const { send, admin, group } = await world.jobs(ordered);
    await send({ key: 'k', value: 'v' });
    await world.pass(16_000);
    await expect(world.wait(admin.alterQueue(group, { mode: 'plain' }))).rejects.toThrow(
      'keeps that mode',
    );
    await expect(world.wait(admin.alterTopic(group, { partitions: 2 }))).rejects.toThrow(
      'each key to stay',
    );
    const configs = { 'share.delivery.delay.ms': 1 };
    await expect(world.wait(admin.alterQueue(group, { configs }))).rejects.toThrow('only to plain');
  });
});

describe('a scheduled queue', () => {
  const scheduled = { mode: 'scheduled', concurrency: 50 } as const;

  test('runs each job at its time, once, through failovers', async () => {
    const { send, work, status, moveLeader } = await world.jobs(scheduled);
    const lateness = new Map<string, number[]>();
    await work(({ key, value }) =>
      lateness.set(key!, [...(lateness.get(key!) ?? []), world.clock.wallMs() - Number(value)]),
    );
    const times = Array.from(
      { length: 200 },
      (_, at) => world.wallMs + 500 + ((at * 7919) % 20_000),
    );
    await send(
      ...times.map((runAtMs, at) => ({ key: String(at), value: String(runAtMs), runAtMs })),
    );
    await world.pass(4000);
    expect(Math.max(...[...lateness.values()].flat())).toBeLessThan(100);
    await moveLeader();
    await moveLeader();
    await world.pass(20_000);
    const all = [...lateness.values()].flat();
    expect([lateness.size, all.length, (await status()).backlog]).toEqual([200, 200, 0]);
    expect(Math.min(...all)).toBeGreaterThanOrEqual(0);
  });

  test.each([false, true])(
    'replaces and cancels jobs by key (after a failover: %s)',
    async (moves) => {
      const { send, work, moveLeader, status } = await world.jobs(scheduled);
      const done: string[] = [];
      await work(({ key, value }) => done.push(`${key} ${value}`));
      await send(
        ...['moved', 'cancelled', 'now', 'kept'].map((key) => ({
          key,
          value: 'old',
          delayMs: 9000,
        })),
      );
      await world.pass(200);
      await send(
        { key: 'moved', value: 'new', delayMs: 10_000 },
        { key: 'cancelled', value: null },
        { key: 'kept', value: 'welcome' },
        { key: 'now', value: '1', delayMs: 0 },
        { key: 'now', value: '2' },
      );
      await world.pass(200);
      expect(await status()).toMatchObject({ backlog: 2, waiting: 2, ready: 0 });
      if (moves) await moveLeader();
      await world.pass(12_000);
      expect([...done.slice(0, 3).sort(), ...done.slice(3)]).toEqual([
        'kept welcome',
        'now 1',
        'now 2',
        'kept old',
        'moved new',
      ]);
    },
  );

  test('does not retry a job that is cancelled while it runs or backs off', async () => {
    const { send, work, status } = await world.jobs({
      ...scheduled,
      configs: { 'share.retry.backoff.ms': 2000 },
    });
    const started: string[] = [];
    await work(async ({ key, value }) => {
      started.push(key!);
      await sleep(world.clock, Number(value));
      throw new Error('Down.');
    });
    await send(
      { key: 'runs', value: '1500', delayMs: 0 },
      { key: 'waits', value: '0', delayMs: 0 },
    );
    await world.pass(700);
    await send({ key: 'runs', value: null }, { key: 'waits', value: null });
    await world.pass(8000);
    expect([started, await status()]).toMatchObject([['runs', 'waits'], { backlog: 0, failed: 0 }]);
  });

  test('counts jobs as ready when they are due, without any worker', async () => {
    const { send, status } = await world.jobs(scheduled);
    await send({ value: 'soon', delayMs: 20_000 }, { value: 'late', delayMs: 300 * DAY_MS });
    await world.pass(17_000);
    expect(await status()).toMatchObject({ ready: 0, waiting: 2, overdueMs: 0 });
    await world.pass(5000);
    expect(await status()).toMatchObject({ ready: 1, waiting: 1, backlog: 2 });
  });

  test('keeps a waiting job from retention, and only that long', async () => {
    const { send, work, group, admin } = await world.jobs(scheduled);
    const done: string[] = [];
    const logStart = (): number => world.metadata.topics.get(group)!.partitions[0]!.logStartOffset;
    await work(({ value }) => done.push(value!));
    for (const value of ['first', 'reminder', 'last']) {
      await send({ value, delayMs: value === 'reminder' ? 100_000 : 0 });
      for (const { parts } of world.cluster.machines) parts!.segments.closeAll();
      await world.pass(500);
    }
    await world.wait(admin.alterTopic(group, { configs: { 'retention.ms': 1000 } }));
    await world.pass(90_000);
    await send({ value: 'more' });
    expect(logStart()).toBe(1);
    for (const { parts } of world.cluster.machines) parts!.segments.closeAll();
    await world.pass(500);
    expect(blockedQueuesOf(world.metadata)).toContainEqual(
      expect.objectContaining({ group, cause: 'Retention' }),
    );
    await world.pass(90_000);
    expect([done, logStart()]).toEqual([['first', 'last', 'more', 'reminder'], 4]);
  });

  test('runs no job early after a wrong clock has moved the watermark', async () => {
    const { send, work } = await world.jobs(scheduled);
    const done: string[] = [];
    const setClocks = (aheadMs: number): void => {
      for (const { wall } of world.cluster.machines)
        wall.offsetMs = world.clientWall.offsetMs + aheadMs;
    };
    await work(({ value }) => done.push(value!));
    await send({ value: 'passed', delayMs: 60_000 });
    setClocks(61_000);
    await world.pass(2000);
    setClocks(0);
    await send({ value: 'kept', delayMs: 5000 }, { key: 'k', value: 'cancelled', delayMs: 5000 });
    await world.pass(4000);
    await send({ key: 'k', value: null });
    expect(done).toEqual(['passed']);
    await world.pass(2000);
    expect(done).toEqual(['passed', 'kept']);
  });

  test('still sees cancellations without memory for more jobs, and finds those later', async () => {
    const { send, work } = await world.jobs(scheduled);
    const done: string[] = [];
    await work(({ key }) => done.push(key!));
    await send(...['indexed', 'cancelled'].map((key) => ({ key, value: '', delayMs: 2000 })));
    await world.pass(200);
    jest.spyOn(WaitingBudget.prototype, 'isSpent', 'get').mockReturnValue(true);
    jest.spyOn(WaitingBudget.prototype, 'isAmple', 'get').mockReturnValue(false);
    await send(...['unread', 'gone'].map((key) => ({ key, value: '', delayMs: 1000 })));
    await send(...['cancelled', 'gone'].map((key) => ({ key, value: null })));
    await world.pass(3000);
    expect(done).toEqual(['indexed']);
    jest.restoreAllMocks();
    await world.pass(2000);
    expect(done).toEqual(['indexed', 'unread']);
  });

  test('fails a job whose header is no time', async () => {
    const { send, work, admin, group } = await world.jobs(scheduled);
    const handler = jest.fn();
    await work(handler);
    const inSeconds = String(Math.floor(world.wallMs / 1000) + 3600);
    const values = ['tomorrow', '', String(world.wallMs + 400 * DAY_MS), inSeconds];
    await send(...values.map((value) => ({ value, headers: { [RUN_AT_HEADER]: value } })));
    await world.pass(500);
    const { records } = await world.wait(admin.listFailed(group));
    expect(records.map(({ reason }) => reason)).toEqual(
      values.map(() => expect.stringContaining('ms since 1970')),
    );
    expect(handler).not.toHaveBeenCalled();
  });

  test('rejects only what would cancel nothing in another partition', async () => {
    const client = world.newClient();
    const topic = 'spread';
    await world.wait(client.admin.createTopic({ name: topic, partitions: 3 }));
    const producer = await world.wait(client.producer({ topic }));
    const own = partitionOf(encodeUtf8('k'), 3);
    const send = (key: string | null, partition: number) =>
      world.wait(producer.deliver({ key, value: null, partition }));
    await send('k', (own + 1) % 3);
    await world.wait(client.queue({ topic, group: topic, mode: 'scheduled' }));
    await world.pass(200);
    await expect(send('k', (own + 1) % 3)).rejects.toThrow('partitioner=murmur2_random');
    await send('k', own);
    await send(null, (own + 1) % 3);
    const misplaced = { key: 'k', value: 'v', partition: (own + 1) % 3 };
    await world.wait(producer.deliver(misplaced));
    await expect(world.wait(producer.deliver({ ...misplaced, delayMs: 1 }))).rejects.toThrow(
      'a job with a time',
    );
  });

  test('rejects jobs with a time at its limit, and no other records', async () => {
    const { send, group } = await world.jobs(scheduled);
    await send({ key: 'k', value: 'v', delayMs: DAY_MS });
    await world.pass(16_000);
    for (const { parts } of world.cluster.machines) {
      const { shares } = parts!.metadata.state;
      jest.spyOn(shares, 'waitingCounts', 'get').mockReturnValue(new Map([[group, 5_000_000]]));
    }
    await expect(send({ value: 'v', delayMs: 1 })).rejects.toThrow(
      '5000000 jobs are waiting in its',
    );
    await send({ key: 'k', value: null }, { key: 'k', value: 'ordinary' });
  });
});

test.each(['plain', 'ordered'] as const)(
  'a %s queue fails a job with a time rather than run it early',
  async (mode) => {
    const { send, work, admin, group } = await world.jobs({ mode });
    const done: number[] = [];
    await work(() => done.push(world.wallMs));
    const runAtMs = world.wallMs + 5000;
    await send({ value: 'v', runAtMs });
    await world.pass(500);
    expect((await world.wait(admin.listFailed(group))).records).toMatchObject([
      { reason: expect.stringContaining('is not scheduled') },
    ]);
    await world.wait(admin.alterQueue(group, { mode: 'scheduled' }));
    await world.wait(admin.redriveFailed(group));
    await world.pass(6000);
    expect(done.map((atMs) => atMs >= runAtMs)).toEqual([true]);
  },
);

test.each([
  ['ordered', ['a', 'c', 'd']],
  ['scheduled', ['b', 'c']],
] as const)(
  'a Kafka worker of an %s queue gets only the jobs whose turn has come',
  async (mode, expected) => {
    const { send, group } = await world.jobs({ mode });
    const headers = (delayMs: number) =>
      mode === 'ordered'
        ? []
        : [{ key: RUN_AT_HEADER, value: encodeUtf8(String(world.wallMs + delayMs)) }];
    await send(
      { key: '1', value: 'a', headers: headers(DAY_MS) },
      { key: '1', value: 'b' },
      { key: '2', value: 'c', headers: headers(0) },
      { key: '3', value: 'd', headers: headers(DAY_MS) },
    );
    await world.pass(16_000);
    const { topicId, leader } = await world.placeOf(group);
    const topics = [{ topicId, partitions: [{ partitionIndex: 0 }] }];
    const request = { groupId: group, memberId: 'm', maxRecords: 9, maxWaitMs: 500, topics };
    const { responses } = await world.wait(
      world.connect(leader).call(KAFKA_APIS.ShareFetch, 2, request),
    );
    expect(jobsIn(responses[0]!.partitions[0]!.records!).map(({ value }) => value)).toEqual(
      expected,
    );
  },
);

test.each(['ordered', 'scheduled'] as const)(
  'a receive from a %s queue that does not wait sees a new job',
  async (mode) => {
    const { send, group } = await world.jobs({ mode });
    const request = { group, topic: group, maxRecords: 9, maxWaitMs: 0, mayCreate: false };
    for (const key of 'abc') {
      await send({ key, value: key });
      const { deliveries } = await world.wait(world.ask(APIS.Receive, request));
      expect(deliveries.flatMap(({ batches }) => jobsIn(batches))).toMatchObject([{ value: key }]);
    }
  },
);
