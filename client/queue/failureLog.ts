/**
 * What a worker without `onError` does about failures: it logs them, but does not flood the log.
 */
import { quoted } from '../../base/text/quoting.ts';
import type { ClientWorld } from '../world.ts';
import type { JobPlace } from './job.ts';

const PERIOD_MS = 10_000;
const LOGGED_COUNT_MAX = 10;

/** Returns the default of `onError`. */
export function failureLog(
  { clock, warn }: ClientWorld,
  group: string,
): (error: unknown, job?: JobPlace) => void {
  let sinceMs = -Infinity;
  let count = 0;
  return (error, job) => {
    if (clock.monotonicMs() - sinceMs >= PERIOD_MS) {
      sinceMs = clock.monotonicMs();
      count = 0;
    }
    count += 1;
    if (count > LOGGED_COUNT_MAX) return;
    const what =
      job === undefined
        ? 'a request'
        : `attempt ${job.deliveryCount} at offset ${job.offset} of ${job.topic}/${job.partition}`;
    const more =
      count === LOGGED_COUNT_MAX ? ` (only ${count} failures in ${PERIOD_MS} ms are logged)` : '';
    warn?.(`${what} failed in queue ${quoted(group)}${more}`, error);
  };
}
