/** The library's queue worker against a simulated cluster. */
import { beforeAll, expect, jest, test } from '@jest/globals';
import { sleep } from '../../base/system/clock.ts';
import { offset } from '../../base/units.ts';
import { blockedQueuesOf } from '../../node/coordinators/shares/blockedQueues.ts';
import { ClientStream } from '../../node/frontends/clientStream.ts';
import { QueueCluster } from '../../node/testing/queueCluster.ts';
import { jobsIn } from '../../node/sim/workloads/jobQueue.ts';
import { keyedBatch } from '../../node/compaction/testing/keyedBatches.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { DEAD_LETTER_HEADER } from '../../protocol/deadLetter.ts';
import { onAbort } from '../abort.ts';
import { json, utf8 } from '../serializers.ts';
import type { QueueOptions } from './queueOptions.ts';

const world = new QueueCluster(2);
beforeAll(() => world.start());

/** A new topic with these values, and a client. */
async function setUp(...values: string[]) {
  const { name: topic } = await world.create({});
  await world.produce(topic, keyedBatch(values.map((value) => ({ key: 'k', value }))));
  const client = world.library({});
  const open = (options: Partial<QueueOptions<unknown>> = {}) =>
    world.wait(
      client.queue<unknown>({ topic, group: topic, valueDeserializer: utf8(), ...options }),
    );
  const status = async () =>
    (await world.wait(world.ask(APIS.DescribeQueue, { group: topic }))).partitions[0];
  return { client, topic, open, status };
}

test('doctor is told of jobs that are deleted before they run', async () => {
  const { client, topic, open } = await setUp('a', 'b');
  const queue = await open({ configs: { 'share.delivery.paused': true } });
  const all = world.cluster.machines.map(({ parts }) => parts!);
  const { topicId } = world.metadata.topics.get(topic)!;
  expect(all.flatMap(({ bounds }) => bounds.recent)).toEqual([]);
  const running = queue.run(() => undefined);
  for (const { segments } of all) segments.closeAll();
  await world.pass(1000);
  const start = { topic, topicId, partition: 0, logStartOffset: offset(2) };
  await world.wait(all[0]!.metadata.propose({ type: 'AdvanceLogStart', ...start }));
  await world.pass(30_000);
  expect(all.flatMap(({ bounds }) => bounds.recent)).toEqual(['JobRetention']);
  await world.wait(Promise.all([client.close(), running]));
});

test.each([true, false])(
  'failed jobs become dead letters, and are redriven once (copied: %s)',
  async (isCopied) => {
    const { client, topic, open } = await setUp('"good"', '"throws"', '"rejects"', 'no json');
    const deadLetterTopic = `${topic}.dead`;
    const configs = {
      'share.delivery.count.limit': 2,
      'share.retry.backoff.ms': 10,
      'errors.deadletterqueue.copy.record.enable': isCopied,
    };
    const seen: string[] = [];
    const running = (await open({ valueDeserializer: json(), deadLetterTopic, configs })).run(
      ({ value, deliveryCount, reject }) => {
        seen.push(`${String(value)} ${deliveryCount}`);
        if (value === 'throws') throw new Error('Broken.');
        if (value === 'rejects') reject('Hopeless.');
      },
    );
    await world.pass(1000);
    expect(seen.splice(0).sort()).toEqual(['good 1', 'rejects 1', 'throws 1', 'throws 2']);
    const messages = (await world.fetch(deadLetterTopic))
      .flatMap(jobsIn)
      .map(({ headers }) => headers[DEAD_LETTER_HEADER.message]);
    expect(messages.sort().join()).toMatch(/Broken.*Cannot deserialize.*Hopeless/);
    for (const dryRun of [true, false, false]) {
      expect(await world.wait(client.redrive(topic, { dryRun }))).toEqual({
        redriven: 3,
        appended: 0,
        skipped: 0,
      });
      await world.pass(1000);
      expect(seen.splice(0).sort()).toEqual(dryRun ? [] : ['rejects 1', 'throws 1', 'throws 2']);
    }
    expect((await world.fetch(topic)).flatMap(jobsIn)).toHaveLength(4); // what other groups see
    await world.wait(Promise.all([client.close(), running]));
  },
);

/** A queue without workers, all of whose jobs have failed. */
async function failed(...values: string[]) {
  const made = await setUp(...values);
  const queue = await made.open({ deadLetterTopic: `${made.topic}.dead`, concurrency: 1000 });
  void queue.run((job) => job.reject());
  while ((await made.status())?.backlog !== 0) await world.pass(200);
  await world.wait(queue.close());
  return made;
}

