/** An action that follows a preview or a list does exactly what that has shown. */
import { expect, jest, test } from '@jest/globals';
import type { Reset } from '../../../protocol/http/groups.ts';
import type { HttpDeadLetters, HttpFailed, HttpReceived } from '../../../protocol/http/queues.ts';
import { HttpCluster } from '../../testing/httpCluster.ts';
import { TopicReader } from './records/topicReader.ts';

const RESET = 'POST /groups/g/reset';

async function receive(http: HttpCluster, queue = 'q'): Promise<HttpReceived['records']> {
  const request = { topic: 'orders', waitMs: 500, limit: 100 };
  return (await http.ok<HttpReceived>(`POST /queues/${queue}/receive`, request)).records;
}

async function reject(http: HttpCluster, records: HttpReceived['records'], queue = 'q') {
  const receipts = records.map(({ receipt }) => receipt);
  await http.ok(`POST /queues/${queue}/acknowledge`, {
    receipts,
    outcome: 'reject',
    reason: 'Why.',
  });
  await http.run(1000);
}

async function withJobs(count: number): Promise<HttpCluster> {
  const http = await new HttpCluster('off', { nodeCount: 2 }).start();
  const jobs = Array.from({ length: count }, (_, at) => ({ value: `job ${at}`, partition: 0 }));
  await http.ok('POST /topics/orders/records', jobs);
  return http;
}

test('a reset commits the offsets of its preview, unless the group has moved', async () => {
  const http = await withJobs(3);
  const preview = await http.ok<Reset>(RESET, {
    topic: 'orders',
    partition: 0,
    to: 'latest',
    dryRun: true,
  });
  const offsets = preview.offsets.map(({ partition, previous, offset }) => ({
    partition,
    previous,
    offset,
  }));
  await http.ok('POST /topics/orders/records', { value: 'later', partition: 0 });
  await http.ok(RESET, { topic: 'orders', offsets });
  expect(await http.ok('GET /groups/g')).toMatchObject({ offsets: [{ offset: 3, lag: 1 }] });
  const statuses = [];
  for (const wrong of [
    { offsets },
    { offsets, to: '0' },
    { offsets: [] },
    {},
    { offsets: [...offsets, ...offsets] },
  ])
    statuses.push((await http.send(RESET, { topic: 'orders', ...wrong })).status);
  expect(statuses).toEqual([409, 400, 400, 400, 400]);
});

test('a discard spares the records that have failed since the list, also earlier ones', async () => {
  const http = await withJobs(5);
  const jobs = await receive(http);
  await reject(http, jobs.slice(1, 4));
  const { listed } = await http.ok<HttpFailed>('GET /queues/q/failed');
  await reject(http, [jobs[0]!, jobs[4]!]);
  for (const [node, discarded] of [3, 0].entries())
    expect(
      await http.ok('POST /queues/q/failed', { action: 'discard', listed }, { node }),
    ).toMatchObject({ discarded });
  const { records } = await http.ok<HttpFailed>('GET /queues/q/failed');
  expect(records.map(({ offset }) => offset).sort()).toEqual([0, 4]);
});

async function withLetters(): Promise<[HttpCluster, HttpReceived['records'], HttpDeadLetters]> {
  const http = await withJobs(3);
  await http.ok('POST /topics', { name: 'dead' });
  const configs = {
    'errors.deadletterqueue.topic.name': 'dead',
    'share.auto.offset.reset': 'earliest',
  };
  for (const queue of ['q', 'q2']) await http.ok(`PATCH /queues/${queue}`, { configs });
  await reject(http, await receive(http, 'q2'), 'q2');
  const jobs = await receive(http);
  await reject(http, jobs.slice(0, 2));
  return [http, jobs, await http.ok<HttpDeadLetters>('GET /queues/q/dead-letters')];
}

test('the listed dead letters are redriven once, to their own queue', async () => {
  const [http, jobs, { letters, cursor }] = await withLetters();
  expect(letters).toMatchObject(
    [0, 1].map((offset) => ({
      offset,
      reason: 'Offset rejected by client. Why.',
      deliveryCount: 1,
    })),
  );
  await reject(http, jobs.slice(2));
  for (const redriven of [2, 0])
    expect(await http.ok('POST /queues/q/dead-letters', { cursor })).toEqual({ redriven });
  expect([
    await receive(http),
    await receive(http, 'q2'),
    await http.ok('GET /queues/q/dead-letters'),
  ]).toMatchObject([[{ value: 'job 0' }, { value: 'job 1' }], [], { letters: [{ offset: 2 }] }]);
});

