/** Opens a node's storage without blocking its process, and tells how far that has come. */
import { LogThrottle } from '../../base/scheduling/logThrottle.ts';
import { inTurns } from '../../base/scheduling/sliced.ts';
import type { Logger } from '../../base/system/log.ts';
import { openStorageInSlices, type Engine } from '../storage/engine.ts';
import type { OpenStorageOptions } from '../storage/engineOptions.ts';

const LOG_INTERVAL_MS = 5000;

export class DiskOpening {
  /** For the readiness check; null unless a long start is under way. */
  progress: string | null = null;

  /**
   * @param throwIfStopped - Called at each pause.
   * @throws {WalrusError} As `openStorage`; SHUTTING_DOWN
   */
  open(
    options: OpenStorageOptions & { readonly logger: Logger },
    throwIfStopped: () => void,
  ): Promise<Engine> {
    const { clock, logger } = options;
    const throttle = new LogThrottle(LOG_INTERVAL_MS);
    const opening = openStorageInSlices({
      ...options,
      onProgress: ({ doneCount, totalCount }) => {
        throwIfStopped();
        this.progress = `The node is opening its disk: ${doneCount} of ${totalCount} replicas are checked`;
        if (throttle.allows(clock.monotonicMs()))
          logger.log('info', 'opening the disk', { checked: doneCount, replicas: totalCount });
      },
    });
    return inTurns(clock, opening).finally(() => (this.progress = null));
  }
}
