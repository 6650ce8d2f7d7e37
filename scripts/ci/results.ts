/** Counts and formats the results of suites. Pure. */

/** Tests, for a suite that runs jest. Any other suite counts as one. */
export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

export interface Result extends Counts {
  readonly name: string;
  /** `stopped`: the run ended before the suite did. */
  readonly verdict: 'ok' | 'FAILED' | 'skipped' | 'stopped';
  readonly seconds: number;
  readonly notes: readonly string[];
}

export const NO_TESTS: Counts = { passed: 0, failed: 0, skipped: 0 };

/** The exit codes of all three commands. */
export const EXIT = { ok: 0, failed: 1, usage: 2, unfinished: 3 } as const;

/** Formats what is printed when a suite ends. */
export function formatResult(result: Result): string {
  const { verdict, name, seconds, skipped, notes } = result;
  const counts = formatCounts([result]) + (skipped > 0 ? `, ${skipped} skipped` : '');
  const time = `${seconds.toFixed(0).padStart(5)} s`;
  return [`${verdict.padEnd(8)} ${name.padEnd(32)} ${time}  ${counts}`, ...notes].join('\n    ');
}

/** Formats the last line of a run, which programs parse. */
export function formatCounts(all: readonly Counts[]): string {
  const sum = (key: keyof Counts): number => all.reduce((count, each) => count + each[key], 0);
  return `${sum('passed')} passed, ${sum('failed')} failed`;
}
