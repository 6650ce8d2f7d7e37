/** The health and the traffic of the cluster. */
import { diagnose } from '../../../../doctor/diagnose.ts';
import { skippedChecks } from '../../../../doctor/skipped.ts';
import type { RecordSources } from '../../../../doctor/sources.ts';
import type { TieringStatus } from '../../../../protocol/admin/tiering.ts';
import type { MemberStatus } from '../../../../protocol/admin/types.ts';
import { CLUSTER, TRAFFIC } from '../../../../protocol/http/cluster.ts';
import type { Cluster } from '../../../../protocol/http/cluster.ts';
import { LOAD } from '../../../../protocol/http/load.ts';
import type { HealthReport } from '../../../services/admin/health.ts';
import type { Call } from '../call.ts';
import { route } from '../route.ts';

const MOVE_COUNT_MAX = 100;
/** Groups and transactions need leaders, and an outage must show without waiting for those. */
const READER_FACTS_MS_MAX = 2000;

export const CLUSTER_ROUTES = {
  describeCluster: route({
    method: 'GET',
    path: '/cluster',
    summary: 'Describes health, nodes, disks and replica moves.',
    response: CLUSTER,
    handle: describeCluster,
  }),
  describeLoad: route({
    method: 'GET',
    path: '/load',
    summary: "Returns each node's load, the busiest partitions and the recent moves.",
    response: LOAD,
    handle: ({ services, principal }) => services.cluster.load(principal),
  }),
  describeTraffic: route({
    method: 'GET',
    path: '/traffic',
    summary: 'Returns the cumulative traffic counters of each node, and the size of each topic.',
    response: TRAFFIC,
    async handle({ services, principal }) {
      const { nodes, latencyBoundsMs, sizes } = await services.traffic.describe(principal);
      return {
        nodes,
        latencyBoundsMs,
        sizes: sizes.map(({ topic, sizeBytes, remoteBytes }) => ({
          topic,
          sizeBytes,
          remoteBytes,
        })),
      };
    },
  }),
};

async function describeCluster(call: Call): Promise<Cluster> {
  const view = call.services.cluster.view(call.principal);
  const health = await view.health(recordSources(call));
  const { status, facts } = health;
  const moves = view
    .placements(null)
    .flatMap(({ topic, partition, move }) =>
      move === undefined ? [] : { topic, partition, adding: move.adding, removing: move.removing },
    );
  return {
    clusterId: status.clusterId,
    metadataLeader: status.leader.nodeId,
    topicCount: status.topics,
    partitionCount: status.segments.open + status.segments.recovering,
    findings: diagnose(facts),
    skipped: skippedChecks(facts, call.services.access.isLimited(call.principal)),
    nodes: status.nodes.map((node) => nodeOf(node, health)),
    tiering: status.tiering === undefined ? null : tieringOf(status.tiering),
    moveCount: moves.length,
    moves: moves.slice(0, MOVE_COUNT_MAX),
  };
}

function tieringOf(status: TieringStatus): Cluster['tiering'] {
  const { location, localBytes, remoteBytes, pendingBytes, oldestPendingMs, backup } = status;
  return {
    location,
    localBytes,
    remoteBytes,
    pendingBytes,
    oldestPendingMs,
    lastBackupAtMs: backup.restorableAtMs,
    // Until the store is in use, the survey counts every topic.
    excludedTopicCount: status.isEnabled ? status.excludedTopicCount : 0,
  };
}

function recordSources({ services, principal }: Call): RecordSources {
  return {
    timeoutMs: READER_FACTS_MS_MAX,
    transactions: () => services.transactions.list(principal, 'all'),
    mirrors: () => services.mirrors.list(principal),
    queues: {
      // As for groups below.
      listQueues: async () =>
        (await services.queueAdmin.list(principal)).groups.filter((name) =>
          services.access.operations(principal, 'group', name).includes('Describe'),
        ),
      describeQueue: async (group) => ({
        ...(await services.queueAdmin.describe(principal, group)),
        deadLetters: await services.deadLetters.count(principal, group),
      }),
    },
    async highWatermark(topic, partition) {
      // As for groups below.
      if (!services.access.operations(principal, 'topic', topic).includes('Describe')) return -1;
      const offsets = services.fetch.offsets(principal, { topic, partition });
      return (await offsets.at({ type: 'latest' })).offset;
    },
    groups: {
      listGroups: async () => (await services.groups.list(principal)).groups,
      async describeConsumerGroup(name) {
        // Otherwise, the audit log would show denials of requests that nobody made.
        if (services.access.operations(principal, 'group', name).length === 0)
          return { offsets: [] };
        const { offsets, members } = await services.groups.describe(principal, name);
        return { offsets, members };
      },
    },
  };
}

function nodeOf(node: MemberStatus, health: HealthReport): Cluster['nodes'][number] {
  const { nodeId, zone, version, clientAddress, httpAddress, ledSegments, replicas } = node;
  const { usedBytes = null, freeBytes = null } =
    health.usage.find((each) => each.nodeId === nodeId) ?? {};
  return {
    nodeId,
    zone,
    version,
    clientAddress,
    httpAddress,
    state: stateOf(node, health),
    isDegraded: node.degraded !== undefined,
    isVoter: node.role === 'Voter',
    ledSegments,
    replicas,
    usedBytes,
    freeBytes,
  };
}

function stateOf(
  { nodeId, isDraining, isCaughtUp }: MemberStatus,
  { facts, status }: HealthReport,
): Cluster['nodes'][number]['state'] {
  if (!facts.nodes.some((each) => each.nodeId === nodeId && (each.isAlive ?? each.hasAnswered)))
    return 'down';
  if (facts.departures.some((each) => each.nodeId === nodeId)) return 'leaving';
  if (isDraining) return 'draining';
  return isCaughtUp || !status.leader.isFresh ? 'up' : 'catching up';
}
