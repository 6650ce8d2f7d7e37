/** Tells clusters where clients outside of Kubernetes find their nodes. */
import { messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { Applier } from '../apply/applier.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { Observed } from '../observe/types.ts';
import { listenerOrders } from '../plan/listeners.ts';

export interface ListenerKeeperOptions {
  readonly applier: Pick<Applier, 'tellListeners'>;
  readonly logger: Logger;
}

/**
 * What a cluster refuses delays nothing else: the next passes try again.
 * @returns whether something was told, so that the next pass should follow soon.
 * @throws {Deposed}
 */
export async function keepListeners(
  { applier, logger }: ListenerKeeperOptions,
  observed: Observed,
): Promise<boolean> {
  const orders = observed.admin.cluster?.leader.isFresh === true ? listenerOrders(observed) : [];
  for (const order of orders) {
    try {
      await applier.tellListeners(observed, order);
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      const { namespace, name } = observed.cluster.metadata;
      logger.log('info', 'clients outside are not told yet where a node is', {
        cluster: `${namespace}/${name}`,
        ordinal: order.ordinal,
        reason: messageOf(error),
      });
      return false;
    }
  }
  return orders.length > 0;
}
