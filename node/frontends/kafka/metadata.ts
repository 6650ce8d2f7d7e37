/** Metadata: the addresses of nodes for clients, the topics, and who leads each partition. */
import { parseAddress } from '../../../base/net/address.ts';
import type { MetadataResponse } from '../../../protocol/client/metadata.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { NO_UUID } from '../../../protocol/kafka/fields.ts';
import type { describeCluster as clusterApi } from '../../../protocol/kafka/messages/describeCluster.ts';
import type { metadata as api } from '../../../protocol/kafka/messages/metadata.ts';
import { nameProblem } from '../../../protocol/topicName.ts';
import type { TopicLayout, TopicView } from '../../services/topicView.ts';
import { authorizedOperations } from './aclOperations.ts';
import { autoCreateTopics } from './autoCreate.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Request = RequestOf<typeof api>;
type Response = ResponseOf<typeof api>;
type Wanted = NonNullable<Request['topics']>[number];
type Topic = NonNullable<Response['topics']>[number];

/** From this version on, a topic in a response may have an id alone. */
const FIRST_WITHOUT_NAMES = 12;

const NO_LEADER = -1;
const UNKNOWN_EPOCH = -1;

/** The `endpointType` of brokers (KIP-919). */
const BROKER_ENDPOINT = 1;
const CONTROLLER_ENDPOINT = 2;

export async function metadata(request: Request, call: KafkaCall): Promise<Response> {
  const { services, principal, version } = call;
  const wanted = version === 0 && request.topics?.length === 0 ? null : request.topics;
  const { views, failed } =
    wanted === null
      ? { views: services.topics.list(principal), failed: [] }
      : await resolve(wanted, request, call);
  const { brokers, aliveIds } = await brokersOf(call);
  const topics = views.map((view): Topic => {
    const layout = view.layout();
    if (layout === undefined) return missingTopic(view.name);
    return {
      ...topicOf(layout, aliveIds, call),
      ...(request.includeTopicAuthorizedOperations && {
        topicAuthorizedOperations: authorizedOperations(call, 'topic', view.name),
      }),
    };
  });
  const listed = withoutUnfit(brokers, topics, call);
  return {
    brokers: listed,
    ...clusterOf(request, listed, call),
    clusterId: services.node.clusterId,
    topics: [...topics, ...failed],
  };
}

/** Clients send some requests to any listed broker. */
function withoutUnfit(
  brokers: readonly Broker[],
  topics: readonly Topic[],
  { services }: KafkaCall,
): readonly Broker[] {
  const leads = (nodeId: number): boolean =>
    topics.some(({ partitions = [] }) => partitions.some(({ leaderId }) => leaderId === nodeId));
  const isUnfit = (id: number): boolean =>
    services.node.isDegraded(id) || services.node.hasStopped(id);
  const kept = brokers.filter(({ nodeId }) => !isUnfit(nodeId) || leads(nodeId));
  return kept.length > 0 ? kept : brokers;
}

function missingTopic(name: string): Topic {
  const { UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC } = KAFKA_ERROR;
  return {
    name,
    errorCode: nameProblem(name) === null ? UNKNOWN_TOPIC_OR_PARTITION : INVALID_TOPIC,
  };
}

function clusterOf(
  request: { readonly includeClusterAuthorizedOperations: boolean },
  brokers: readonly Broker[],
  call: KafkaCall,
): { controllerId: number; clusterAuthorizedOperations?: number } {
  const { node } = call.services;
  const standIn = node.isDegraded(node.nodeId) ? brokers[0] : undefined;
  return {
    controllerId: (standIn ?? node).nodeId, // any node takes admin requests
    ...(request.includeClusterAuthorizedOperations && {
      clusterAuthorizedOperations: authorizedOperations(call, 'cluster', ''),
    }),
  };
}

/** Looks up the topics of a request, and creates missing ones if that is allowed. */
async function resolve(
  wanted: readonly Wanted[],
  { allowAutoTopicCreation }: Request,
  call: KafkaCall,
): Promise<{ readonly views: readonly TopicView[]; readonly failed: readonly Topic[] }> {
  const distinct = new Map(wanted.map((each) => [`${each.topicId} ${each.name ?? ''}`, each]));
  const found = await Promise.all([...distinct.values()].map((each) => lookUp(each, call)));
  const views = new Map(found.filter((each) => 'layout' in each).map((view) => [view.name, view]));
  const missing = [...views.values()].filter((view) => !view.isKnown()).map(({ name }) => name);
  const notCreated = await autoCreateTopics(allowAutoTopicCreation ? missing : [], call);
  return {
    views: [...views.values()].filter(({ name }) => !notCreated.has(name)),
    failed: [
      ...[...notCreated].map(([name, errorCode]) => ({ name, errorCode })),
      ...found.filter((each) => !('layout' in each)),
    ],
  };
}

