/** Commits what a program has finished, at intervals. */
import { isWalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Reading } from './reading.ts';

const AUTO_COMMIT_INTERVAL_MS = 1000;

/**
 * A failure that no retry can fix ends the reading.
 * @param save - Commits what the barrier has passed.
 * @returns the function that stops it.
 */
export function commitRegularly(
  clock: Clock,
  reading: Reading,
  save: () => Promise<unknown>,
): () => void {
  let isOver = false;
  const commit = (): void =>
    void reading.barrier
      .advanceOrWarn(reading.cursors)
      .then(() => isOver || save())
      .catch((error: unknown) => {
        if (!isWalrusError(error)) throw error;
        if (!error.retriable) reading.ahead.fail(error);
      })
      .finally(() => {
        if (!isOver) timer = clock.setTimer(AUTO_COMMIT_INTERVAL_MS, commit);
      });
  let timer = clock.setTimer(AUTO_COMMIT_INTERVAL_MS, commit);
  return () => {
    isOver = true;
    timer.cancel();
  };
}
