import { describe, expect, test } from '@jest/globals';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { Histogram } from './histogram.ts';
import { Load } from './load.ts';
import type { Connection, LoadPlan } from './load.ts';

/** Fires timers as Node does: after whole milliseconds, at least one, and perhaps late. */
class CoarseClock extends ManualClock {
  lateMs = 0;

  override setTimer(delayMs: number, callback: () => void) {
    return super.setTimer(Math.max(1, Math.ceil(delayMs)) + this.lateMs, callback);
  }

  override defer(callback: () => void) {
    this.after(0, callback);
  }

  after(delayMs: number, callback: () => void) {
    super.setTimer(delayMs, callback);
  }
}

interface Scene extends Partial<LoadPlan> {
  readonly connections?: number;
  readonly answerMs?: number;
  /** The cluster answers nothing between these times. */
  readonly stall?: readonly [number, number];
  readonly timerLateMs?: number;
  readonly interruptMs?: number;
  readonly failure?: Error;
}

function connectionOf(clock: CoarseClock, { answerMs = 2, stall = [0, 0], failure }: Scene) {
  let last = Promise.resolve();
  let sentRecords = 0;
  const sendings: { atMs: number; count: number; sentRecords: number }[] = [];
  const connection = {
    sendings,
    acknowledgedRecords: 0,
    timedRecords: 0,
    isFull: false,
    send: (count: number) => {
      for (let i = 0; i < count; i += 1) void store();
      sendings.push({ atMs: clock.monotonicMs(), count, sentRecords });
      return undefined;
    },
    deliver: () => {
      connection.timedRecords += 1;
      return store();
    },
    flush: () => last.catch(() => undefined),
  } satisfies Connection & { timedRecords: number; sendings: unknown };
  const store = () =>
    (last = new Promise<void>((resolve, reject) => {
      sentRecords += 1;
      const nowMs = clock.monotonicMs();
      const waitMs = nowMs >= stall[0] ? Math.max(0, stall[1] - nowMs) : 0;
      clock.after(waitMs + answerMs, () => {
        if (failure === undefined) {
          connection.acknowledgedRecords += 1;
          resolve();
        } else reject(failure);
      });
    }));
  return connection;
}

async function measure(scene: Scene) {
  const clock = new CoarseClock();
  clock.lateMs = scene.timerLateMs ?? 0;
  const connections = Array.from({ length: scene.connections ?? 1 }, () =>
    connectionOf(clock, scene),
  );
  const usual = { isOneByOne: true, rate: null, durationMs: 2000, recordsMax: Infinity };
  const load = new Load(clock, connections, { ...usual, burstRecords: 10, ...scene });
  const running = load.run();
  const state = { isOver: false };
  const end = () => (state.isOver = true);
  running.then(end, end);
  if (scene.interruptMs !== undefined) clock.after(scene.interruptMs, end);
  do await new Promise((resolve) => setImmediate(resolve));
  while (!state.isOver && clock.step());
  if (scene.interruptMs === undefined) await running;
  const { timedRecords, sendings } = connections[0]!;
  return { ...load.end(), timedRecords, sendings };
}

