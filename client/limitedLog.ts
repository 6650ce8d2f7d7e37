/** Logs failures that may recur thousands of times, without flooding the log. */
import type { ClientWorld } from './world.ts';

const PERIOD_MS = 10_000;
const LOGGED_COUNT_MAX = 10;

/** Returns a function that logs only the first few failures of each period. */
export function limitedLog({
  clock,
  warn,
}: ClientWorld): (message: string, error: unknown) => void {
  let sinceMs = -Infinity;
  let count = 0;
  return (message, error) => {
    if (clock.monotonicMs() - sinceMs >= PERIOD_MS) {
      sinceMs = clock.monotonicMs();
      count = 0;
    }
    count += 1;
    if (count > LOGGED_COUNT_MAX) return;
    const more =
      count === LOGGED_COUNT_MAX ? ` (only ${count} failures in ${PERIOD_MS} ms are logged)` : '';
    warn?.(`${message}${more}`, error);
  };
}