test('two redrives at once, as after a double click, take each letter once', async () => {
  const [http, , { cursor }] = await withLetters();
  const clicks = [1, 2].map(() => http.open('POST /queues/q/dead-letters', { cursor }));
  await http.wait(Promise.all(clicks.map(({ ended }) => ended.promise)));
  expect(clicks.map(({ result }) => result)).toEqual([{ redriven: 2 }, { redriven: 0 }]);
});

test('a dead letter whose record is gone stays listed', async () => {
  const [http, , { cursor }] = await withLetters();
  await http.ok('DELETE /topics/orders');
  expect(await http.send('POST /queues/q/dead-letters', { cursor })).toMatchObject({
    status: 207,
    body: { redriven: 0, gone: 2 },
  });
  expect((await http.ok<HttpDeadLetters>('GET /queues/q/dead-letters')).letters).toHaveLength(2);
});

test('one dead letter is discarded, and the lists tell what waits', async () => {
  const [http, , { letters, cursor }] = await withLetters();
  const { letterPartition, letterOffset } = letters[1]!;
  const body = { action: 'discard', letters: [{ letterPartition, letterOffset }] };
  expect(await http.ok('POST /queues/q/dead-letters', body)).toEqual({ redriven: 0, discarded: 1 });
  expect(await http.ok('POST /queues/q/dead-letters', body)).toEqual({ redriven: 0 });
  expect(await http.ok('POST /queues/q/dead-letters', { cursor })).toEqual({ redriven: 1 });
  expect(await receive(http)).toMatchObject([{ value: 'job 0' }]);
  await http.ok('PATCH /queues/q', { configs: { 'share.delivery.paused': 'true' } });
  expect([await http.ok('GET /queues'), await http.ok('GET /groups')]).toMatchObject([
    {
      queues: [
        { name: 'q', deadLetters: 0, isPaused: true, mode: 'plain' },
        { name: 'q2', deadLetters: 3, isPaused: false },
      ],
    },
    { groups: [{ name: 'q.redrive', redrives: 'q' }] },
  ]);
});

/** The offsets of the jobs that fail: neighbors, and one that is too far for a shared read. */
const FAILING = [3, 4, 9, 640];

async function withScatteredLetters(): Promise<[HttpCluster, string | undefined]> {
  const http = await withJobs(700);
  await http.ok('POST /topics', { name: 'dead' });
  const configs = {
    'errors.deadletterqueue.topic.name': 'dead',
    'errors.deadletterqueue.copy.record.enable': 'true',
    'share.auto.offset.reset': 'earliest',
  };
  await http.ok('PATCH /queues/q', { configs });
  const failing: HttpReceived['records'][number][] = [];
  for (let jobs = await receive(http); jobs.length > 0; jobs = await receive(http)) {
    failing.push(...jobs.filter(({ offset }) => FAILING.includes(offset)));
    const receipts = jobs.filter((job) => !failing.includes(job)).map(({ receipt }) => receipt);
    await http.ok('POST /queues/q/acknowledge', { receipts });
  }
  for (const job of failing.toReversed()) await reject(http, [job]);
  return [http, (await http.ok<HttpDeadLetters>('GET /queues/q/dead-letters')).cursor];
}

test('a redrive reads the records of neighboring letters together', async () => {
  const [http, cursor] = await withScatteredLetters();
  const open = jest.spyOn(TopicReader, 'open');
  expect(await http.ok('POST /queues/q/dead-letters', { cursor })).toEqual({ redriven: 4 });
  const reads = open.mock.calls.map(([, request]) => request);
  open.mockRestore();
  expect(reads.filter(({ topic }) => topic === 'orders')).toMatchObject([
    { from: '3', limit: 7 },
    { from: '640', limit: 1 },
  ]);
  expect((await receive(http)).map(({ offset }) => offset)).toEqual(FAILING);
});

test.each([9, 640])('a redrive notices another record at offset %d', async (changed) => {
  const [http, cursor] = await withScatteredLetters();
  await http.ok('DELETE /topics/orders');
  await http.ok('POST /topics', { name: 'orders' });
  const jobs = Array.from({ length: 700 }, (_, at) => ({
    value: at === changed ? 'another' : `job ${at}`,
    partition: 0,
  }));
  await http.ok('POST /topics/orders/records', jobs);
  await receive(http); // the queue consumes the new topic
  expect(await http.send('POST /queues/q/dead-letters', { cursor })).toMatchObject({
    body: { redriven: 3, gone: 1 },
  });
  expect(await http.ok('GET /queues/q/dead-letters')).toMatchObject({
    letters: [{ offset: changed }],
  });
});
