import { expect, test } from '@jest/globals';
import { ManualClock } from '../testing/manualClock.ts';
import { KIB, MIB } from '../units.ts';
import { TransferMemory } from './transferMemory.ts';
import { IDLE_MS_MAX, REVIEW_MS, TransferPace } from './transferPace.ts';

function setUp() {
  const clock = new ManualClock();
  const pool = new TransferMemory({ limitBytes: 64 * MIB, clock });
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

test('slow clients leave memory for new ones, and both for prompt ones', () => {
  const { pool, fill } = setUp();
  expect([slow, unproven, prompt].map((create) => fill(create).length)).toEqual([48, 17, 33]);
  expect(pool.usedBytes).toBeLessThanOrEqual(pool.capacityBytes + 3 * MIB);
});

test('a new client with a smaller message passes a crowd that waits', () => {
  const { pool, fill } = setUp();
  fill(unproven);
  pool.wait(unproven(), MIB, () => undefined);
  expect(pool.tryTake(unproven(), 400 * KIB)).toBe(true);
});

test('two busy readers of huge records leave memory for a third, and for smaller ones', () => {
  const { pool, fill } = setUp();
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

test('a slow client that has waited long is passed only by small messages and other paces', () => {
  const { clock, pool, fill } = setUp();
  const [first] = fill(slow);
  pool.wait(slow(), 4 * MIB, () => undefined);
  clock.advance(IDLE_MS_MAX + 1);
  pool.add(first!, -MIB);
  clock.run();
  expect(pool.tryTake(slow(), MIB)).toBe(false);
  expect(pool.tryTake(slow(), 20 * KIB)).toBe(true);
  expect(pool.tryTake(unproven(), MIB)).toBe(true);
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

test('a slow reader gets less only in a crowd, and a prompt one keeps its size', () => {
  const { pool, fill } = setUp();
  pool.add(prompt(), MIB);
  expect(pool.shareBytes(slow())).toBe(6 * MIB);
  fill(unproven);
  expect([pool.shareBytes(slow()), pool.shareBytes(prompt())]).toEqual([16 * KIB, MIB]);
});

test('a client that was slow once regains trust, but not by small or buffered messages', () => {
  const client = slow();
  const after = (sizeBytes: number, wasBuffered = false): string => {
    client.finish(sizeBytes, wasBuffered);
    return client.predict(MIB);
  };
  expect([after(KIB), after(MIB), after(MIB, true), after(MIB)]).toEqual([
    'slow',
    'unproven',
    'unproven',
    'prompt',
  ]);
});
