/**
 * Gathers the facts for `walrus doctor` and for the console, so that both reach the same verdict.
 * They differ only in how they reach the nodes. A failure only leaves facts out.
 */
import { redriveGroupOf } from '../base/cluster/letterMarks.ts';
import { withStalls } from '../base/cluster/groupStalls.ts';
import { SCHEMAS_TOPIC } from '../base/cluster/schemaRegistry.ts';
import { orNull } from '../base/orNull.ts';
import { mapAtOnce } from '../base/scheduling/atOnce.ts';
import { within } from '../base/scheduling/within.ts';
import type { ClusterStatus } from '../protocol/admin/types.ts';
import { totalBacklogOf } from '../protocol/client/queues.ts';
import type { Facts, NodeFacts, QueueFacts } from './facts.ts';
import type {
  FactSources,
  GroupSource,
  KnownNode,
  Probe,
  QueueSource,
  RecordSources,
} from './sources.ts';
import { GROUP_COUNT_MAX } from './skipped.ts';

type RecordFacts = Pick<
  Facts,
  | 'groups'
  | 'groupCount'
  | 'queues'
  | 'transactions'
  | 'mirrors'
  | 'departures'
  | 'segments'
  | 'schemaGap'
>;

export async function gatherFacts(sources: FactSources): Promise<Facts> {
  const { status, fallback, concurrency } = sources;
  const leaderId = status?.leader.nodeId ?? fallback?.leaderId ?? null;
  const known = status === null ? (fallback?.nodes ?? []) : knownNodes(status);
  const isStale = status?.leader.isFresh === false;
  const [nodes, records] = await Promise.all([
    mapAtOnce(known, concurrency, async (node) =>
      nodeFacts(node, await sources.probe(node), isStale),
    ),
    // Without a leader, these requests would only wait for one.
    recordFacts(sources, leaderId === null ? {} : sources.records),
  ]);
  const { waiting, ...contact } = sources.contact;
  return {
    ...contact,
    leaderId,
    ...(status === null ? { wantedVoters: null } : statusFacts(status)),
    nodes,
    waiting: waiting.filter(
      ({ nodeId, waitReason }) =>
        waitReason !== undefined || nodes.every((node) => node.nodeId !== nodeId),
    ),
    upgrade: sources.upgrade,
    ...records,
  };
}

function statusFacts(status: ClusterStatus): Pick<Facts, 'wantedVoters'> & Partial<Facts> {
  return {
    wantedVoters: status.metadataVoters,
    failureDomains: status.failureDomains,
    replication: status.replication,
    tiering: status.tiering,
    isStatusFresh: status.leader.isFresh,
    limits: status.limits,
    unmatchedPrincipals: status.unmatchedPrincipals,
    principalAdvice: status.principalAdvice,
    anonymousAcls: status.anonymousAcls,
    policyConflicts: status.policyConflicts,
    tooBusyPartitions: status.tooBusyPartitions,
    storageQuotas: status.storageQuotas,
    stalledLinks: status.stalledLinks,
    topicCount: status.topics,
    blockedQueues: status.blockedQueues,
  };
}

function knownNodes({ nodes, leader }: ClusterStatus): KnownNode[] {
  return nodes.map((node) => ({
    ...addressesOf(node),
    isAlive: leader.nodeId === null ? null : node.isAlive,
    isVoter: node.role === 'Voter',
    status: leader.isFresh ? node : null,
  }));
}

type Addresses = Pick<
  NodeFacts,
  'nodeId' | 'peerAddress' | 'clientAddress' | 'httpAddress' | 'version'
>;

/** Picks what identifies a node from any description of it. */
export function addressesOf(node: Addresses): Addresses {
  const { nodeId, peerAddress, clientAddress, httpAddress, version } = node;
  return { nodeId, peerAddress, clientAddress, httpAddress, version };
}

/** @param isStale - No leader has confirmed the status, so it may date from before an outage. */
function nodeFacts(node: KnownNode, { isReachable, answer }: Probe, isStale: boolean): NodeFacts {
  const isHeard = isReachable || answer !== null;
  return {
    ...node,
    isAlive: isStale && node.isAlive !== null ? isHeard : node.isAlive,
    isReachable,
    hasAnswered: answer !== null,
    ...(answer === null
      ? { isInOtherCluster: false, isDiskReadOnly: null, clockAheadMs: null }
      : {
          isInOtherCluster: answer.isInOtherCluster,
          isDiskReadOnly: answer.own.isDiskReadOnly ?? null,
          setup: answer.own.setup,
          eventLoop: answer.own.eventLoop,
          reachedBounds: answer.own.reachedBounds,
          missingTopics: answer.own.missingTopics,
          droppedBatches: answer.own.droppedBatches,
          clockAheadMs: answer.clockAheadMs,
        }),
  };
}

