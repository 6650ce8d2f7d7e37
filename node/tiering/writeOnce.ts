/** Writes that also work in a store that rejects overwrites (ADR 0312). */
import { bytesEqual, concatBytes } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { storeProblemOf } from '../../base/system/objectStore.ts';
import type { ObjectStore } from '../../base/system/objectStore.ts';

/**
 * Succeeds if the store has this content afterwards. A retry is an overwrite if only the response
 * to the first attempt was lost.
 * @throws {WalrusError} The `storeError` of the put.
 */
export async function putOnce(
  store: ObjectStore,
  key: string,
  pieces: readonly Uint8Array[],
): Promise<void> {
  try {
    await store.put(key, pieces);
  } catch (error) {
    const stored = mayRejectOverwrite(error) ? await store.get(key).catch(ignored) : null;
    if (stored === null || !bytesEqual(concatBytes(stored), concatBytes(pieces))) throw error;
  }
}

/**
 * Shows that this node may write, by writing the marker. If that is rejected, it writes a spare
 * object, which stays where deletions are rejected too.
 * @param keys - `spare` is an unused key; null if the marker is missing, and so must be written.
 * @throws {WalrusError} A `storeError`.
 */
export async function proveWritable(
  store: ObjectStore,
  keys: { readonly marker: string; readonly spare: string | null },
  content: readonly Uint8Array[],
): Promise<void> {
  try {
    await store.put(keys.marker, content);
  } catch (error) {
    if (keys.spare === null || !mayRejectOverwrite(error)) throw error;
    await store.put(keys.spare, [new Uint8Array(1)]);
    await store.delete([keys.spare]).catch(ignored);
  }
}

/** Stores have no common error code for it. */
function mayRejectOverwrite(error: unknown): boolean {
  const problem = isWalrusError(error) ? storeProblemOf(error) : undefined;
  return problem === 'AccessDenied' || problem === 'Failed';
}

function ignored(error: unknown): null {
  if (!isWalrusError(error)) throw error;
  return null;
}
