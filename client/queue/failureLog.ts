/**
 * What a worker without `onError` does about failures: it logs them, but does not flood the log.
 */
import { quoted } from '../../base/text/quoting.ts';
import { limitedLog } from '../limitedLog.ts';
import type { ClientWorld } from '../world.ts';
import type { JobPlace } from './job.ts';

/** Returns the default of `onError`. */
export function failureLog(
  world: ClientWorld,
  group: string,
): (error: unknown, job?: JobPlace) => void {
  const log = limitedLog(world);
  return (error, job) => {
    const what =
      job === undefined
        ? 'a request'
        : `attempt ${job.deliveryCount} at offset ${job.offset} of ${job.topic}/${job.partition}`;
    log(`${what} failed in queue ${quoted(group)}`, error);
  };
}
