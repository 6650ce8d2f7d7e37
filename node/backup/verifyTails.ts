/** Downloads the tails that the next cut builds on, a few per request and the newest first. */
import { isWalrusError } from '../../base/errors.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import type { TailPosition, VerifiedTails } from '../../protocol/admin/tiering.ts';
import type { Metadata } from '../state/types.ts';
import type { Coverage } from './coverage.ts';
import { TailReader } from './tailReader.ts';

const TAILS_AT_ONCE = 2;

export const NO_TAILS: VerifiedTails = { sizeBytes: 0, damage: null, next: null };

/** @throws {WalrusError} A `storeError`. */
export async function verifyTails(
  store: StoreReader,
  state: Metadata,
  manifest: Coverage,
  from: TailPosition | null,
): Promise<VerifiedTails> {
  const reader = new TailReader(store, { state, manifest, clusterId: state.clusterId });
  // Meanwhile, cuts come and go, but each with all of its tails.
  const left = [
    ...manifest.tails.filter(({ cut }) => cut < (from?.cut ?? Infinity)),
    ...manifest.tails.filter(({ cut }) => cut === from?.cut).slice(0, from?.count),
  ];
  const due = left.splice(-TAILS_AT_ONCE);
  const cut = left.at(-1)?.cut;
  const count = left.filter((each) => each.cut === cut).length;
  try {
    const pieces = await Promise.all(
      due.map(async (each) => await reader.read(await reader.piecesOf(each))),
    );
    const sizeBytes = pieces.flat().reduce((sum, each) => sum + each.sizeBytes, 0);
    return { sizeBytes, damage: null, next: cut === undefined ? null : { cut, count } };
  } catch (error) {
    if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
    return { sizeBytes: 0, damage: error.message, next: null };
  }
}
