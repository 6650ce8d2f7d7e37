/** Metadata: the addresses of nodes for clients, the topics, and who leads each partition. */
import { parseAddress } from '../../../base/address.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { MetadataResponse, TopicInfo } from '../../../protocol/client/metadata.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { describeCluster as clusterApi } from '../../../protocol/kafka/messages/describeCluster.ts';
import type { metadata as api } from '../../../protocol/kafka/messages/metadata.ts';
import { leaderEpochOf } from '../../../protocol/recordBatch.ts';
import { nameProblem } from '../../../protocol/topicName.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Request = RequestOf<typeof api>;
type Response = ResponseOf<typeof api>;
type Topic = NonNullable<Response['topics']>[number];

/** From this version on, a topic in an answer may have an id alone. */
const FIRST_WITHOUT_NAMES = 12;

export async function metadata(request: Request, call: KafkaCall): Promise<Response> {
  const { services, guard, version } = call;
  const { topicIds, context } = services;
  const asked = version === 0 && request.topics?.length === 0 ? null : request.topics;
  const refused: Topic[] = [];
  const names: string[] = [];
  const noName = version < FIRST_WITHOUT_NAMES ? '' : null;
  for (const { name: given, topicId } of asked ?? []) {
    const name = given ?? noName;
    const found = given ?? topicIds.nameOf(topicId);
    if (found === undefined) {
      refused.push({ name, topicId, errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_ID });
      continue;
    }
    const refusal = guard.refusal({ name: 'Metadata', request: { topics: [found] } });
    if (refusal === null) names.push(found);
    else refused.push({ name, topicId, errorCode: failureOf(call, refusal).errorCode });
  }
  const answer = await describe(asked === null ? null : names, call);
  const known = new Set(answer.topics.map(({ name }) => name));
  const missing = names.filter((name) => !known.has(name));
  const { brokers, aliveIds } = brokersOf(answer, call);
  return {
    brokers,
    clusterId: context.parts.identity.clusterId,
    controllerId: context.parts.self.nodeId, // any node takes requests about topics
    topics: [
      ...answer.topics.map((topic) => topicOf(topic, aliveIds, call)),
      ...missing.map((name) => ({ name, errorCode: answer.missingCode(name) })),
      ...refused,
    ],
  };
}

interface Broker {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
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
    brokers: alive.map(({ nodeId, clientAddress, zone }) => ({
      nodeId,
      ...(parseAddress(clientAddress) ?? { host: '', port: 0 }),
      rack: zone === '' ? null : zone,
    })),
    aliveIds: new Set(alive.map(({ nodeId }) => nodeId)),
  };
}

/** DescribeCluster: the same without topics. */
export async function describeCluster(
  _request: unknown,
  call: KafkaCall,
): Promise<ResponseOf<typeof clusterApi>> {
  const { describe: service, context } = call.services;
  const { brokers } = brokersOf(await service.metadata({ topics: [] }), call);
  return {
    clusterId: context.parts.identity.clusterId,
    controllerId: context.parts.self.nodeId,
    brokers: brokers.map(({ nodeId, ...place }) => ({ brokerId: nodeId, ...place })),
  };
}

interface Description extends MetadataResponse {
  /** Why a topic is not among them. */
  readonly missingCode: (name: string) => number;
}

async function describe(
  names: readonly string[] | null,
  { services: { describe: service, router }, guard }: KafkaCall,
): Promise<Description> {
  if (names === null) {
    const answer = guard.visible('Metadata', await service.metadata({})) as MetadataResponse;
    return { ...answer, missingCode: () => KAFKA_ERROR.NONE };
  }
  const missingCode = (name: string): number =>
    nameProblem(name) === null ? KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION : KAFKA_ERROR.INVALID_TOPIC;
  try {
    return { ...(await service.metadata({ topics: names })), missingCode };
  } catch (error) {
    // Nobody can say now whether the others exist. Clients ask again.
    if (!isWalrusError(error)) throw error;
    const known = names.filter((name) => router.knownTopic(name) !== undefined);
    const answer = await service.metadata({ topics: known });
    return { ...answer, missingCode: () => KAFKA_ERROR.LEADER_NOT_AVAILABLE };
  }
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
      const replicas = segments.get(segmentId)?.ensemble.map(({ nodeId }) => nodeId) ?? [];
      return {
        partitionIndex: partition,
        leaderId: leader !== undefined && aliveIds.has(leader) ? leader : self,
        leaderEpoch: leaderEpochOf(segmentId),
        replicaNodes: replicas,
        isrNodes: replicas.filter((id) => aliveIds.has(id)),
        offlineReplicas: replicas.filter((id) => !aliveIds.has(id)),
      };
    }),
  };
}
