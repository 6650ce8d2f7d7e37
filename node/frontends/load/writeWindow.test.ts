import { expect, test } from '@jest/globals';
import { MIB } from '../../../base/units.ts';
import { WriteWindow } from './writeWindow.ts';

const LIMIT_BYTES = 64 * MIB;
const STOPPED_CLOCK = { monotonicMs: () => 0, wallMs: () => 0 };
const onlyBulk = (): boolean => false;

/** Returns when a write of 1 MiB ends, given when it begins. */
type Path = (nowMs: number) => number;

function link(mibPerSecond: number, roundTripMs: number): Path {
  let freeMs = 0;
  return (nowMs) => {
    freeMs = Math.max(freeMs, nowMs) + 1000 / mibPerSecond;
    return freeMs + roundTripMs;
  };
}

/** A write joins the next sync that begins. */
function disk(syncMs: number): Path {
  return (nowMs) => (Math.floor(nowMs / syncMs) + 2) * syncMs;
}

/** Nodes whose writers always fill the window, and share one path. */
function greedyNodes(count: number, hasSmallWriters = () => true) {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  const nodes = Array.from({ length: count }, () => ({
    window: new WriteWindow(LIMIT_BYTES, clock, hasSmallWriters),
    writes: [] as { startMs: number; endMs: number }[],
  }));
  function run(path: Path, seconds: number, beside?: (window: WriteWindow) => void) {
    const latencies: number[] = [];
    for (const untilMs = nowMs + 1000 * seconds; nowMs < untilMs; nowMs += 2) {
      for (const { window, writes } of nodes) {
        beside?.(window);
        while (writes.length > 0 && writes[0]!.endMs <= nowMs) {
          latencies.push(nowMs - writes.shift()!.startMs);
          window.noteWrite(MIB, latencies.at(-1)!);
        }
        while (writes.length * MIB < window.sizeBytes)
          writes.push({ startMs: nowMs, endMs: path(nowMs) });
      }
    }
    const p90Ms = latencies.sort((a, b) => a - b)[Math.floor(0.9 * latencies.length)];
    return { mibPerSecond: latencies.length / seconds, p90Ms };
  }
  return run;
}

test.each([1, 3])('the queue of %i nodes stays short under lasting load', (count) => {
  const run = greedyNodes(count);
  const path = link(150, 2);
  run(path, 60);
  const { mibPerSecond, p90Ms } = run(path, 30);
  expect(mibPerSecond).toBeGreaterThan(145);
  expect(p90Ms).toBeLessThan(125);
});

test('slow syncs do not shrink the window', () => {
  expect(greedyNodes(1, onlyBulk)(disk(60), 30).mibPerSecond).toBeGreaterThan(240);
});

test('a link to a distant peer is filled, and its queue is bounded', () => {
  const run = greedyNodes(1);
  const path = link(40, 200);
  run(path, 5);
  const { mibPerSecond, p90Ms } = run(path, 30);
  expect(mibPerSecond).toBeGreaterThan(37);
  expect(p90Ms).toBeLessThan(700); // the largest window would take 800 ms
});

test('small writes that are answered at once do not set the baseline', () => {
  const { mibPerSecond } = greedyNodes(1)(link(100, 200), 30, (window) => window.noteWrite(100, 0));
  expect(mibPerSecond).toBeGreaterThan(90);
});

test('the baseline follows a disk that slows down, and recovers', () => {
  const run = greedyNodes(1);
  run(link(150, 2), 5);
  run(disk(60), 10);
  expect(run(disk(60), 10).mibPerSecond).toBeGreaterThan(240);
  const path = link(150, 2);
  run(path, 10);
  expect(run(path, 10).p90Ms).toBeLessThan(100);
});

test('a slow start of the process is soon forgotten', () => {
  const run = greedyNodes(3);
  run(link(40, 2), 1);
  const path = link(150, 2);
  run(path, 3);
  expect(run(path, 5).p90Ms).toBeLessThan(125);
});

test('late writes between timely ones do not shrink the window', () => {
  const window = new WriteWindow(LIMIT_BYTES, STOPPED_CLOCK, onlyBulk);
  for (let count = 0; count < 200; count += 1) window.noteWrite(MIB, count % 3 === 0 ? 200 : 1200);
  expect(window.sizeBytes).toBe(LIMIT_BYTES / 2);
});

test('the queue is shorter while a small writer waits behind it', () => {
  let hasSmallWriters = false;
  const run = greedyNodes(1, () => hasSmallWriters);
  const path = link(50, 120);
  expect(run(path, 30).p90Ms).toBeGreaterThan(600);
  hasSmallWriters = true;
  run(path, 3);
  const { mibPerSecond, p90Ms } = run(path, 30);
  expect(mibPerSecond).toBeGreaterThan(45);
  expect(p90Ms).toBeLessThan(250);
});

test('bulk writes alone still have a bounded queue at a slow disk', () => {
  const run = greedyNodes(1, onlyBulk);
  const path = link(8, 2);
  run(path, 60);
  expect(run(path, 30).p90Ms).toBeLessThan(2000); // the largest window would take 4 s
});

test('a window that is mostly unused does not grow', () => {
  const window = new WriteWindow(LIMIT_BYTES, STOPPED_CLOCK, onlyBulk);
  for (let count = 0; count < 200; count += 1) window.noteWrite(MIB, 5, MIB);
  expect(window.sizeBytes).toBe(4 * MIB);
});
