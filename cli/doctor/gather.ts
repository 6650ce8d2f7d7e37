/**
 * Gathers the facts for `walrus doctor` from whatever answers: the client port of any node, and the
 * http ports. Each failure only leaves facts out.
 */
import { parseAddress } from '../../base/net/address.ts';
import { isWalrusError, messageOf } from '../../base/errors.ts';
import type { Admin } from '../../client/index.ts';
import type { ClusterStatus, NodeStatus, UpgradeStatus } from '../../protocol/admin/types.ts';
import { askAdmin, askForTime } from '../adminPort.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import { findEarlierRelease } from '../earlierRelease.ts';
import { isReachable } from '../reachable.ts';
import type { Facts, NodeFacts } from '../../protocol/admin/doctor/facts.ts';
import { adminByHttp, groupsOf } from './groups.ts';
import { countSegments } from './segmentCounts.ts';

type ClusterDescription = Awaited<ReturnType<Admin['describeCluster']>>;

const ASKED_AT_ONCE_MAX = 16;
/** How long a node is waited for if the metadata leader has responded, or calls it unwell. */
const STRAGGLER_MS_MAX = 2000;
/** By default, a node's http port is this much above its client port. */
const HTTP_PORT_STEP = 100;

export interface Places {
  /** `host:port` of client ports. */
  readonly addresses: readonly string[];
  /** `host:port` of http ports; none: those that the cluster names, or the usual ones. */
  readonly http: readonly string[];
  readonly admin: () => Promise<Admin>;
}

export async function gatherFacts(places: Places): Promise<Facts> {
  const described = await attempt(async () => (await places.admin()).describeCluster());
  const cluster = described.value;
  const heard = await askNodes(httpAddressesOf(places, cluster), cluster?.clusterId ?? null);
  const { status } = heard;
  const clusterId = clusterIdOf(cluster, status);
  const nodes = await mapAtOnce(knownNodes(cluster, status), ASKED_AT_ONCE_MAX, (node) =>
    lookAt(node, clusterId),
  );
  const leaderId = leaderOf(cluster, status);
  const admin = cluster === null ? null : await places.admin();
  // Without a leader, these requests would only wait for one.
  const records =
    leaderId === null ? { groups: null, departures: [] } : await askForRecords(admin, heard);
  return {
    addresses: places.addresses,
    clientProblem: described.problem,
    httpProblem: heard.problem,
    statusProblem: heard.statusProblem,
    leaderId,
    ...factsIn(status),
    nodes,
    waiting: heard.waiting.filter(
      ({ nodeId, waitReason }) =>
        waitReason !== undefined || nodes.every((node) => node.nodeId !== nodeId),
    ),
    upgrade: heard.upgrade ?? (await upgradeFromRelease(nodes)),
    segments: status?.segments ?? null,
    ...records,
    transactions: await transactionsOf(admin, leaderId),
    mirrors: await mirrorsOf(admin, leaderId),
  };
}

async function mirrorsOf(
  admin: Admin | null,
  leaderId: number | null,
): Promise<Required<Facts>['mirrors']> {
  if (admin === null || leaderId === null) return null;
  return (await attempt(() => admin.listMirrors())).value;
}

async function transactionsOf(
  admin: Admin | null,
  leaderId: number | null,
): Promise<NonNullable<Facts['transactions']>> {
  if (admin === null || leaderId === null) return [];
  const { value } = await attempt(() => admin.listTransactions());
  const nowMs = Date.now();
  return (value ?? []).map((each) => ({ ...each, ageMs: nowMs - (each.startedAtMs ?? nowMs) }));
}

function factsIn(
  status: ClusterStatus | null,
): Pick<
  Facts,
  | 'wantedVoters'
  | 'failureDomains'
  | 'tiering'
  | 'replication'
  | 'limits'
  | 'policyConflicts'
  | 'blockedQueues'
  | 'stalledLinks'
  | 'tooBusyPartitions'
  | 'unmatchedPrincipals'
  | 'principalAdvice'
  | 'isStatusFresh'
> {
  if (status === null) return { wantedVoters: null };
  return {
    wantedVoters: status.metadataVoters,
    failureDomains: status.failureDomains,
    replication: status.replication,
    tiering: status.tiering,
    isStatusFresh: status.leader.isFresh,
    limits: status.limits,
    unmatchedPrincipals: status.unmatchedPrincipals,
    principalAdvice: status.principalAdvice,
    policyConflicts: status.policyConflicts,
    tooBusyPartitions: status.tooBusyPartitions,
    stalledLinks: status.stalledLinks,
    blockedQueues: status.blockedQueues,
  };
}

