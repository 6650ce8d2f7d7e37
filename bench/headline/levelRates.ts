/** Decides when a warm-up is over, and when two sides cannot be told apart. Pure. */
import { spreadOf } from '../stats.ts';

/** How many cycles of the warm-up in a row must bring no gain. Two can be noise. */
const LEVEL_CYCLES = 4;
const GAIN_MIN = 1.05;

/** Whether the last cycles were no better than an earlier one. More is better. */
export function hasLevelledOff(values: readonly number[]): boolean {
  const earlier = values.slice(0, -LEVEL_CYCLES);
  return Math.max(...values.slice(-LEVEL_CYCLES)) < GAIN_MIN * Math.max(...earlier);
}

/** Whether the ranges of two sides' rounds overlap, or nearly do. */
export function isWithinNoise(one: readonly number[], other: readonly number[]): boolean {
  const a = spreadOf(one);
  const b = spreadOf(other);
  return a.min <= GAIN_MIN * b.max && b.min <= GAIN_MIN * a.max;
}
