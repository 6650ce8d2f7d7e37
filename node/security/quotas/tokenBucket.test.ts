import { describe, expect, test } from '@jest/globals';
import { DEBT_MS_MAX, TokenBucket } from './tokenBucket.ts';

describe('TokenBucket', () => {
  test('allows a burst of one second, and throttles the excess', () => {
    const bucket = new TokenBucket();
    expect(bucket.take(100, 100, 0)).toBe(0);
    expect(bucket.take(50, 100, 0)).toBe(500);
    expect(bucket.take(50, 100, 500)).toBe(500);
    expect(bucket.take(50, 100, 1500)).toBe(0);
    // However long nothing was taken, no more than a second is saved up.
    expect(bucket.take(150, 100, 1_000_000)).toBe(500);
  });

  test('gives exactly the rate to many callers that honor their delays', () => {
    const bucket = new TokenBucket();
    const nextMs = [0, 0, 0, 0, 0];
    let taken = 0;
    for (;;) {
      const nowMs = Math.min(...nextMs);
      if (nowMs > 60_000) break;
      taken += 30;
      nextMs[nextMs.indexOf(nowMs)] = nowMs + Math.max(1, bucket.take(30, 100, nowMs));
    }
    expect(taken / 61).toBeGreaterThan(99);
    expect(taken / 61).toBeLessThan(105);
  });

  test('never delays a caller for longer than DEBT_MS_MAX', () => {
    const bucket = new TokenBucket();
    for (let i = 0; i < 10; i += 1) expect(bucket.take(1e9, 1, 0)).toBe(DEBT_MS_MAX);
    expect(bucket.take(0, 1, DEBT_MS_MAX)).toBe(0);
  });
});
