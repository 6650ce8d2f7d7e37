/** Ordered and scheduled queues continue after a restore, with the checks of the simulator. */
import { describe, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { type Random, SeededRandom, between, chance } from '../../base/system/random.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { RUN_AT_HEADER } from '../../protocol/jobTime.ts';
import { totalBacklogOf } from '../../protocol/client/queues.ts';
import { JobLedger } from '../sim/checkers/jobLedger.ts';
import { LASTING } from '../testing/tiering/backupFixtures.ts';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';
import { restore } from '../testing/tiering/topicRestores.ts';

const GROUP = 'q';
const DELAY_MS_MAX = 120_000;
/** Twice the time in which the locks of the crashed workers expire. */
const SETTLING_MS = 60_000;
const CONFIGS = { 'share.delivery.count.limit': 100, 'share.retry.backoff.ms': 200 };

class JobRun {
  readonly ledger = new JobLedger();
  readonly #mode: 'ordered' | 'scheduled';
  readonly #topic: string;
  readonly #random: Random;

  constructor(mode: 'ordered' | 'scheduled', topic: string, random: Random) {
    this.#mode = mode;
    this.#topic = topic;
    this.#random = random;
  }

  async produce(world: TieredCluster, count: number): Promise<void> {
    const client = world.library({});
    const producer = await world.wait(client.producer({ topic: this.#topic }));
    const isScheduled = this.#mode === 'scheduled';
    const sending = Array.from({ length: count }, async () => {
      const key = String(between(this.#random, 1, isScheduled ? count : 8));
      const isTombstone = isScheduled && chance(this.#random, 0.2);
      const hasTime = isScheduled && !isTombstone;
      const dueMs = hasTime ? world.wallMs + between(this.#random, 0, DELAY_MS_MAX) : null;
      const number = this.ledger.add({ partition: 0, key, isTombstone, dueMs });
      const { offset } = await producer.deliver({
        key,
        value: isTombstone ? null : String(number),
        timestampMs: world.wallMs,
        headers: hasTime ? { [RUN_AT_HEADER]: encodeUtf8(String(dueMs)) } : {},
      });
      Object.assign(this.ledger.at(number), { offset, acknowledgedMs: world.wallMs });
    });
    await world.wait(Promise.all(sending));
    client.abort();
  }

  /** Runs a worker, which then crashes. @returns the backlog. */
  async work(world: TieredCluster, forMs: number, failureRatio: number): Promise<number | null> {
    const client = world.library({});
    const options = { topic: this.#topic, group: GROUP, mode: this.#mode, configs: CONFIGS };
    const queue = await world.wait(client.queue({ ...options, concurrency: 8, onError() {} }));
    const deliveries: (() => void)[] = [];
    void queue.run(({ value }) => {
      const job = this.ledger.at(Number(String(value)));
      const { wallMs } = world;
      deliveries.push(() => this.ledger.delivered(job, wallMs, wallMs));
      if (chance(this.#random, failureRatio)) throw new Error('Down.');
      job.processedMs = Math.min(job.processedMs, wallMs);
    });
    await world.run(forMs);
    const { partitions } = await world.wait(client.admin.describeQueue(GROUP));
    client.abort();
    for (const check of deliveries) check();
    return totalBacklogOf(partitions).backlog;
  }
}

describe.each(['ordered', 'scheduled'] as const)('a restored %s queue', (mode) => {
  const cases = testSeeds(2).flatMap((seed) =>
    ['topic', 'cluster'].map((what) => ({ seed, what })),
  );

  test.each(cases)('continues after a $what restore, seed $seed', async ({ seed, what }) => {
    let world = await new TieredCluster({ seed, nodeCount: 1, tiering: LASTING }).start();
    const topic = await world.topic({});
    const run = new JobRun(mode, topic, new SeededRandom(seed));
    await run.work(world, 0, 0);
    await run.produce(world, 200);
    await run.work(world, 3000, 0.4);
    await run.produce(world, 100);
    expect(await run.work(world, 2000, 0.6)).toBeGreaterThan(100);
    await world.backUp();
    if (what === 'cluster') world = await world.restored({ nodeCount: 1, tiering: LASTING });
    else {
      await world.deleteTopic(topic);
      await restore(world, { topic, withGroups: true });
    }
    await run.produce(world, 100);
    const lastDueMs = mode === 'scheduled' ? DELAY_MS_MAX : 0;
    expect(await run.work(world, lastDueMs + SETTLING_MS, 0)).toBe(0);
    if (mode === 'ordered') run.ledger.checkOrdered(false);
    else run.ledger.checkScheduled(false);
  });
});
