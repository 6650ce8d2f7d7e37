/** Reads the facts for `walrus doctor` from whichever client port and HTTP ports answer. */
import { isWalrusError, messageOf } from '../../base/errors.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { parseAddress } from '../../base/net/address.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Admin } from '../../client/index.ts';
import type { Facts } from '../../doctor/facts.ts';
import { addressesOf } from '../../doctor/gather.ts';
import type { FactSources, KnownNode, Probe, RecordSources } from '../../doctor/sources.ts';
import type { ClusterStatus, NodeStatus, UpgradeStatus } from '../../protocol/admin/types.ts';
import { askAdmin, askForTime } from '../adminPort.ts';
import { isReachable } from '../reachable.ts';
import { adminByHttp } from './groups.ts';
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

/** Finds the cluster. @returns how to ask it for the rest. */
export async function portSources(places: Places, clock: Clock): Promise<FactSources> {
  const described = await attempt(async () => (await places.admin()).describeCluster());
  const cluster = described.value;
  const heard = await askNodes(httpAddressesOf(places, cluster), cluster?.clusterId ?? null);
  const { status } = heard;
  const clusterId = cluster?.clusterId ?? status?.clusterId ?? '';
  return {
    clock,
    concurrency: ASKED_AT_ONCE_MAX,
    contact: {
      addresses: places.addresses,
      clientProblem: described.problem,
      clientErrorCode: described.code,
      httpProblem: heard.problem,
      statusProblem: heard.statusProblem,
      waiting: heard.waiting,
    },
    status,
    fallback: cluster === null ? undefined : membersOf(cluster),
    records:
      cluster === null
        ? { groups: adminByHttp(heard.httpAddress) }
        : recordsOf(await places.admin()),
    probe: (node) => probe(node, clusterId),
    upgrade: heard.upgrade,
  };
}

function recordsOf(admin: Admin): RecordSources {
  return {
    groups: admin,
    queues: admin,
    transactions: () => admin.listTransactions(),
    mirrors: () => admin.listMirrors(),
    nodes: async () => (await admin.describeNodes()).nodes,
    highWatermark: (topic, partition) => admin.offsetAt(topic, partition, 'latest'),
    segments: () => countSegments(admin),
  };
}

type Attempt<T> =
  | { readonly value: T; readonly problem: null; readonly code?: undefined }
  | { readonly value: null; readonly problem: string; readonly code: ErrorCode };

async function attempt<T>(ask: () => Promise<T>): Promise<Attempt<T>> {
  try {
    return { value: await ask(), problem: null };
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return { value: null, problem: messageOf(error), code: error.code };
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
      ? [
          {
            nodeId: value.nodeId,
            httpAddress,
            waitReason: value.waitReason ?? value.versionProblem,
            isBesideOlder: value.versionProblem !== undefined,
            restoreProgress: value.restoreProgress,
            setup: value.setup,
          },
        ]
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

function membersOf({ nodes, raft }: ClusterDescription): FactSources['fallback'] {
  return {
    leaderId: raft.leader ?? null,
    nodes: nodes.map((node) => ({
      ...addressesOf(node),
      isAlive: raft.leader === undefined ? null : node.isAlive,
      isVoter: raft.voters.some(({ nodeId }) => nodeId === node.nodeId),
      status: null,
    })),
  };
}

function timeoutFor({ isAlive, status }: KnownNode): { signal?: AbortSignal } {
  const isUnwell = isAlive === false || status?.degraded !== undefined;
  return isUnwell ? { signal: AbortSignal.timeout(STRAGGLER_MS_MAX) } : {};
}

/** Looks at a node from here. */
async function probe(node: KnownNode, clusterId: string): Promise<Probe> {
  const startMs = Date.now();
  const [isOpen, { value }] = await Promise.all([
    isReachable(node.clientAddress, timeoutFor(node)),
    attempt(() => askForTime(node.httpAddress, 'GET', '/node', timeoutFor(node))),
  ]);
  const own = value?.answer as NodeStatus | undefined;
  // At an address that several hosts have, such as 127.0.0.1, another node may answer.
  if (value === null || own?.nodeId !== node.nodeId) return { isReachable: isOpen, answer: null };
  const aheadMs = value.wallMs - (startMs + Date.now()) / 2;
  const answer = {
    own,
    isInOtherCluster: own.clusterId !== '' && own.clusterId !== clusterId,
    clockAheadMs: Number.isNaN(aheadMs) ? null : aheadMs,
  };
  return { isReachable: isOpen, answer };
}
