/**
 * Tells a cluster's own thinned backups from those of a second writer (C6). A bucket that is
 * replicated without deletions keeps them, although the newest snapshot no longer lists them.
 */
import type { StoreReader } from '../../base/system/objectStore.ts';
import { stampText } from '../tiering/layout.ts';
import type { Stamp } from '../tiering/layout.ts';
import { snapshotAt } from './restorePoints.ts';

interface Histories {
  /** All in the store, and those among them that may be of another writer. Both by index. */
  readonly all: readonly (Stamp & { readonly key: string })[];
  readonly rivals: readonly Stamp[];
  /** Those that the newest snapshot lists. */
  readonly known: readonly Stamp[];
}

/**
 * Returns the last rival that the next snapshot of the known history does not list either.
 * @throws {WalrusError} A `storeError`.
 */
export async function lastRival(
  store: StoreReader,
  { all, rivals, known }: Histories,
): Promise<Stamp | undefined> {
  const own = new Set(known.map(stampText));
  for (const rival of rivals.toReversed()) {
    if (own.has(stampText(rival))) continue;
    const next = all.find((each) => each.index > rival.index && own.has(stampText(each)));
    const state = next === undefined ? 'missing' : await snapshotAt(store, next.key);
    if (typeof state === 'string') return rival;
    for (const each of state.tiering.backups) own.add(stampText(each));
    if (!own.has(stampText(rival))) return rival;
  }
  return undefined;
}
