/** A run's raw results. They are saved after each pass, so that a later command can continue. */
import fs from 'node:fs';
import path from 'node:path';
import type { HeadlineOptions } from './options.ts';
import type { SideResults } from './rows.ts';

export interface WarmUp {
  readonly seconds: number;
  /** The last cycle's score, divided by the first one's. */
  readonly gain: number;
  /** False if `--warm-up` ended it. */
  readonly hasConverged: boolean;
}

/** One pass over the rows, on one side. */
export interface Pass extends SideResults {
  /** Only in a cluster's first pass. */
  readonly warmUp?: WarmUp;
  readonly failedRows: readonly string[];
}

export interface Results {
  readonly version: string;
  /** The day and the machine. */
  readonly machine: string;
  readonly command: string;
  /** In running order. */
  readonly passes: Pass[];
}

/** Reads the saved results, or begins new ones. @throws {Error} if they are of another command. */
export function openResults(file: string, run: Omit<Results, 'passes'>): Results {
  if (!fs.existsSync(file)) return { ...run, passes: [] };
  const saved = parseResults(file);
  if (saved.command === run.command) return saved;
  throw new Error(`${file} is from \`${saved.command}\`: use those options, or another file`);
}

function parseResults(file: string): Results {
  const text = fs.readFileSync(file, 'utf8');
  const problem = `${file} does not hold results of --headline`;
  let saved: Results;
  try {
    // JSON has null for NaN.
    saved = JSON.parse(text, (_, value: unknown) => value ?? NaN) as Results;
  } catch (cause) {
    throw new Error(problem, { cause });
  }
  if (!Array.isArray(saved.passes)) throw new Error(problem);
  return saved;
}

/** Replaces the file atomically. */
export function saveResults(file: string, results: Results): void {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(`${file}.new`, `${JSON.stringify(results, null, 2)}\n`);
  fs.renameSync(`${file}.new`, file);
}

/**
 * The clusters that are still to run. The headline runs its sides forwards and then backwards,
 * which cancels a drift. The last side stays up for both of its passes.
 */
export function remainingClusters<Side>(
  sides: readonly Side[],
  mode: HeadlineOptions['mode'],
  savedPassCount: number,
): { side: Side; passCount: number }[] {
  const order = mode === 'headline' ? [...sides, ...sides.toReversed()] : sides;
  const clusters: { side: Side; passCount: number }[] = [];
  for (const side of order.slice(savedPassCount)) {
    const last = clusters.at(-1);
    if (last !== undefined && last.side === side) last.passCount += 1;
    else clusters.push({ side, passCount: 1 });
  }
  return clusters;
}
