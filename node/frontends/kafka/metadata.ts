/** Metadata: the addresses of nodes for clients, the topics, and who leads each partition. */
import { parseAddress } from '../../../base/address.ts';
import type { MetadataResponse, TopicInfo } from '../../../protocol/client/metadata.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { NO_UUID } from '../../../protocol/kafka/fields.ts';
import type { describeCluster as clusterApi } from '../../../protocol/kafka/messages/describeCluster.ts';
import type { metadata as api } from '../../../protocol/kafka/messages/metadata.ts';
import { leaderEpochOf } from '../../../protocol/recordBatch.ts';
import { nameProblem } from '../../../protocol/topicName.ts';
import { authorizedOperations } from './aclOperations.ts';
import { autoCreateTopics } from './autoCreate.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Request = RequestOf<typeof api>;
type Response = ResponseOf<typeof api>;
type Wanted = NonNullable<Request['topics']>[number];
type Topic = NonNullable<Response['topics']>[number];

/** From this version on, a topic in an answer may have an id alone. */
const FIRST_WITHOUT_NAMES = 12;

/** The `endpointType` of brokers (KIP-919). */
const BROKER_ENDPOINT = 1;
const CONTROLLER_ENDPOINT = 2;

export async function metadata(request: Request, call: KafkaCall): Promise<Response> {
  const { services, guard, version } = call;
  const { context, describe, router } = services;
  const wanted = version === 0 && request.topics?.length === 0 ? null : request.topics;
  const { names, failed } = await resolve(wanted ?? [], request, call);
  const isKnown = (name: string): boolean => router.knownTopic(name) !== undefined;
  const missing = names.filter((name) => !isKnown(name));
  const answer =
    wanted === null
      ? (guard.visible('Metadata', await describe.metadata({})) as MetadataResponse)
      : await describe.metadata({ topics: names.filter(isKnown) });
  const { brokers, aliveIds } = brokersOf(answer, call);
  const topics = answer.topics.map((topic) => ({
    ...topicOf(topic, aliveIds, call),
    ...(request.includeTopicAuthorizedOperations && {
      topicAuthorizedOperations: authorizedOperations(call, 'topic', topic.name),
    }),
  }));
  return {
    brokers,
    ...clusterOf(request, call),
    clusterId: context.parts.identity.clusterId,
    topics: [...topics, ...missing.map(missingTopic), ...failed],
  };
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
  call: KafkaCall,
): { controllerId: number; clusterAuthorizedOperations?: number } {
  return {
    controllerId: call.services.context.parts.self.nodeId, // any node takes admin requests
    ...(request.includeClusterAuthorizedOperations && {
      clusterAuthorizedOperations: authorizedOperations(call, 'cluster', ''),
    }),
  };
}

/** Looks up, authorizes and, if allowed, creates the topics of a request. */
async function resolve(
  wanted: readonly Wanted[],
  { allowAutoTopicCreation }: Request,
  call: KafkaCall,
): Promise<{ readonly names: readonly string[]; readonly failed: readonly Topic[] }> {
  const distinct = new Map(wanted.map((each) => [`${each.topicId} ${each.name ?? ''}`, each]));
  const found = await Promise.all([...distinct.values()].map((each) => lookUp(each, call)));
  const names = [...new Set(found.filter((each) => typeof each === 'string'))];
  const missing = names.filter((name) => call.services.router.knownTopic(name) === undefined);
  const notCreated = await autoCreateTopics(allowAutoTopicCreation ? missing : [], call);
  return {
    names: names.filter((name) => !notCreated.has(name)),
    failed: [
      ...[...notCreated].map(([name, errorCode]) => ({ name, errorCode })),
      ...found.filter((each) => typeof each !== 'string'),
    ],
  };
}

/** @returns the topic's name, once this node knows whether it exists, or its failure. */
async function lookUp({ name, topicId }: Wanted, call: KafkaCall): Promise<string | Topic> {
  const { router, topicIds } = call.services;
  // The Java client sends an empty name with an id.
  const isById = name === null || topicId !== NO_UUID;
  const noName = call.version < FIRST_WITHOUT_NAMES ? '' : null;
  const named = isById ? { name: noName, topicId } : { name };
  try {
    const found = isById ? await topicIds.find(topicId) : name;
    if (found === undefined) return { ...named, errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_ID };
    const refusal = call.guard.refusal({ name: 'Metadata', request: { topics: [found] } });
    if (refusal !== null) throw refusal;
    if (router.knownTopic(found) === undefined) await router.barrier();
    return found;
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
export function brokersOf(
  answer: MetadataResponse,
  { services }: KafkaCall,
): { readonly brokers: readonly Broker[]; readonly aliveIds: ReadonlySet<number> } {
  const self = services.context.parts.self.nodeId;
  // A node that has just started has not heard who is alive. Clients ask again after minutes only.
  const hasHeard = answer.nodes.some(({ isAlive }) => isAlive);
  const alive = answer.nodes.filter(
    ({ isAlive, nodeId }) => isAlive || !hasHeard || nodeId === self,
  );
  return {
    brokers: alive.map(brokerOf),
    aliveIds: new Set(alive.map(({ nodeId }) => nodeId)),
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
  const { describe, context } = call.services;
  const answer = await describe.metadata({ topics: [] });
  const { aliveIds } = brokersOf(answer, call);
  return {
    ...clusterOf(request, call),
    clusterId: context.parts.identity.clusterId,
    brokers: answer.nodes
      .map(brokerOf)
      .map(({ nodeId, ...place }) => ({
        brokerId: nodeId,
        ...place,
        isFenced: !aliveIds.has(nodeId),
      }))
      .filter(({ isFenced }) => !isFenced || request.includeFencedBrokers),
  };
}

function topicOf(
  { name, topicId, partitions }: TopicInfo,
  aliveIds: ReadonlySet<number>,
  { services }: KafkaCall,
): Topic {
  const { segments } = services.router.metadata;
  // Between two leaders, any node holds the requests of a partition back, so this one will do.
  const self = services.context.parts.self.nodeId;
  return {
    name,
    topicId: services.topicIds.idOf(topicId),
    partitions: partitions.map(({ partition, leader, segmentId }) => {
      const named = services.pins.nodeOf(topicId, partition) ?? leader;
      const leaderId = named !== undefined && aliveIds.has(named) ? named : self;
      const replicas = segments.get(segmentId)?.ensemble.map(({ nodeId }) => nodeId) ?? [];
      // Tools take the first replica for the preferred leader.
      replicas.sort((a, b) => Number(b === leaderId) - Number(a === leaderId));
      return {
        partitionIndex: partition,
        leaderId,
        leaderEpoch: leaderEpochOf(segmentId),
        replicaNodes: replicas,
        isrNodes: replicas.filter((id) => aliveIds.has(id)),
        offlineReplicas: replicas.filter((id) => !aliveIds.has(id)),
      };
    }),
  };
}
