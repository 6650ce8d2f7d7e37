/** Has the metadata leader check the tails: the newest records of the backup. */
import { isWalrusError } from '../../base/errors.ts';
import { sizeText } from '../../base/units.ts';
import type { Admin } from '../../client/index.ts';
import type { TailPosition, VerifiedTails } from '../../protocol/admin/tiering.ts';
import { askAdmin } from '../adminPort.ts';
import { askAnyNode } from '../anyNode.ts';

export interface TailTotals {
  bytes: number;
  damage: string | null;
  /** Why they were not verified. It takes the admin API, which the rest of the command does not. */
  problem: string | null;
}

/** Adds to the totals as it goes. */
export async function verifyTails(
  admin: Admin,
  totals: TailTotals,
  signal: AbortSignal,
): Promise<void> {
  const ask = (from: TailPosition | null): Promise<unknown> =>
    askAnyNode(admin, (address) => askAdmin(address, 'POST', '/backup/verify', { from }));
  try {
    let from: TailPosition | null = null;
    do {
      const { sizeBytes, damage, next } = (await ask(from)) as VerifiedTails;
      totals.bytes += sizeBytes;
      totals.damage = damage;
      from = next;
    } while (from !== null && !signal.aborted);
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    if (error.code !== 'FEATURE_UNAVAILABLE') totals.problem = error.message;
  }
}

/** No lines for a cluster without tails. */
export function tailSummary({ bytes, damage }: TailTotals): string[] {
  if (damage !== null) return [`${damage}: a new backup replaces it`];
  return bytes === 0
    ? []
    : [`verified ${sizeText(bytes)} of the backup's newest records: no damage`];
}
