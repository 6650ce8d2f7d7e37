/** Retries each request of a restore or a verification, because they make many. */
import { isWalrusError } from '../../base/errors.ts';
import type { WalrusError } from '../../base/errors.ts';
import { storeProblemOf } from '../../base/system/objectStore.ts';
import type { StoreProblem, StoreReader } from '../../base/system/objectStore.ts';

/** How often a request is sent to a store that may recover. */
const REQUEST_COUNT_MAX = 5;
const RETRY_MS = 1000;
const PASSING: readonly (StoreProblem | undefined)[] = ['Unreachable', 'Throttled'];

/**
 * @param pause - Called before each request. It throws to end the work.
 * @param explain - Turns the store's last failure into the one that is thrown.
 */
export function patientReader(
  store: StoreReader,
  pause: (delayMs: number) => Promise<void>,
  explain = (error: WalrusError): WalrusError => error,
): StoreReader {
  const patiently = async <T>(request: () => Promise<T>): Promise<T> => {
    for (let count = 1; ; count += 1) {
      await pause(count === 1 ? 0 : RETRY_MS);
      try {
        return await request();
      } catch (error) {
        if (!isWalrusError(error) || storeProblemOf(error) === undefined) throw error;
        if (count === REQUEST_COUNT_MAX || !PASSING.includes(storeProblemOf(error)))
          throw explain(error);
      }
    }
  };
  return {
    // Without `onPiece`, which a retry would give the same bytes twice.
    get: (key, range) =>
      patiently(() =>
        store.get(key, range && { position: range.position, sizeBytes: range.sizeBytes }),
      ),
    list: (folder) => patiently(() => store.list(folder)),
  };
}