async function recordFacts(
  { clock, status, concurrency }: FactSources,
  records: RecordSources,
): Promise<RecordFacts> {
  const read = async <Result>(work: Promise<Result> | undefined): Promise<Result | null> => {
    if (work === undefined) return null;
    const { timeoutMs } = records;
    const result = orNull(work);
    return timeoutMs === undefined || (await within(clock, timeoutMs, result)) ? result : null;
  };
  const [groups, queues, transactions, mirrors, nodes, segments, schemaGap] = await Promise.all([
    read(records.groups && groupFacts(records.groups, concurrency)),
    read(queueFacts(records.queues, concurrency)),
    read(records.transactions?.()),
    read(records.mirrors?.()),
    read(records.nodes?.()),
    status?.segments ?? read(records.segments?.()),
    read(confirmSchemaGap(status, records)),
  ]);
  const nowMs = clock.wallMs();
  return {
    segments,
    ...groups,
    groups: groups && withoutRedrives(groups.groups, queues),
    queues,
    ...(schemaGap && { schemaGap }),
    departures: (nodes ?? []).flatMap(({ nodeId, departure }) =>
      departure === undefined
        ? []
        : { nodeId, copies: departure.openCopies + departure.copies, problem: departure.problem },
    ),
    transactions: (transactions ?? []).flatMap((each) =>
      each.startedAtMs === null ? [] : { ...each, ageMs: nowMs - each.startedAtMs },
    ),
    mirrors,
  };
}

/** @returns the gap if the topic still ends with it. */
async function confirmSchemaGap(
  status: ClusterStatus | null,
  { highWatermark }: RecordSources,
): Promise<Facts['schemaGap']> {
  const gap = status?.schemaGap;
  if (gap === undefined || highWatermark === undefined) return undefined;
  return (await highWatermark(SCHEMAS_TOPIC, 0)) === gap.endOffset ? gap : undefined;
}

/** @throws {WalrusError} if the groups cannot be listed. */
async function groupFacts(
  source: GroupSource,
  concurrency: number,
): Promise<Pick<Facts, 'groups' | 'groupCount'>> {
  const all = await source.listGroups();
  const names = all.slice(0, GROUP_COUNT_MAX);
  const found = await mapAtOnce(names, concurrency, async (group) => {
    const value = await orNull(source.describeConsumerGroup(group)); // it may be deleted by now
    return withStalls(value?.offsets ?? [], value?.members?.map(({ reads }) => reads) ?? []).map(
      ({ topic, partition, isBelowStart, lag, unmovedMs, behindMs, stalledMs, isAbandoned }) => ({
        group,
        topic,
        partition,
        isBelowStart: isBelowStart === true,
        lag: lag ?? null,
        unmovedMs: unmovedMs ?? null,
        behindMs,
        stalledMs,
        isAbandoned,
      }),
    );
  });
  return { groups: found.flat(), ...(all.length > names.length && { groupCount: all.length }) };
}

/** The group that tracks a queue's dead letters has no consumers, and the queue reports its lag. */
function withoutRedrives(
  groups: Facts['groups'],
  queues: readonly QueueFacts[] | null,
): Facts['groups'] {
  const trackers = new Set(queues?.map(({ group }) => redriveGroupOf(group)));
  return groups?.filter(({ group }) => !trackers.has(group)) ?? null;
}

/** @throws {WalrusError} if the queues cannot be listed. */
async function queueFacts(
  source: QueueSource | undefined,
  concurrency: number,
): Promise<QueueFacts[] | null> {
  if (source === undefined) return null;
  const names = (await source.listQueues()).slice(0, GROUP_COUNT_MAX);
  return await mapAtOnce(names, concurrency, async (group) => {
    const {
      configs = [],
      partitions = [],
      deadLetters,
    } = (await orNull(source.describeQueue(group))) ?? {};
    const { blockedKeys, overdueMs, runningMs } = totalBacklogOf(partitions);
    const isPaused = configs.some(
      ({ name, value }) => name === 'share.delivery.paused' && value === 'true',
    );
    return { group, isPaused, deadLetters, blockedKeys, overdueMs, runningMs };
  });
}
