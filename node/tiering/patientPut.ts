/** Sends a failed object again, so that it does not cost all that belongs to it. */
import { sleep } from '../../base/system/clock.ts';
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import { storeProblemOf } from '../../base/system/objectStore.ts';
import type { ResponseBuffers } from '../../base/binary/responseBuffers.ts';
import type { Stores } from './stores.ts';

const PUT_COUNT_MAX = 5;
const PUT_PAUSE_MS = 500;

interface PutOptions {
  readonly stores: Stores;
  readonly clock: Clock;
  /** Before each attempt. What it throws ends them. */
  readonly checkWanted?: () => void;
}

/**
 * @param buffers - Those of the pieces, which it releases.
 * @throws {WalrusError} The last `storeError`.
 */
export async function putPatiently(
  { stores, clock, checkWanted }: PutOptions,
  key: string,
  pieces: readonly Uint8Array[],
  buffers: ResponseBuffers,
): Promise<void> {
  for (let count = 1; ; count += 1) {
    checkWanted?.();
    try {
      await stores.put(key, pieces);
      if (count === 1) buffers.release(); // a request that has failed may still read them
      return;
    } catch (error) {
      if (!isWalrusError(error) || count === PUT_COUNT_MAX || storeProblemOf(error) === 'Full')
        throw error;
    }
    await sleep(clock, count * PUT_PAUSE_MS);
  }
}