/** For when the node that was asked, or the metadata leader, is too old to report an upgrade. */
async function upgradeFromRelease(nodes: readonly NodeFacts[]): Promise<UpgradeStatus | null> {
  const earlier = await findEarlierRelease(
    nodes.map((node) => ({ ...node, isAlive: node.hasAnswered })),
  );
  return earlier?.hasUpgradeBegun === true ? earlier.status : null;
}

/** '' if nobody names it. */
function clusterIdOf(cluster: ClusterDescription | null, status: ClusterStatus | null): string {
  return cluster?.clusterId ?? status?.clusterId ?? '';
}

function leaderOf(cluster: ClusterDescription | null, status: ClusterStatus | null): number | null {
  return status?.leader.nodeId ?? cluster?.raft.leader ?? null;
}

/** @param admin - null if no client port answers. */
async function askForRecords(
  admin: Admin | null,
  { status, httpAddress }: Heard,
): Promise<Pick<Facts, 'segments' | 'groups' | 'departures'>> {
  const groups = await attempt(() => groupsOf(admin ?? adminByHttp(httpAddress)));
  const departures = admin === null ? [] : await departuresOf(admin);
  if (status !== null || admin === null) {
    return { segments: status?.segments ?? null, groups: groups.value, departures };
  }
  const segments = await attempt(() => countSegments(admin));
  return { segments: segments.value, groups: groups.value, departures };
}

type Attempt<T> =
  | { readonly value: T; readonly problem: null }
  | { readonly value: null; readonly problem: string };

async function attempt<T>(ask: () => Promise<T>): Promise<Attempt<T>> {
  try {
    return { value: await ask(), problem: null };
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return { value: null, problem: messageOf(error) };
  }
}

function httpAddressesOf(
  { addresses, http }: Places,
  cluster: ClusterDescription | null,
): readonly string[] {
  if (http.length > 0) return http;
  // A node that has restarted without a quorum may know no members.
  if (cluster !== null && cluster.nodes.length > 0)
    return cluster.nodes.map(({ httpAddress }) => httpAddress);
  return addresses.flatMap((address) => {
    const { host, port } = parseAddress(address) ?? { host: '', port: Infinity };
    const name = host.includes(':') ? `[${host}]` : host;
    return port + HTTP_PORT_STEP <= 65_535 ? [`${name}:${port + HTTP_PORT_STEP}`] : [];
  });
}

interface Heard extends Pick<Facts, 'waiting' | 'upgrade'> {
  readonly status: ClusterStatus | null;
  readonly statusProblem: string | null;
  /** Whose status it is; '' without one. */
  readonly httpAddress: string;
  /** Why nobody has answered; null if somebody has. */
  readonly problem: string | null;
}

/** Asks http ports for the cluster, and takes the answer of the metadata leader if there is one. */
async function askNodes(addresses: readonly string[], clusterId: string | null): Promise<Heard> {
  const stragglers = new AbortController();
  const ask = async <T>(address: string, path: string): Promise<T> =>
    (await askForTime(address, 'GET', path, { signal: stragglers.signal })).answer as T;
  const answers = await mapAtOnce(addresses, ASKED_AT_ONCE_MAX, async (httpAddress) => {
    const own = await attempt(() => ask<NodeStatus>(httpAddress, '/node'));
    const isOther = clusterId !== null && own.value !== null && own.value.clusterId !== clusterId;
    if (own.value === null || isOther) return { httpAddress, ...own, status: null };
    const { value: status, problem } = await attempt(() =>
      ask<ClusterStatus>(httpAddress, '/cluster'),
    );
    if (status?.leader.isFresh === true)
      setTimeout(() => stragglers.abort(), STRAGGLER_MS_MAX).unref();
    return { httpAddress, ...own, status, problem };
  });
  const best = bestOf(answers);
  const upgrade = best && (await attempt(() => askAdmin(best.httpAddress, 'GET', '/upgrade')));
  const waiting = answers.flatMap(({ httpAddress, value }) =>
    value?.phase === 'Joining' || value?.phase === 'Registering'
      ? [{ nodeId: value.nodeId, httpAddress, waitReason: value.waitReason, setup: value.setup }]
      : [],
  );
  const hasAnswer = answers.some(({ value }) => value !== null);
  return {
    status: best?.status ?? null,
    httpAddress: best?.httpAddress ?? '',
    upgrade: (upgrade?.value as UpgradeStatus | null | undefined) ?? null,
    waiting,
    statusProblem: statusProblemOf(answers),
    problem: hasAnswer ? null : (answers[0]?.problem ?? 'No HTTP port is known'),
  };
}

