/**
 * A node that starts tells the cluster where clients of its further listeners find it. It keeps
 * what the admin API has set for listeners whose address is not in its settings, and forgets
 * listeners that it no longer has.
 */
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { ListenerAddress } from '../../base/net/listeners.ts';
import type { Logger } from '../../base/system/log.ts';
import type { NodeId } from '../../base/units.ts';
import type { MetadataService } from '../metadata/types.ts';

const RETRY_MS = 1000;

export interface OwnListeners {
  readonly nodeId: NodeId;
  /** The names of the listeners that the node has. */
  readonly names: readonly string[];
  /** From its settings. */
  readonly addresses: readonly ListenerAddress[];
}

interface World {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: MetadataService;
}

/**
 * Resolves once the metadata has the addresses, which may have to wait until all nodes know them
 * (base/cluster/features.ts).
 */
export async function announceListeners(own: OwnListeners, world: World): Promise<void> {
  const { clock, logger, metadata } = world;
  const { nodeId } = own;
  for (let lastWhy = ''; ;) {
    const stored = metadata.state.listenerAddresses.get(nodeId) ?? [];
    const addresses = addressesOf(own, stored);
    if (isSame(stored, addresses)) return;
    const why = await problemOf(
      metadata.propose({ type: 'SetListenerAddresses', nodeId, addresses }),
    );
    if (why === null) return;
    if (why !== lastWhy) logger.log('info', 'cannot advertise the listeners yet', { why });
    lastWhy = why;
    await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
  }
}

function addressesOf(
  { names, addresses }: OwnListeners,
  stored: readonly ListenerAddress[],
): readonly ListenerAddress[] {
  const isKept = ({ listener }: ListenerAddress): boolean =>
    names.includes(listener) && !addresses.some((each) => each.listener === listener);
  return [...stored.filter(isKept), ...addresses];
}

function isSame(some: readonly ListenerAddress[], others: readonly ListenerAddress[]): boolean {
  const has = ({ listener, address }: ListenerAddress): boolean =>
    others.some((other) => other.listener === listener && other.address === address);
  return some.length === others.length && some.every(has);
}

/** Why a proposal had no effect, as far as is known; null if it had. */
async function problemOf(proposal: ReturnType<MetadataService['propose']>): Promise<string | null> {
  try {
    const result = await proposal;
    return result.ok ? null : result.message;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return error.message;
  }
}
