import { expect, test } from '@jest/globals';
import { ManualClock } from '../testing/manualClock.ts';
import { KIB, MIB } from '../units.ts';
import { TransferMemory } from './transferMemory.ts';
import { IDLE_MS_MAX, REVIEW_MS, TransferPace } from './transferPace.ts';

function setUp(hasSpillFile = false) {
  const clock = new ManualClock();
  const pool = new TransferMemory({ limitBytes: 64 * MIB, clock, canSpill: () => hasSpillFile });
  /** The last of them has the overdraft. */
  const fill = (create: () => TransferPace, bytes = MIB): TransferPace[] => {
    const clients = [];
    for (let client = create(); pool.tryTake(client, bytes); client = create())
      clients.push(client);
    return clients;
  };
  return { clock, pool, fill };
}

function linger(client: TransferPace, bytesPerReview: number): void {
  for (let at = 0; at < (2 * IDLE_MS_MAX) / REVIEW_MS; at += 1)
    client.review(MIB, at * bytesPerReview);
}

function unproven(): TransferPace {
  return new TransferPace();
}

function prompt(sizeBytes = MIB): TransferPace {
  const client = unproven();
  client.finish(sizeBytes);
  return client;
}

function slow(): TransferPace {
  const client = unproven();
  linger(client, 1);
  client.finish(MIB);
  return client;
}

test('slow clients leave memory for prompt ones, and both for spilled messages', () => {
  const { pool, fill } = setUp(true);
  const groups = [slow, prompt, unproven].map((create) => fill(create));
  expect(groups.map(({ length }) => length)).toEqual([48, 33, 17]);
  expect(groups.flat().filter((client) => pool.mustSpill(client))).toEqual(groups[2]);
  expect(pool.usedBytes).toBeLessThanOrEqual(pool.capacityBytes + 3 * MIB);
});

test('a new client with a smaller message overtakes many waiting clients', () => {
  const { pool, fill } = setUp();
  fill(unproven);
  pool.wait(unproven(), MIB, () => undefined);
  expect(pool.tryTake(unproven(), 400 * KIB)).toBe(true);
});

test('two busy readers of huge records leave memory for a third, and for smaller ones', () => {
  const { pool, fill } = setUp(true);
  const busy = fill(() => prompt(35 * MIB), 35 * MIB);
  expect(busy).toHaveLength(2);
  for (const client of busy) {
    linger(client, 0);
    pool.reclassify(client);
  }
  expect(pool.tryTake(prompt(35 * MIB), 35 * MIB)).toBe(true);
  expect(pool.tryTake(unproven(), MIB)).toBe(true);
  expect(pool.findObstacles()).toEqual([]);
});

test('the oldest waiter gets the overdraft, whatever its size', () => {
  const { clock, pool, fill } = setUp();
  const holder = fill(unproven).at(-1)!;
  const oldest = unproven();
  pool.wait(oldest, 200 * MIB, () => undefined);
  pool.add(holder, -MIB);
  expect(pool.tryTake(unproven(), MIB)).toBe(false);
  clock.run();
  expect(pool.heldBytes(oldest)).toBe(200 * MIB);
});

test('a slow client waits for its turn only as long as its last message took', () => {
  const { clock, pool, fill } = setUp(true);
  fill(slow);
  const client = slow();
  pool.wait(client, MIB, () => undefined);
  const spillsAfter = (delayMs: number): boolean => {
    clock.advance(delayMs);
    pool.serveSoon();
    clock.run();
    return pool.mustSpill(client);
  };
  expect([spillsAfter(client.slowMs - 1), spillsAfter(1)]).toEqual([false, true]);
});

test('prompt clients wait for each other, and spill only once the others slow down', () => {
  const { pool, fill } = setUp(true);
  const crowd = fill(prompt);
  expect(crowd.some((each) => pool.mustSpill(each))).toBe(false);
  for (const each of crowd) {
    linger(each, 1);
    pool.reclassify(each);
  }
  expect(fill(prompt).filter((each) => pool.mustSpill(each))).toHaveLength(17);
});

test('only stalled clients are obstacles, and only as many as a waiter needs', () => {
  const { pool, fill } = setUp();
  const clients = fill(unproven);
  clients.forEach((client, at) => linger(client, at < 10 ? 0 : 1));
  expect(pool.findObstacles()).toEqual([]);
  pool.wait(unproven(), 30 * MIB, () => undefined); // all ten would not be enough
  expect(pool.findObstacles()).toEqual([]);
  pool.wait(unproven(), 2 * MIB, () => undefined);
  expect(pool.findObstacles().map((client) => clients.indexOf(client))).toEqual([0, 1, 2]);
});

test('a slow reader gets less only under contention, and a prompt one gets more each time', () => {
  const { pool, fill } = setUp();
  pool.add(prompt(), MIB);
  expect(pool.shareBytes(slow())).toBe(6 * MIB);
  fill(unproven);
  expect([pool.shareBytes(slow()), pool.shareBytes(prompt())]).toEqual([32 * KIB, 2 * MIB]);
});

test('a client that was slow once regains trust, but not by small or buffered messages', () => {
  const client = slow();
  const after = (sizeBytes: number, wasBuffered = false): string => {
    client.finish(sizeBytes, wasBuffered);
    if (client.isExpectedSlow(MIB)) return 'slow';
    return client.trustedBytes >= MIB ? 'prompt' : 'unproven';
  };
  expect([after(KIB), after(MIB), after(MIB, true), after(MIB)]).toEqual([
    'slow',
    'unproven',
    'unproven',
    'prompt',
  ]);
});
