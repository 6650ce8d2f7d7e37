import { beforeEach, describe, expect, test } from '@jest/globals';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import {
  GATHER_MS_MAX,
  Gathering,
  PROMPT_COUNT_MIN,
  PutPattern,
  TURN_AROUNDS_MS_MAX,
} from './gathering.ts';

let clock: ManualClock;
let gathering: Gathering;
let overCount: number;
let a: PutPattern;
let b: PutPattern;

beforeEach(() => {
  clock = new ManualClock();
  overCount = 0;
  gathering = new Gathering(clock, () => (overCount += 1));
  [a, b] = [new PutPattern(), new PutPattern()];
});

/** Their PUTs leave together, and are answered. */
function batch(habits: readonly PutPattern[], flightMs = 1): void {
  for (const pattern of habits) gathering.came(pattern);
  const startMs = clock.monotonicMs();
  gathering.end();
  clock.advance(flightMs);
  gathering.answered(
    habits.map((pattern) => ({ pattern })),
    startMs,
  );
}

function repeat(step: () => void): void {
  for (let i = 0; i <= PROMPT_COUNT_MIN; i += 1) step();
}

describe('a batch of PUTs', () => {
  test('waits until the connections that answer promptly have sent theirs', () => {
    repeat(() => batch([a, b]));
    gathering.came(a);
    expect(gathering.waits()).toBe(true);
    gathering.came(b);
    expect(gathering.waits()).toBe(false);
  });

  test('of a single connection never waits', () => {
    repeat(() => batch([a]));
    gathering.came(a);
    expect([gathering.waits(), clock.timerCount]).toEqual([false, 0]);
  });

  test('waits only once for a connection that stops, and briefly however slow the disk is', () => {
    repeat(() => batch([a, b], 100));
    gathering.came(a);
    expect(gathering.waits()).toBe(true);
    clock.advance(GATHER_MS_MAX + 1);
    expect([overCount, gathering.waits()]).toEqual([1, false]);
    clock.advance(1);
    batch([a, b], 100);
    expect(gathering.waits()).toBe(false);
  });

  test('waits longer for many connections, whose responses take time, but within a bound', () => {
    const many = Array.from({ length: 2000 }, () => new PutPattern());
    repeat(() => batch(many, 100));
    clock.advance(GATHER_MS_MAX + TURN_AROUNDS_MS_MAX - 1);
    expect(gathering.waits()).toBe(true);
    clock.advance(2);
    expect([overCount, gathering.waits()]).toEqual([1, false]);
  });

  test('does not wait longer for many PUTs of one connection', () => {
    repeat(() => batch([a, ...Array<PutPattern>(2000).fill(b)]));
    expect(gathering.waits()).toBe(true);
    clock.advance(3);
    expect(gathering.waits()).toBe(false);
  });

  test('reports that it is waiting until the last expected PUT arrives', () => {
    repeat(() => batch([a, b]));
    expect([gathering.isWaiting, gathering.waits()]).toEqual([false, true]);
    gathering.came(a);
    expect(gathering.isWaiting).toBe(true);
    gathering.came(b);
    expect(gathering.isWaiting).toBe(false);
  });

  test('does not wait for a connection that takes longer than two batches would', () => {
    repeat(() => {
      clock.advance(3);
      batch([a, b]);
    });
    expect(gathering.waits()).toBe(false);
  });

  test('does not wait for a connection with several PUTs in flight', () => {
    repeat(() => batch([b, b]));
    expect(gathering.waits()).toBe(false);
  });

  test('does not wait if the last responses were sent long ago', () => {
    repeat(() => batch([a, b]));
    clock.advance(3);
    gathering.came(a);
    expect(gathering.waits()).toBe(false);
  });
});