test.each([
  ['append', { redriven: 1, appended: 1, skipped: 0 }],
  ['skip', { redriven: 0, appended: 0, skipped: 1 }],
] as const)('a redrive must be told to %s a record that is gone', async (ifGone, result) => {
  const { client, topic, status } = await failed('a', 'b');
  await world.wait(world.ask(APIS.DeleteRecords, { topic, partition: 0, beforeOffset: offset(1) }));
  await world.pass(100);
  await expect(world.wait(client.redrive(topic))).rejects.toThrow('only its dead letter is left');
  expect((await status())?.backlog).toBe(1); // that letter has blocked no other
  expect(await world.wait(client.redrive(topic, { ifGone }))).toEqual(result);
  expect((await status())?.backlog).toBe(1 + result.redriven);
  client.abort();
});

test('without a dead-letter topic, all failed jobs are listed and redriven', async () => {
  const { client, topic, open, status } = await setUp(...Array<string>(10_025).fill('a'));
  const queue = await open({ concurrency: 1000, configs: { 'share.delivery.count.limit': 1 } });
  let isBroken = true;
  const done: number[] = [];
  void queue.run((job) => (isBroken ? Promise.reject(new Error('Down.')) : done.push(job.offset)));
  while ((await status())?.backlog !== 0) await world.pass(200);
  expect(await status()).toMatchObject({ failed: 10_025, redrivable: 10_025 });
  expect(blockedQueuesOf(world.metadata)).toMatchObject([{ topic, cause: 'Failures' }]);
  expect(await world.wait(client.admin.listFailed(topic, 9999))).toMatchObject({
    total: 10_025,
    records: [
      { topic, offset: 25, deliveryCount: 1, reason: 'Down.' },
      ...Array.from({ length: 25 }, (_, at) => ({ topic, offset: 24 - at, failedAtMs: 0 })),
    ],
  });
  await world.wait(
    world.ask(APIS.DeleteRecords, { topic, partition: 0, beforeOffset: offset(15) }),
  );
  await world.pass(16_000);
  isBroken = false;
  for (const redriven of [10_010, 0])
    expect(await world.wait(client.redrive(topic))).toMatchObject({ redriven, skipped: 0 });
  while ((await status())?.backlog !== 0) await world.pass(200);
  expect([done.length, await status()]).toMatchObject([10_010, { failed: 10_025, redrivable: 0 }]);
  expect(blockedQueuesOf(world.metadata)).toEqual([]);
  client.abort();
});

test('dead letters are counted, and not kept twice', async () => {
  const { client, status } = await failed('a', 'b');
  expect(await status()).toMatchObject({ failed: 2, redrivable: 0 });
  client.abort();
});

test('a redrive takes no other record for one of a deleted topic', async () => {
  const { client, topic, open } = await failed('a');
  await world.wait(client.admin.deleteTopic(topic));
  await world.wait(client.admin.createTopic({ name: topic }));
  await world.wait(client.producer({ topic }).then((to) => to.deliver({ key: 'k', value: 'b' })));
  await open();
  await expect(world.wait(client.redrive(topic))).rejects.toThrow('only its dead letter is left');
  client.abort();
});

test('a redrive stops at a full queue, and continues without duplicates', async () => {
  const { client, topic, open, status } = await failed(...Array<string>(12_500).fill('a'));
  await expect(world.wait(client.redrive(topic))).rejects.toMatchObject({ code: 'LIMIT_REACHED' });
  let count = 0;
  void (await open({ concurrency: 1000 })).run(() => (count += 1));
  expect((await world.wait(client.redrive(topic))).redriven).toBe(500);
  while ((await status())?.backlog !== 0) await world.pass(200);
  expect(count).toBe(12_500);
  client.abort();
});

test('long jobs keep their locks, and closing waits for them but takes no more', async () => {
  const { client, topic, open, status } = await setUp('a', 'b', 'c');
  const onError = jest.fn();
  const queue = await open({
    concurrency: 2,
    onError,
    configs: { 'share.record.lock.duration.ms': 1000 },
  });
  const running = queue.run(async () => {
    await sleep(world.clock, 3000);
    await (await client.producer({ topic })).send({ value: 'a follow-up' });
  });
  await world.pass(1500);
  expect(await status()).toMatchObject({ locked: 2 });
  await world.wait(Promise.all([client.close(), running]));
  expect([await status(), onError.mock.calls]).toMatchObject([
    { startOffset: 2, backlog: 3, locked: 0 },
    [],
  ]);
});

test('closing with a timeout aborts a stuck job', async () => {
  const { client, open } = await setUp('a');
  const queue = await open();
  const onAborted = jest.fn();
  const running = queue.run(({ signal }) => new Promise(() => onAbort(signal, onAborted)));
  await world.pass(200);
  await expect(world.wait(queue.close({ timeoutMs: 500 }))).rejects.toMatchObject({
    code: 'TIMED_OUT',
  });
  expect(onAborted).toHaveBeenCalled();
  await world.wait(Promise.all([client.close(), running]));
});

