import os from 'node:os';
import { expect, test } from '@jest/globals';
import { QuietMachine } from './quiet.ts';

/** A machine that is this busy between legs, in percent of one core. */
function machineWith(busyPercent = 0) {
  const ticks = { all: 0, idle: 0, stolen: 0 };
  const pass = (ms: number, idleShare: number, stolenShare: number): void => {
    ticks.all += ms;
    ticks.idle += ms * idleShare;
    ticks.stolen += ms * stolenShare;
  };
  const quiet = new QuietMachine(() => undefined, {
    ticks: () => ({ ...ticks }),
    nowMs: () => ticks.all,
    sleep(ms) {
      pass(ms, 1 - busyPercent / 100 / os.cpus().length, 0);
      return Promise.resolve();
    },
    sync: () => Promise.resolve(),
  });
  /** Runs a leg whose attempts lose these percentages. @returns the one that counts, from 1. */
  const run = (stolen: readonly number[], { legMs = 1000 } = {}) => {
    let count = 0;
    const leg = (): Promise<number> => {
      pass(legMs, 0, (stolen[count] ?? 0) / 100);
      count += 1;
      return Promise.resolve(count);
    };
    return quiet.run('a leg', leg);
  };
  return { run, summary: () => quiet.summary().join(' ') };
}

test('repeats a run until it has little steal time', async () => {
  const { run, summary } = machineWith();
  expect(await run([4, 0])).toBe(1);
  expect(await run([30, 2, 0])).toBe(2);
  expect(summary()).toMatch(/quiet for all 2 runs.*at most 4 %.*that reason: 1\./);
});

test('keeps the least disturbed of three attempts, and reports the run', async () => {
  const { run, summary } = machineWith();
  expect(await run([30, 10, 20, 0])).toBe(2);
  expect(summary()).toContain('NOT quiet for 1 of 1 runs (a leg)');
});

test('the repeats of a run have a limit', async () => {
  const { run } = machineWith();
  expect(await run([30, 20, 0], { legMs: 400_000 })).toBe(2);
  expect(await run([30, 0])).toBe(1);
});

test('reports a busy machine', async () => {
  const { run, summary } = machineWith(40);
  await run([]);
  expect(summary()).toContain('NOT quiet for 1 of 1 runs');
  const calm = machineWith(15);
  await calm.run([]);
  expect(calm.summary()).not.toContain('NOT quiet');
});