/** That of the metadata leader, or else of a node that has reached it, or else of any node. */
function bestOf<Answer extends Pick<Heard, 'status'> & { readonly value: NodeStatus | null }>(
  answers: readonly Answer[],
): Answer | undefined {
  const withStatus = answers.filter(({ status }) => status !== null);
  const fresh = withStatus.filter(({ status }) => status?.leader.isFresh);
  const ofLeader = fresh.find(({ value, status }) => value?.nodeId === status?.leader.nodeId);
  return ofLeader ?? fresh[0] ?? withStatus[0];
}

function statusProblemOf(answers: readonly Pick<Heard, 'status' | 'problem'>[]): string | null {
  if (answers.some(({ status }) => status !== null)) return null;
  return (
    answers.find(({ problem }) => problem !== null)?.problem ??
    'No HTTP port of this cluster is known'
  );
}

type KnownNode = Omit<
  NodeFacts,
  'isReachable' | 'hasAnswered' | 'isInOtherCluster' | 'isDiskReadOnly' | 'clockAheadMs'
>;

/** The nodes as the metadata leader sees them, or else as the node that has answered does. */
function knownNodes(
  cluster: ClusterDescription | null,
  status: ClusterStatus | null,
): readonly KnownNode[] {
  if (status !== null) {
    const { isFresh, nodeId: leader } = status.leader;
    return status.nodes.map((node) => ({
      ...addressesOf(node),
      isAlive: leader === null ? null : node.isAlive,
      isVoter: node.role === 'Voter',
      status: isFresh ? node : null,
    }));
  }
  if (cluster === null) return [];
  const { voters, leader } = cluster.raft;
  return cluster.nodes.map((node) => ({
    ...addressesOf(node),
    isAlive: leader === undefined ? null : node.isAlive,
    isVoter: voters.some(({ nodeId }) => nodeId === node.nodeId),
    status: null,
  }));
}

type Addresses = Pick<
  NodeFacts,
  'nodeId' | 'peerAddress' | 'clientAddress' | 'httpAddress' | 'version'
>;

function addressesOf(node: Addresses): Addresses {
  const { nodeId, peerAddress, clientAddress, httpAddress, version } = node;
  return { nodeId, peerAddress, clientAddress, httpAddress, version };
}

function timeoutFor({ isAlive, status }: KnownNode): { signal?: AbortSignal } {
  const isUnwell = isAlive === false || status?.degraded !== undefined;
  return isUnwell ? { signal: AbortSignal.timeout(STRAGGLER_MS_MAX) } : {};
}

/** Looks at a node from here. */
async function lookAt(node: KnownNode, clusterId: string): Promise<NodeFacts> {
  const startMs = Date.now();
  const [isOpen, { value }] = await Promise.all([
    isReachable(node.clientAddress, timeoutFor(node)),
    attempt(() => askForTime(node.httpAddress, 'GET', '/node', timeoutFor(node))),
  ]);
  const own = value?.answer as NodeStatus | undefined;
  // At an address that several hosts have, such as 127.0.0.1, another node may answer.
  if (value === null || own?.nodeId !== node.nodeId) {
    return {
      ...node,
      isReachable: isOpen,
      hasAnswered: false,
      isInOtherCluster: false,
      isDiskReadOnly: null,
      clockAheadMs: null,
    };
  }
  const aheadMs = value.wallMs - (startMs + Date.now()) / 2;
  return {
    ...node,
    isReachable: isOpen,
    hasAnswered: true,
    isInOtherCluster: own.clusterId !== '' && own.clusterId !== clusterId,
    isDiskReadOnly: own.isDiskReadOnly,
    setup: own.setup,
    eventLoop: own.eventLoop,
    reachedBounds: own.reachedBounds,
    clockAheadMs: Number.isNaN(aheadMs) ? null : aheadMs,
  };
}

async function departuresOf(admin: Admin): Promise<Facts['departures']> {
  const { value } = await attempt(() => admin.describeNodes());
  return (value?.nodes ?? []).flatMap(({ nodeId, departure }) => {
    if (departure === undefined) return [];
    const { openCopies, copies, problem } = departure;
    return [{ nodeId, copies: openCopies + copies, problem }];
  });
}
