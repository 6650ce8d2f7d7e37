/** Prepares a trial with Kafka's protocol, so that both products get the same one. */
import { assert, assertDefined } from '../../../base/assert.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { retry } from '../../../scripts/tools/wait.ts';
import { Wire } from '../../kafka/wire.ts';
import type { ApiName, Request, Response } from '../../kafka/wire.ts';
import type { Target } from './faults.ts';
import { PARTITION_COUNT } from './flow.ts';
import type { Host } from './hosts.ts';

const READY_MS_MAX = 120_000;
const RETRY_MS = 250;
const CANDIDATE_COUNT = 64;
const GROUP_RESOURCE = 32;

/** What one application uses. */
export interface Names {
  /** The prefix of its topics. */
  readonly topic: string;
  readonly group: string;
  readonly workers: string;
  readonly transactionalId: string;
}

async function send<Name extends ApiName>(
  host: Host,
  name: Name,
  version: number,
  request: Request<Name>,
): Promise<Response<Name>> {
  const wire = new Wire();
  return await wire.send(host.clientAddress, name, version, request).finally(() => wire.close());
}

/** Retries a step while the cluster starts, or recovers from the previous fault. */
function whenReady<Result>(step: () => Promise<Result>): Promise<Result> {
  return retry('the cluster is ready', { deadlineMs: READY_MS_MAX, everyMs: RETRY_MS }, step);
}

/** Waits until the cluster is complete. @returns the node id of its metadata leader. */
export function metadataLeader(hosts: readonly Host[]): Promise<number> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const seenBy = async (host: Host): Promise<number> => {
    const { brokers } = await send(host, 'Metadata', 9, { topics: [] });
    assert(brokers.length === hosts.length, 'All nodes must be up');
    const quorum = (await send(host, 'DescribeQuorum', 0, { topics })).topics[0]?.partitions[0];
    assert(quorum?.currentVoters.length === hosts.length, 'All nodes must vote');
    return quorum.leaderId;
  };
  return whenReady(async () => {
    const [leaderId = -1, ...rivals] = new Set(await Promise.all(hosts.map(seenBy)));
    assert(leaderId > 0 && rivals.length === 0, 'All nodes must know the leader');
    return leaderId;
  });
}

export async function chooseTarget(hosts: readonly Host[], hitsLeader: boolean): Promise<Target> {
  const leaderId = await metadataLeader(hosts);
  const rank = ({ nodeId }: Host): number => Number(nodeId === leaderId);
  const leaderLast = hosts.toSorted((a, b) => rank(a) - rank(b));
  const victim = assertDefined(leaderLast.at(hitsLeader ? -1 : 0), 'There are hosts');
  return { victim, others: leaderLast.filter((host) => host !== victim) };
}

/** Waits until all of Kafka's replicas are in sync, and the preferred ones lead. */
export function restoreLeaders(host: Host): Promise<void> {
  return whenReady(async () => {
    await send(host, 'ElectLeaders', 2, { electionType: 0, topicPartitions: null });
    const { topics } = await send(host, 'Metadata', 9, { topics: null });
    for (const { leaderId, replicaNodes, isrNodes } of topics.flatMap((each) => each.partitions)) {
      assert(isrNodes.length === replicaNodes.length, 'All replicas must be in sync');
      assert(leaderId === replicaNodes[0], 'The preferred replicas must lead');
    }
  });
}

/**
 * Waits until a new cluster places leaders on every node. A node votes before its first heartbeat,
 * and would make up for the topics that it has missed by leading all of a later one.
 */
export async function awaitPlacement(host: Host, nodeCount: number): Promise<void> {
  const existing = await whenReady(() => send(host, 'Metadata', 9, { topics: null }));
  if (existing.topics.some(({ isInternal }) => !isInternal)) return;
  await whenReady(async () => {
    const name = 'placement';
    const topics = [{ name, numPartitions: PARTITION_COUNT, replicationFactor: 3 }];
    await send(host, 'CreateTopics', 5, { topics });
    const found = await send(host, 'Metadata', 9, { topics, allowAutoTopicCreation: false });
    await send(host, 'DeleteTopics', 4, { topicNames: [name] });
    const leaders = new Set(found.topics[0]?.partitions.map(({ leaderId }) => leaderId));
    assert(leaders.size === nodeCount, 'All nodes must lead partitions');
  });
}

/** Creates a topic, and waits until the victim leads a part of it. */
export function createTopic(victim: Host, name: string): Promise<void> {
  return whenReady(async () => {
    const topics = [{ name, numPartitions: PARTITION_COUNT, replicationFactor: 3 }];
    await send(victim, 'CreateTopics', 5, { topics });
    const found = await send(victim, 'Metadata', 9, { topics, allowAutoTopicCreation: false });
    const leaders = found.topics[0]?.partitions.map(({ leaderId }) => leaderId) ?? [];
    assert(leaders.includes(victim.nodeId), `The victim must lead a partition of ${name}`);
  });
}

/** Creates the topics of an application, and finds groups that the victim coordinates. */
export async function prepareNames(victim: Host, topic: string): Promise<Names> {
  for (const flow of ['records', 'transactions']) await createTopic(victim, `${topic}.${flow}`);
  const find = (kind: string): Promise<string> =>
    whenReady(async () => {
      const { coordinators } = await send(victim, 'FindCoordinator', 4, {
        coordinatorKeys: Array.from({ length: CANDIDATE_COUNT }, (_, i) => `${topic}-${kind}-${i}`),
      });
      const found = coordinators.find(({ nodeId }) => nodeId === victim.nodeId);
      return assertDefined(found, `The victim must coordinate a group of ${topic}`).key;
    });
  const workers = await find('workers');
  await whenReady(async () => {
    const configs = [{ name: 'share.auto.offset.reset', value: 'earliest' }];
    const resources = [{ resourceType: GROUP_RESOURCE, resourceName: workers, configs }];
    const { responses } = await send(victim, 'IncrementalAlterConfigs', 1, { resources });
    assert(responses[0]?.errorCode === KAFKA_ERROR.NONE, 'The queue must accept its configs');
  });
  return { topic, workers, group: await find('group'), transactionalId: topic };
}
