/** Decides whether what a node uses has levelled off. Pure. */

/** What the last quarter of a run may have above the third one, besides a resource's own slack. */
const GROWTH_SHARE_MAX = 0.05;

export interface Level {
  /** The median of each quarter of the run. */
  readonly quarters: readonly number[];
  readonly isLevel: boolean;
}

/** @param slack - Growth by this much is noise. */
export function levelOf(samples: readonly number[], slack: number): Level {
  const quarters = [0, 1, 2, 3].map((quarter) => {
    const part = samples.slice(
      (quarter * samples.length) / 4,
      ((quarter + 1) * samples.length) / 4,
    );
    return part.sort((a, b) => a - b)[Math.floor(part.length / 2)] ?? NaN;
  });
  const [, , third = NaN, last = NaN] = quarters;
  return { quarters, isLevel: last <= third * (1 + GROWTH_SHARE_MAX) + slack };
}
