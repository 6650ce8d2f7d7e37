/** Reads the facts that `walrus doctor` checks from inside the cluster, for the console. */
import { orNull } from '../../../base/orNull.ts';
import type { Facts } from '../../../doctor/facts.ts';
import { gatherFacts } from '../../../doctor/gather.ts';
import type { KnownNode, Probe, RecordSources } from '../../../doctor/sources.ts';
import type { ClusterStatus } from '../../../protocol/admin/types.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { EMPTY } from '../../../protocol/client/codec.ts';
import type { Api } from '../../../protocol/client/codec.ts';
import type { NodeDescription } from '../../../protocol/client/describeNodes.ts';
import { CLUSTER_STATUS, NODE_STATUS, UPGRADE } from '../../../protocol/peer/admin.ts';
import { NODE_FACTS } from '../../../protocol/peer/nodeFacts.ts';
import { clusterView } from '../../controller/clusterView.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { clusterStatusOf } from './clusterStatus.ts';
import { checkUpgrade } from './upgradeStatus.ts';
import { within } from '../../../base/scheduling/within.ts';

type Used = 'controller' | 'health' | 'metadata' | 'raft' | 'rpc' | 'session';
type Context = Pick<ServerContext<Used>, 'clock' | Used>;

const TIMEOUT_MS = 1500;

export interface HealthReport {
  readonly status: ClusterStatus;
  /** Empty without a metadata leader. */
  readonly usage: readonly NodeDescription[];
  readonly facts: Facts;
}

/**
 * Asks the metadata leader and each node. Without a leader, uses what this node remembers.
 * @param records - Groups, transactions and mirrors, which have ACLs of their own.
 */
export async function healthOf(
  context: Context,
  records: RecordSources = {},
): Promise<HealthReport> {
  const { metadata, rpc } = context;
  const address = metadata.leaderAddress;
  const ask = async <Request, Response>(
    api: Api<Request, Response>,
    request: Request,
  ): Promise<Response | null> => {
    if (address === null) return null;
    const response = orNull(rpc.call(address, api, request, TIMEOUT_MS));
    // A call to this node itself has no timeout.
    return (await within(context.clock, TIMEOUT_MS, response)) ? await response : null;
  };
  const [fresh, described, upgrade] = await Promise.all([
    ask(CLUSTER_STATUS, null),
    ask(APIS.DescribeNodes, EMPTY),
    ask(UPGRADE, { finish: false }),
  ]);
  const status = fresh ?? clusterStatusOf(clusterView(context, 'Memory'));
  const usage = described?.nodes ?? [];
  const facts = await gatherFacts({
    clock: context.clock,
    // An outage must show within one timeout, however many nodes are down.
    concurrency: Infinity,
    contact: { addresses: [], clientProblem: null, httpProblem: null, waiting: [] },
    status,
    records: { ...records, nodes: () => Promise.resolve(usage) },
    probe: (node) => probe(context, node),
    upgrade: upgrade && checkUpgrade(upgrade, metadata.state, false),
  });
  return { status, usage, facts };
}

async function probe({ clock, rpc }: Context, node: KnownNode): Promise<Probe> {
  const ask = <Response>(api: Api<null, Response>): Promise<Response | null> =>
    orNull(rpc.call(node.peerAddress, api, null, TIMEOUT_MS));
  const [clockAheadMs, own] = await Promise.all([
    ask(NODE_FACTS).then((facts) => facts && facts.wallMs - clock.wallMs()),
    rpc.serves(NODE_STATUS) ? ask(NODE_STATUS) : null, // needs the admin API
  ]);
  const hasAnswered = clockAheadMs !== null;
  return {
    // Only a client can tell whether the advertised addresses work for it.
    isReachable: node.status?.isAlive === true || hasAnswered,
    answer: hasAnswered ? { own: own ?? {}, isInOtherCluster: false, clockAheadMs } : null,
  };
}
