/** Recurring jobs, on a simulated cluster. */
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { SimProcess } from '../../../node/sim/simProcess.ts';
import { JobCluster } from '../../../node/testing/jobCluster.ts';
import { json } from '../../serializers.ts';
import type { Job } from '../job.ts';

const world = new JobCluster(7);
beforeAll(() => world.start());
afterEach(() => world.abortClients());

const EVERY_MS = 2000;
const recurring = { tick: { everyMs: EVERY_MS } };

/** Returns just after a multiple of the interval, from which `turnOf` counts. */
async function setUp(configs = {}) {
  const made = await world.jobs({ mode: 'scheduled', concurrency: 4, configs });
  await world.pass(2 * EVERY_MS - (world.wallMs % (2 * EVERY_MS)) + 100);
  const first = Math.floor(world.wallMs / EVERY_MS);
  const turnOf = ({ recurrence }: Job<string, string>): number =>
    recurrence!.runAtMs / EVERY_MS - first;
  return { ...made, turnOf, turns: [] as number[] };
}

test('two workers run each turn once, beside ordinary jobs', async () => {
  const { work, send } = await setUp();
  const runs: unknown[] = [];
  const options = {
    recurring: { tick: { cron: '*/2 * * * * *', timeZone: 'Asia/Kolkata' } },
    valueDeserializer: json<string>(),
  };
  const handler = ({ recurrence, value }: Job<string, string>) => runs.push(recurrence ?? value);
  const startMs = world.wallMs - (world.wallMs % EVERY_MS);
  await work(handler, options);
  await send({ value: '"ordinary"' });
  await world.pass(3000);
  await work(handler, options, world.newClient());
  await world.pass(4000);
  const ticks = [1, 2, 3].map((turn) => ({ name: 'tick', runAtMs: startMs + turn * EVERY_MS }));
  expect(runs).toEqual(['ordinary', ...ticks]);
});

test('a run that throws is retried, and one that fails ends no series', async () => {
  const { work, turnOf, turns, status } = await setUp({ 'share.retry.backoff.ms': 2500 });
  const handler = (job: Job<string, string>): void => {
    turns.push(turnOf(job));
    if (turnOf(job) === 1 && job.deliveryCount === 1) throw new Error('Down.');
    if (turnOf(job) === 2) job.reject('Never.');
  };
  await work(handler, { recurring });
  await world.pass(9000);
  expect([turns, (await status()).failed]).toEqual([[1, 2, 1, 3, 4], 1]);
});

test('without workers, one run waits, and the others are skipped', async () => {
  const { work, turnOf, turns } = await setUp();
  const queue = await work((job) => turns.push(turnOf(job)), { recurring });
  await world.wait(queue.close());
  await world.pass(6000);
  await work((job) => turns.push(turnOf(job)), { recurring });
  await world.pass(3500);
  expect(turns).toEqual([1, 4, 5]);
});

test('an outage of the cluster that uses up the attempts of a run ends no series', async () => {
  const { work, turnOf, turns, admin, group } = await setUp({
    'share.delivery.count.limit': 1,
    'share.record.lock.duration.ms': 2000,
  });
  const process = new SimProcess();
  await work((job) => turns.push(turnOf(job)), { recurring }, world.newClient(process));
  // The first run reaches the worker, which reads it only once the nodes are gone.
  await world.pass(1700);
  process.pause();
  await world.pass(400);
  expect((await world.wait(admin.listJobs(group, 'running'))).total).toBe(1);
  for (const machine of world.cluster.machines) world.cluster.crash(machine);
  process.resume();
  await world.pass(40_000);
  for (const machine of world.cluster.machines) world.cluster.start(machine);
  await world.pass(16_000);
  const last = turns.at(-1)!;
  expect(last).toBeGreaterThan(25);
  expect(turns.slice(-3)).toEqual([last - 2, last - 1, last]);
});

test('during a deployment, a worker passes on the runs that it does not know', async () => {
  const { work, turnOf, turns } = await setUp();
  const handler = (job: Job<string, string>) => turns.push(turnOf(job));
  await world.wait((await work(handler, { recurring })).close());
  const old = await work(() => turns.push(-1));
  await world.pass(3000);
  await world.wait(old.close());
  await work(handler, { recurring });
  await world.pass(1500);
  expect(turns.toSorted((a, b) => a - b).slice(0, 1)).toEqual([1]);
});

test('a changed or removed schedule ends its series', async () => {
  const { work, turnOf, status } = await setUp();
  const runs: string[] = [];
  const handler = (job: Job<string, string>) => runs.push(`${job.recurrence!.name} ${turnOf(job)}`);
  const before = { ...recurring, removed: { everyMs: EVERY_MS } };
  await world.wait((await work(handler, { recurring: before })).close());
  await work(handler, { recurring: { tick: { everyMs: 2 * EVERY_MS } } });
  await world.pass(8000);
  expect([runs, (await status()).backlog]).toEqual([['tick 2', 'tick 4'], 3]);
  // The worker's clock decides when the runs that nobody knows are dropped.
  world.clientWall.offsetMs += 300_000;
  await world.pass(2000);
  world.clientWall.offsetMs -= 300_000;
  expect(await status()).toMatchObject({ backlog: 1, failed: 0 });
});

test('a worker whose clock is behind repeats no run', async () => {
  const { work, turnOf, turns } = await setUp();
  await work((job) => turns.push(turnOf(job)), { recurring });
  world.clientWall.offsetMs -= 5000;
  await world.pass(7000);
  world.clientWall.offsetMs += 5000;
  expect(turns).toEqual([1, 2, 3]);
});

test('recurring jobs need a scheduled queue', async () => {
  const { work } = await world.jobs();
  await expect(work(() => undefined, { recurring })).rejects.toThrow('needs mode: "scheduled"');
});
