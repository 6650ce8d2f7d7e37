import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { giveUpWhenStuck } from './giveUpWhenStuck.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

describe('giveUpWhenStuck()', () => {
  /** Work that gets on until a time, and what is said of it after the signal. */
  function watch(getsOnForMs: number) {
    const abort = new AbortController();
    const startMs = performance.now();
    const said: string[] = [];
    const elapsed = () => performance.now() - startMs;
    const stop = giveUpWhenStuck(abort.signal, {
      progress: () => Math.min(elapsed(), getsOnForMs),
      onSlow: () => said.push('slow'),
      giveUp: () => said.push(`given up after ${Math.round(elapsed() / 1000)} s`),
    });
    return { abort, said, stop };
  }

  test('reports a lack of progress, and gives up within 10 s', () => {
    const { abort, said } = watch(0);
    abort.abort();
    jest.advanceTimersByTime(9000);
    expect(said).toEqual(['slow', 'given up after 8 s']);
    jest.advanceTimersByTime(60_000);
    expect(said).toHaveLength(2);
  });

  test('does not interrupt work that makes progress', () => {
    const { abort, said, stop } = watch(60_000);
    abort.abort();
    jest.advanceTimersByTime(60_000);
    expect(said).toEqual([]);
    jest.advanceTimersByTime(2000);
    stop();
    jest.advanceTimersByTime(60_000);
    expect(said).toEqual(['slow']);
  });

  test('waits without a signal', () => {
    const { said, stop } = watch(0);
    jest.advanceTimersByTime(600_000);
    stop();
    expect(said).toEqual([]);
  });
});
