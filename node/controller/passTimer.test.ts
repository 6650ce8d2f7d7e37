import { describe, expect, test } from '@jest/globals';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { logIndex } from '../../base/units.ts';
import { CALM_AFTER_MS, PassTimer } from './passTimer.ts';

/** A leader whose cluster has just become calm. */
function calm() {
  const clock = new ManualClock();
  const world = { lastIndex: 4, lastApplied: 4, leftMs: 800, isBusy: false, passes: 0 };
  const timer = new PassTimer({
    clock,
    raft: {
      status: () => ({
        lastIndex: logIndex(world.lastIndex),
        lastApplied: logIndex(world.lastApplied),
      }),
    },
    sessions: { leastLeftMs: () => world.leftMs, stalled: () => undefined },
    isBusy: () => world.isBusy,
    pass: () => (world.passes += 1),
  });
  timer.start();
  const passesIn = (forMs: number): number => {
    world.passes = 0;
    clock.advance(forMs);
    return world.passes;
  };
  expect(passesIn(CALM_AFTER_MS)).toBe(20);
  return { world, timer, passesIn };
}

describe('PassTimer', () => {
  test('fires half as often in an idle cluster, and never once stopped', () => {
    const { timer, passesIn } = calm();
    expect(passesIn(1000)).toBe(5);
    timer.stop();
    expect(passesIn(1000)).toBe(0);
  });

  test('uses the short interval for a while after a change of the metadata', () => {
    const { world, passesIn } = calm();
    Object.assign(world, { lastIndex: 5, lastApplied: 5 });
    expect([passesIn(200), passesIn(CALM_AFTER_MS), passesIn(1000)]).toEqual([1, 20, 5]);
  });

  test.each([
    ['a change is not applied', { lastIndex: 5 }],
    ['a session nears its end', { leftMs: 399 }],
    ['a recovery is under way', { isBusy: true }],
  ])('uses the short interval as long as %s', (_, change) => {
    const { world, passesIn } = calm();
    Object.assign(world, change);
    expect([passesIn(200), passesIn(5000)]).toEqual([1, 50]);
  });
});