/** @returns the topic, once this node knows whether it exists, or its failure. */
async function lookUp({ name, topicId }: Wanted, call: KafkaCall): Promise<TopicView | Topic> {
  const { node, topics } = call.services;
  // The Java client sends an empty name with an id.
  const isById = name === null || topicId !== NO_UUID;
  const noName = call.version < FIRST_WITHOUT_NAMES ? '' : null;
  const named = isById ? { name: noName, topicId } : { name };
  try {
    const found = isById ? await node.topicIds.find(topicId) : name;
    if (found === undefined) return { ...named, errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_ID };
    const view = topics.view(call.principal, found);
    if (!view.isKnown()) await node.barrier();
    return view;
  } catch (error) {
    return { ...named, errorCode: failureOf(call, error).errorCode };
  }
}

interface Broker {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

function brokerOf({ nodeId, clientAddress, zone }: MetadataResponse['nodes'][number]): Broker {
  const address = parseAddress(clientAddress) ?? { host: '', port: 0 };
  return { nodeId, ...address, rack: zone === '' ? null : zone };
}

/** The nodes that clients can connect to. */
async function brokersOf({ services, principal }: KafkaCall): Promise<{
  readonly brokers: readonly Broker[];
  readonly aliveIds: ReadonlySet<number>;
  readonly all: readonly Broker[];
}> {
  const answer = await services.topics.metadata(principal, { topics: [] });
  const self = services.node.nodeId;
  const alive = answer.nodes.filter(
    ({ nodeId }) => nodeId === self || !services.node.isDown(nodeId),
  );
  return {
    all: answer.nodes.map(brokerOf),
    brokers: alive.map(brokerOf),
    aliveIds: new Set(
      alive.map(({ nodeId }) => nodeId).filter((id) => !services.node.hasStopped(id)),
    ),
  };
}

/** DescribeCluster: the same without topics. */
export async function describeCluster(
  request: RequestOf<typeof clusterApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof clusterApi>> {
  if (request.endpointType !== BROKER_ENDPOINT) {
    const { MISMATCHED_ENDPOINT_TYPE, UNSUPPORTED_ENDPOINT_TYPE } = KAFKA_ERROR;
    const isKnown = request.endpointType === CONTROLLER_ENDPOINT;
    return {
      errorCode: isKnown ? MISMATCHED_ENDPOINT_TYPE : UNSUPPORTED_ENDPOINT_TYPE,
      errorMessage: 'Walrus has no separate controller endpoint: use --bootstrap-server',
    };
  }
  const { aliveIds, all } = await brokersOf(call);
  return {
    ...clusterOf(request, [], call),
    clusterId: call.services.node.clusterId,
    brokers: all
      .map(({ nodeId, ...place }) => ({
        brokerId: nodeId,
        ...place,
        isFenced: !aliveIds.has(nodeId),
      }))
      .filter(({ isFenced }) => !isFenced || request.includeFencedBrokers),
  };
}

function topicOf(
  { name, topicId, partitions }: TopicLayout,
  aliveIds: ReadonlySet<number>,
  call: KafkaCall,
): Topic {
  return {
    name,
    topicId: call.services.node.topicIds.idOf(topicId),
    partitions: partitions.map(
      ({ partition, leaderEpoch, advertisedLeader, replicaNodes, inSyncNodes }) => ({
        partitionIndex: partition,
        errorCode: advertisedLeader === null ? KAFKA_ERROR.LEADER_NOT_AVAILABLE : KAFKA_ERROR.NONE,
        leaderId: advertisedLeader ?? NO_LEADER,
        leaderEpoch: hidesEpochOf(advertisedLeader, call) ? UNKNOWN_EPOCH : leaderEpoch,
        replicaNodes,
        isrNodes: inSyncNodes.filter((id) => aliveIds.has(id)),
        offlineReplicas: replicaNodes.filter((id) => !aliveIds.has(id)),
      }),
    ),
  };
}

/**
 * A newer epoch makes librdkafka queue a validation for the leader. If that node has crashed and
 * then leaves the list of brokers, the consumer can deadlock (ADR 0480).
 */
function hidesEpochOf(leaderId: number | null, { services, session }: KafkaCall): boolean {
  if (leaderId === null || !session.quirks.has('deadlocksOnDeadLeader')) return false;
  return services.node.isUnreachable(leaderId);
}
