/** Collects the traffic counters of all nodes. Callers share a collection. */
import { isWalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import { TRAFFIC } from '../../../protocol/peer/traffic.ts';
import type { TrafficReport } from '../../../protocol/peer/traffic.ts';
import { clusterView } from '../../controller/clusterView.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<
  'controller' | 'health' | 'identity' | 'metadata' | 'raft' | 'rpc' | 'self' | 'session'
>;

const TIMEOUT_MS = 500;
/** Not below the timeout, so that collections do not overlap. */
const REUSE_MS = TIMEOUT_MS;

export interface NodeTraffic extends TrafficReport {
  readonly nodeId: NodeId;
}

export class ClusterTraffic {
  readonly #context: Context;
  #last: { readonly startMs: number; readonly nodes: Promise<NodeTraffic[]> } | null = null;

  constructor(context: Context) {
    this.#context = context;
    const { rpc, identity } = context;
    const boot = `${identity.diskId}-${identity.bootEpoch}`;
    rpc.handle(TRAFFIC, () => ({ boot, ...context.traffic.report() }));
  }

  /** Leaves out nodes that are dead, slow, or of a version without these counters. */
  nodes(): Promise<readonly NodeTraffic[]> {
    const startMs = this.#context.clock.monotonicMs();
    if (this.#last === null || startMs >= this.#last.startMs + REUSE_MS) {
      this.#last = { startMs, nodes: this.#collect() };
    }
    return this.#last.nodes;
  }

  async #collect(): Promise<NodeTraffic[]> {
    const { session, self, rpc } = this.#context;
    const members = [...clusterView(this.#context, 'Memory').members.values()];
    const reports = members.map(async ({ record: { nodeId, peerAddress }, isAlive }) => {
      if (!isAlive && session.isFresh && nodeId !== self.nodeId) return [];
      try {
        return [{ nodeId, ...(await rpc.call(peerAddress, TRAFFIC, {}, TIMEOUT_MS)) }];
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        return [];
      }
    });
    return (await Promise.all(reports)).flat();
  }
}