test('a worker that gets stuck gives back what it has prefetched', async () => {
  const { client, open, status } = await setUp(...Array<string>(50).fill('a'));
  let signal: AbortSignal | undefined;
  const running = (await open()).run(async (job) => {
    ({ signal } = job);
    if (job.offset === 20) await sleep(world.clock, 5000);
  });
  await world.pass(1500);
  const { locked, retrying } = (await status())!;
  expect([locked, retrying > 0, signal?.aborted]).toEqual([1, true, false]);
  client.abort();
  await running;
  expect(signal?.aborted).toBe(true);
});

test('a lost lock aborts its job, and a deleted queue ends its worker', async () => {
  const { client, topic, open } = await setUp('a');
  const queue = await open({ configs: { 'share.record.lock.duration.ms': 1000 } });
  const onLost = jest.fn();
  const running = queue
    .run(({ signal }) => new Promise((resolve) => onAbort(signal, resolve)).then(onLost))
    .catch((error: unknown) => error);
  await world.pass(100);
  await world.wait(client.admin.resetQueue(topic, { topic, to: 'latest' }));
  await world.pass(600);
  expect(onLost.mock.calls).toMatchObject([[{ code: 'FENCED' }]]);
  await world.wait(client.admin.deleteQueue(topic));
  expect(await world.wait(running)).toMatchObject({ code: 'GROUP_NOT_FOUND' });
  client.abort();
});

test('a job that crashes its worker does not make other jobs fail', async () => {
  const { client, open, status } = await setUp('a', 'poison', 'b', 'c');
  const configs = { 'share.record.lock.duration.ms': 1000, 'share.retry.backoff.ms': 10 };
  const done: string[] = [];
  let queue: Awaited<ReturnType<typeof open>> | undefined;
  do {
    if (queue === undefined) {
      queue = await open({ concurrency: 16, configs });
      void queue
        .run(async ({ value, signal, deliveryCount }) => {
          await sleep(world.clock, value === 'poison' ? 700 : 1500);
          if (value === 'poison') queue?.abort();
          if (!signal.aborted) done.push(`${String(value)} ${deliveryCount}`);
        })
        .then(() => (queue = undefined));
    }
    await world.pass(200);
  } while ((await status())?.backlog !== 0);
  expect(done.sort()).toEqual(['a 3', 'b 3', 'c 3']);
  client.abort();
});

test('no job runs twice while nodes fail', async () => {
  const { client, open, status } = await setUp(...Array<string>(200).fill('a'));
  const offsets: number[] = [];
  const running = (await open({ concurrency: 4 })).run((job) =>
    world.idle(100, 300).then(() => offsets.push(job.offset)),
  );
  const { cluster } = world;
  for (const [at, machine] of cluster.machines.entries()) {
    if (at === 0) cluster.crash(machine);
    else if (at === 1) cluster.network.isolate(machine.address);
    else machine.process?.pause();
    await world.pass(2500);
    cluster.network.heal();
    if (at === 0) cluster.start(machine);
    else machine.process?.resume();
    await world.pass(1000);
  }
  await world.cluster.runUntil(() => offsets.length >= 200, 60_000);
  await world.wait(Promise.all([client.close(), running]));
  expect([offsets.length, new Set(offsets).size, (await status())?.backlog]).toEqual([200, 200, 0]);
});

test('a worker that has closed its connection during a poll takes no job with it', async () => {
  const { client, topic, open, status } = await setUp('a');
  await open();
  const request = { group: topic, topic, maxRecords: 1, maxWaitMs: 5000, mayCreate: false };
  const worker = world.binary();
  await world.wait(worker.call(APIS.Receive, request));
  void worker.call(APIS.Receive, request).catch(() => undefined);
  await world.pass(100);
  worker.stream.end();
  await world.produce(topic, keyedBatch([{ key: 'k', value: 'b' }]));
  await world.pass(100);
  expect(await status()).toMatchObject({ locked: 1 });
  client.abort();
});

test('a worker waits for jobs that arrive slowly', async () => {
  const { client, open } = await setUp('x'.repeat(40_000));
  const queue = await open({ configs: { 'share.record.lock.duration.ms': 60_000 } });
  const write = Reflect.get(ClientStream.prototype, 'writeUncounted');
  const link = jest.spyOn(ClientStream.prototype, 'writeUncounted');
  const freeMs = new Map<ClientStream, number>();
  // The operating system takes a response at once, and sends 2 kB a second.
  link.mockImplementation(function (this: ClientStream, bytes, onReleased) {
    for (let at = 0; at < bytes.length; at += 500) {
      const part = bytes.slice(at, at + 500);
      freeMs.set(this, Math.max(world.nowMs, freeMs.get(this) ?? 0) + part.length / 2);
      world.clock.setTimer(freeMs.get(this)! - world.nowMs, () => write.call(this, part));
    }
    world.clock.defer(() => onReleased?.());
  });
  const handler = jest.fn();
  const running = queue.run(handler);
  await world.pass(25_000);
  await world.wait(Promise.all([client.close(), running]));
  link.mockRestore();
  expect(handler).toHaveBeenCalledTimes(1);
});
