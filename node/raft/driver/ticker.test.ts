import { describe, expect, test } from '@jest/globals';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { DEFAULT_RAFT_OPTIONS } from '../raft.ts';
import type { Raft } from '../raft.ts';
import { idOf } from '../testing/simCluster.ts';
import { Ticker } from './ticker.ts';

const TICK_MS = 100;
const START_MS = 30;

/** A server that starts at `START_MS`. Its timers fire `world.lateMs` late. */
function start(role: Raft['role']) {
  const clock = new ManualClock();
  clock.advance(START_MS);
  const raft = {
    role,
    leaderId: role === 'Candidate' ? null : idOf(1),
    electionElapsedTicks: 0,
    options: { ...DEFAULT_RAFT_OPTIONS, electionTicksMin: 6, heartbeatTicks: 2 },
  };
  const world = { tickMs: [] as number[], wakeUps: 0, hasReads: false, lateMs: 0 };
  const counting: Clock = {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    defer: (callback) => clock.defer(callback),
    setTimer: (delayMs, callback) =>
      clock.setTimer(delayMs + world.lateMs, () => {
        world.wakeUps += 1;
        callback();
      }),
  };
  const ticker = new Ticker({
    clock: counting,
    tickMs: TICK_MS,
    raft,
    hasReads: () => world.hasReads,
    tick: () => {
      raft.electionElapsedTicks += 1;
      world.tickMs.push(clock.monotonicMs());
    },
  });
  ticker.plan();
  const hearLeader = (): void => {
    ticker.catchUp();
    raft.electionElapsedTicks = 0;
    ticker.afterMessage();
  };
  return { clock, raft, world, ticker, hearLeader };
}

describe('Ticker', () => {
  test('gives a leader the ticks of a heartbeat interval together, at its multiples', () => {
    const { clock, world, ticker } = start('Leader');
    clock.advance(450);
    ticker.catchUp();
    expect(world.tickMs).toEqual([200, 200, 400, 400]);
    expect(ticker.untilHeartbeatMs).toBe(120);
  });

  test('gives a server without a leader each tick in time', () => {
    const { clock, world, ticker } = start('Candidate');
    clock.advance(350);
    expect(world.tickMs).toEqual([130, 230, 330]);
    expect(ticker.untilHeartbeatMs).toBe(Infinity);
  });

  test('does not wake a follower that hears its leader, and loses none of its ticks', () => {
    const { clock, world, hearLeader } = start('Follower');
    for (let beat = 0; beat < 50; beat += 1) {
      clock.advance(200);
      hearLeader();
    }
    expect(world.tickMs).toHaveLength(100);
    expect(world.wakeUps).toBe(0);
  });

  test.each([10, 190, 260, 475, 1010])(
    'lets an election timeout after a last message at %i ms end as with single ticks',
    (lastMs) => {
      const { clock, raft, hearLeader } = start('Follower');
      for (let leftMs = lastMs; leftMs > 0; leftMs -= 200) {
        clock.advance(Math.min(leftMs, 200));
        hearLeader();
      }
      while (raft.electionElapsedTicks < 6) clock.step();
      expect(clock.monotonicMs()).toBe(START_MS + (Math.floor(lastMs / TICK_MS) + 6) * TICK_MS);
    },
  );

  test('does not let a follower reach an election by a stall', () => {
    const { clock, raft, world, ticker } = start('Follower');
    world.lateMs = 5000;
    ticker.plan();
    clock.step();
    ticker.catchUp();
    expect(raft.electionElapsedTicks).toBe(5);
  });

  test('gives a follower each tick in time once it has a read', () => {
    const { clock, world, ticker } = start('Follower');
    clock.advance(150);
    world.hasReads = true;
    ticker.resumeTicking();
    clock.advance(200);
    expect(world.tickMs).toEqual([180, 230, 330]);
  });

  test('keeps the phase of a server that has led', () => {
    const { clock, raft, world, ticker } = start('Leader');
    clock.advance(420);
    Object.assign(raft, { role: 'Follower', leaderId: null });
    ticker.plan();
    clock.advance(200);
    expect(world.tickMs.slice(4)).toEqual([530, 630]);
  });
});
