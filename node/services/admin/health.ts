/** Gathers what `walrus doctor` checks, from inside the cluster. A failure only omits facts. */
import { isWalrusError } from '../../../base/errors.ts';
import type { Facts, NodeFacts } from '../../../protocol/admin/doctor/facts.ts';
import type { ClusterStatus, MemberStatus } from '../../../protocol/admin/types.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { EMPTY } from '../../../protocol/client/codec.ts';
import type { Api } from '../../../protocol/client/codec.ts';
import type { NodeDescription } from '../../../protocol/client/describeNodes.ts';
import { CLUSTER_STATUS, UPGRADE } from '../../../protocol/peer/admin.ts';
import { EVENT_LOOP } from '../../../protocol/peer/eventLoop.ts';
import { NODE_FACTS, REACHED_BOUNDS } from '../../../protocol/peer/nodeFacts.ts';
import { clusterView } from '../../controller/clusterView.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { clusterStatusOf } from './clusterStatus.ts';
import { within } from '../../../base/scheduling/within.ts';

const TIMEOUT_MS = 1500;

type HealthSources = Pick<ServerContext, 'clock' | 'parts'>;

export interface HealthReport {
  readonly status: ClusterStatus;
  /** Empty without a metadata leader. */
  readonly usage: readonly NodeDescription[];
  /** Groups and transactions have ACLs of their own. */
  readonly facts: Omit<Facts, 'groups' | 'transactions'>;
}

/** Turns an expected failure into null. */
export async function orNull<Result>(result: Promise<Result>): Promise<Result | null> {
  try {
    return await result;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return null;
  }
}

/** Asks the metadata leader and each node. Without a leader, uses what this node remembers. */
export async function healthOf(context: HealthSources): Promise<HealthReport> {
  const { parts } = context;
  const address = parts.metadata.leaderAddress;
  const ask = async <Request, Response>(
    api: Api<Request, Response>,
    request: Request,
  ): Promise<Response | null> => {
    if (address === null) return null;
    const response = orNull(parts.rpc.call(address, api, request, TIMEOUT_MS));
    // A call to this node itself has no timeout.
    return (await within(context.clock, TIMEOUT_MS, response)) ? await response : null;
  };
  const [fresh, described, upgrade] = await Promise.all([
    ask(CLUSTER_STATUS, null),
    ask(APIS.DescribeNodes, EMPTY),
    ask(UPGRADE, { finish: false }),
  ]);
  const status = fresh ?? clusterStatusOf(clusterView(parts, 'Memory'));
  const usage = described?.nodes ?? [];
  const facts = {
    addresses: [],
    clientProblem: null,
    httpProblem: null,
    waiting: [],
    leaderId: status.leader.nodeId,
    isStatusFresh: status.leader.isFresh,
    wantedVoters: status.metadataVoters,
    nodes: await Promise.all(status.nodes.map((node) => probe(context, node, status))),
    departures: usage.flatMap(({ nodeId, departure }) =>
      departure === undefined
        ? []
        : { nodeId, copies: departure.openCopies + departure.copies, problem: departure.problem },
    ),
    segments: status.segments,
    replication: status.replication,
    tiering: status.tiering,
    failureDomains: status.failureDomains,
    limits: status.limits,
    unmatchedPrincipals: status.unmatchedPrincipals,
    principalAdvice: status.principalAdvice,
    policyConflicts: status.policyConflicts,
    tooBusyPartitions: status.tooBusyPartitions,
    stalledLinks: status.stalledLinks,
    blockedQueues: status.blockedQueues,
    upgrade,
  };
  return { status, usage, facts };
}

async function probe(
  { clock, parts }: HealthSources,
  node: MemberStatus,
  { leader }: ClusterStatus,
): Promise<NodeFacts> {
  const [own, bounds, eventLoop] = await Promise.all([
    orNull(parts.rpc.call(node.peerAddress, NODE_FACTS, null, TIMEOUT_MS)),
    orNull(parts.rpc.call(node.peerAddress, REACHED_BOUNDS, null, TIMEOUT_MS)),
    orNull(parts.rpc.call(node.peerAddress, EVENT_LOOP, null, TIMEOUT_MS)),
  ]);
  // Unless the leader has just confirmed it, `node.isAlive` may date from before an outage.
  const isHeard = leader.isFresh ? node.isAlive : own !== null;
  const isAlive = leader.nodeId === null ? null : isHeard;
  return {
    ...node,
    isAlive,
    isVoter: node.role === 'Voter',
    status: leader.isFresh ? node : null,
    // Only a client can tell whether the advertised addresses work for it.
    isReachable: isAlive === true || own !== null,
    hasAnswered: own !== null,
    isInOtherCluster: false,
    isDiskReadOnly: null,
    eventLoop,
    reachedBounds: bounds?.names,
    clockAheadMs: own === null ? null : own.wallMs - clock.wallMs(),
  };
}
