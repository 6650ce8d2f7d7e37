/** Asks a leaving node about the producers that still use it (ADR 0450). */
import { isWalrusError } from '../../base/errors.ts';
import type { COUNT_FRAGILE_PRODUCERS } from '../../protocol/peer/nodeFacts.ts';
import type { PeerRpc } from './types.ts';

const REQUEST_TIMEOUT_MS = 2000;

/** @returns whether the node counts any, or null if it does not respond. */
export async function askForProducers(
  rpc: PeerRpc,
  address: string,
  api: typeof COUNT_FRAGILE_PRODUCERS,
): Promise<boolean | null> {
  try {
    const { count } = await rpc.call(address, api, null, REQUEST_TIMEOUT_MS);
    return count > 0;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return null;
  }
}
