import { describe, expect, test } from '@jest/globals';
import { nodeId } from '../../../base/units.ts';
import { CRASH_ONLY } from '../../sim/simDisk.ts';
import { FAST_AFTER_MS, SLOW_AFTER_MS, SLOW_MS_MIN, SlowDisks } from './slowDisks.ts';
import { Scenario } from '../testing/scenario.ts';

const ONE = nodeId(1);
const TWO = nodeId(2);
const THREE = nodeId(3);

/** Notes the times of three nodes twice, a while apart. */
function noted(disks: SlowDisks, times: readonly (number | undefined)[], forMs: number): boolean {
  const entries = [ONE, TWO, THREE].flatMap((id, at) => {
    const ms = times[at];
    return ms === undefined ? [] : [[id, ms] as const];
  });
  const startMs = (clockMs += 1);
  disks.note(new Map(entries), startMs);
  clockMs += forMs;
  disks.note(new Map(entries), clockMs);
  return disks.isSlow(ONE);
}
let clockMs = 0;

describe('SlowDisks', () => {
  test('finds a disk that has been far slower than the others for a while', () => {
    expect(noted(new SlowDisks(), [300, 1, 2], SLOW_AFTER_MS - 1)).toBe(false);
    expect(noted(new SlowDisks(), [300, 1, 2], SLOW_AFTER_MS)).toBe(true);
  });

  test.each([
    ['fast enough', [SLOW_MS_MIN - 1, 1, 1]],
    ['as slow as the others', [300, 200, 250]],
    ['the only one', [300]],
    ['not reporting', [undefined, 1, 1]],
  ])('does not mark a disk as slow if it is %s', (_why, times) => {
    expect(noted(new SlowDisks(), times, 10 * SLOW_AFTER_MS)).toBe(false);
  });

  test('treats a disk as slow until it has been clearly faster for a while, or stops reporting', () => {
    const disks = new SlowDisks();
    noted(disks, [300, 1, 1], SLOW_AFTER_MS);
    expect(noted(disks, [SLOW_MS_MIN - 1, 1, 1], 2 * FAST_AFTER_MS)).toBe(true);
    expect(noted(disks, [1, 1, 1], FAST_AFTER_MS - 1)).toBe(true);
    expect(noted(disks, [300, 1, 1], SLOW_AFTER_MS)).toBe(true);
    expect(noted(disks, [undefined, 1, 1], FAST_AFTER_MS)).toBe(false);
  });
});

test('a node whose disk turns slow stops leading, and no longer delays writes', async () => {
  const scenario = await Scenario.start({});
  await scenario.write(3);
  const slow = scenario.leader();
  slow.disk.faults = { ...CRASH_ONLY, syncMs: { min: 300, max: 400 } };
  const { cluster } = scenario;
  const startMs = cluster.scheduler.nowMs;
  while (scenario.leader() === slow && cluster.scheduler.nowMs - startMs < 30_000)
    await scenario.write(1);
  expect(scenario.leader()).not.toBe(slow);
  expect(scenario.segment().ensemble).toHaveLength(3);
  const movedMs = cluster.scheduler.nowMs;
  await scenario.write(20);
  expect(cluster.scheduler.nowMs - movedMs).toBeLessThan(20 * 50);
});

test.each([
  [180, []],
  [2000, [1]],
])('a busy disk with syncs of %i ms is compared only with other busy disks', (ms, slow) => {
  const disks = new SlowDisks();
  const syncMs = new Map([ms, 90, 90, 2, 2, 2].map((each, at) => [nodeId(at + 1), each]));
  const busyIds = [1, 2, 3].map(nodeId);
  disks.note(syncMs, 0, busyIds);
  expect(disks.note(syncMs, SLOW_AFTER_MS, busyIds)).toEqual(slow);
});
