import { expect, test } from '@jest/globals';
import { DutyCycle } from './dutyCycle.ts';

test.each([
  [[10], 30],
  [[10, 10], 60],
  [[5000], 1000],
])('after steps of %j ms, a duty cycle of 25 percent pauses for %d ms', (steps, restMs) => {
  let nowMs = 0;
  const duty = new DutyCycle({ monotonicMs: () => nowMs }, 0.25);
  for (const stepMs of steps) duty.run(() => (nowMs += stepMs));
  expect(duty.restMs).toBe(restMs);
  nowMs += restMs;
  expect(duty.restMs).toBe(0);
});
