/** For tests of what a node responds while it is cut off. */
import type { Machine } from '../sim/simCluster.ts';

/** The node does not close its Kafka connections, as during an upgrade or a long election. */
export function keepClients({ parts }: Machine): void {
  Object.defineProperty(parts?.health, 'isCutOff', { value: false });
}