describe('Load, one record at a time', () => {
  test('on a schedule, a stall shows in the corrected p99 and not in the uncorrected', async () => {
    const result = await measure({ rate: 100, stall: [500, 1000] });
    expect(result).toMatchObject({ records: 200, seconds: 2, isRateReached: true });
    expect(result.latencyMs!.p99).toBeGreaterThan(480);
    expect(result.uncorrectedLatencyMs!.p99).toBeCloseTo(2, 1);
    expect([result.latencyMs!.max, result.uncorrectedLatencyMs!.max]).toEqual([502, 502]);
  });

  test('without a schedule, a stall also shows in the corrected p99', async () => {
    const result = await measure({ stall: [500, 1000] });
    expect(result).toMatchObject({ records: 750, seconds: 2, isRateReached: null });
    expect(result.latencyMs!.p99).toBeGreaterThan(470);
    expect(result.uncorrectedLatencyMs!.p99).toBeCloseTo(2, 1);
  });

  test.each([null, 100])('corrects nothing without a stall, at the rate %p', async (rate) => {
    const result = await measure({ rate, connections: 3, durationMs: 200 });
    expect(result.latencyMs).toEqual({ p50: 2, p90: 2, p99: 2, p999: 2, max: 2 });
    expect(result.uncorrectedLatencyMs).toEqual(result.latencyMs);
  });

  test('does not count timer granularity as cluster latency', async () => {
    const result = await measure({ rate: 730, answerMs: 0.2, durationMs: 200 });
    expect(result).toMatchObject({ records: 146, latencyMs: { p50: 0.2, max: 0.2 } });
  });

  test('says how late the timer was', async () => {
    const result = await measure({ rate: 100, durationMs: 200, timerLateMs: 3 });
    expect(result).toMatchObject({ latencyMs: { p50: 5 }, timerDelayMs: { p50: 3 } });
  });

  test('ends in time and says so if the rate is too high', async () => {
    const result = await measure({ rate: 1e9, durationMs: 200 });
    expect(result).toMatchObject({ records: 150, seconds: 0.3, isRateReached: false });
  });

  test('counts the records that a stall at the end kept from being sent', async () => {
    const result = await measure({ rate: 100, stall: [1000, 3000] });
    expect(result).toMatchObject({ records: 101, isRateReached: false });
    expect(result.latencyMs!.p90).toBeGreaterThan(1700);
  });

  test.each([null, 100])('counts a stall that is interrupted, at the rate %p', async (rate) => {
    const result = await measure({ rate, stall: [100, 9000], interruptMs: 1100 });
    expect(result.latencyMs!.max).toBe(1000);
    expect(result.latencyMs!.p90).toBeGreaterThan(100);
  });
});

describe('Load, without waiting for responses', () => {
  test('shares an exact number of records among the connections', async () => {
    const result = await measure({ isOneByOne: false, connections: 3, recordsMax: 100 });
    expect(result).toMatchObject({ records: 100, latencyMs: null, timedRecords: 0 });
  });

  test('keeps a high rate, and times only some of the records', async () => {
    const result = await measure({ isOneByOne: false, rate: 20_000, durationMs: 30 });
    expect(result).toMatchObject({ records: 600, timedRecords: 150, isRateReached: true });
    expect(result.latencyMs!.max).toBe(2);
  });

  test('sends a record at most a tick early, and no more than a burst at once', async () => {
    const scene = { isOneByOne: false, rate: 150_000, durationMs: 10, connections: 2 };
    const { records, sendings } = await measure({ ...scene, burstRecords: 20 });
    expect(records).toBe(1500);
    expect(Math.max(...sendings.map(({ count }) => count))).toBe(20);
    for (const { atMs, sentRecords } of sendings) {
      expect(sentRecords).toBeLessThanOrEqual(1 + 75 * (atMs + 1));
    }
  });

  test('fails if the last record fails', async () => {
    const failure = new Error('the disk is full');
    const scene = { isOneByOne: false, rate: 10, recordsMax: 1, failure };
    await expect(measure(scene)).rejects.toBe(failure);
  });
});

describe('Histogram', () => {
  test('gives percentiles that are at most 0.5 % too high', () => {
    const histogram = new Histogram();
    expect(histogram.percentiles()).toBeNull();
    for (let ms = 1; ms <= 1000; ms += 1) histogram.add(ms);
    const exact = [500, 900, 990, 999, 1000];
    for (const [i, ms] of Object.values({ ...histogram.percentiles() }).entries()) {
      expect(ms).toBeGreaterThanOrEqual(exact[i]!);
      expect(ms).toBeLessThanOrEqual(exact[i]! * 1.005);
    }
  });

  test('corrected() adds one latency for each interval that a slow one took', () => {
    const measured = new Histogram();
    const expected = new Histogram();
    measured.add(45);
    for (const ms of [45, 35, 25, 15]) expected.add(ms);
    expect(measured.corrected(10).percentiles()).toEqual(expected.percentiles());
  });
});
