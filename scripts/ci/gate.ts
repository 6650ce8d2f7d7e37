/** `.ci/run` and `npm run check`: the same suites for every commit. */
import type { Result } from './results.ts';
import { runSuite } from './runSuite.ts';
import type { Run } from './runSuite.ts';
import type { Suite } from './suite.ts';

/** A static check keeps about one core busy. */
export const STATIC_AT_ONCE = 2;

/** Runs the static checks, and only if they all pass, the tests: one suite at a time. */
export async function runGate(
  checks: readonly Suite[],
  tests: readonly Suite[],
  run: Run,
): Promise<Result[]> {
  const results: Result[] = [];
  const work = async (suites: Iterable<Suite>): Promise<void> => {
    for (const suite of suites) results.push(requirePass(await runSuite(suite, run)));
  };
  const queue = checks.values();
  await Promise.all(Array.from({ length: STATIC_AT_ONCE }, () => work(queue)));
  if (results.every(({ verdict }) => verdict === 'ok')) await work(tests);
  else if (tests.length > 0) run.print('No tests ran, because a static check did not pass.');
  return results;
}

/** In the gate, a suite that was skipped or stopped is a failure. */
function requirePass(result: Result): Result {
  return result.verdict === 'ok' ? result : { ...result, failed: Math.max(result.failed, 1) };
}
