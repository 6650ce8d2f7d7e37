/** Automatic topic creation, for Metadata requests that allow it. */
import { isWalrusError } from '../../../base/errors.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { nameProblem } from '../../../protocol/topicName.ts';
import type { TopicCreator } from '../../services/topicService.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

/** One request creates this many topics. Its client retries for the others. */
export const AUTO_CREATED_TOPICS_MAX = 100;
/** Tools look for these. An empty topic of the same name would mislead them. */
const KAFKA_INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state', '__share_group_state'];
/** Why a topic was not created, by error code. */
const CAUSES: ReadonlyMap<number, string> = new Map([
  [KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION, 'the node setting autoCreateTopics is off'],
  [KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED, 'the client lacks the Create ACL'],
]);

/**
 * Creates missing topics with the cluster's defaults, if the node's settings and
 * the ACLs allow it. When it resolves, this node knows the new topics.
 * @returns Kafka's error code for each name that could not be created.
 */
export async function autoCreateTopics(
  names: readonly string[],
  call: KafkaCall,
): Promise<Map<string, number>> {
  const { defaultPartitions: partitions = 1 } = call.services.context.limits;
  const failures = new Map<string, number>();
  const creations: Promise<unknown>[] = [];
  for (const name of new Set(names)) {
    const creator = creatorOf(name, call);
    if (typeof creator === 'number') failures.set(name, creator);
    else if (creations.length >= AUTO_CREATED_TOPICS_MAX) {
      failures.set(name, KAFKA_ERROR.LEADER_NOT_AVAILABLE);
    } else {
      const created = creator.create({ partitions, ifNotExists: true });
      creations.push(created.catch((error: unknown) => failures.set(name, codeOf(error, call))));
    }
  }
  await Promise.all(creations);
  for (const [name, errorCode] of failures) noteMissing(name, errorCode, call);
  return failures;
}

/** Tells the administrator, unless the failure is temporary or the topic should not exist. */
function noteMissing(topic: string, errorCode: number, { services, principal }: KafkaCall): void {
  const { LEADER_NOT_AVAILABLE, INVALID_TOPIC } = KAFKA_ERROR;
  if (errorCode === LEADER_NOT_AVAILABLE || errorCode === INVALID_TOPIC) return;
  if (KAFKA_INTERNAL_TOPICS.includes(topic)) return;
  const { user, address } = principal.caller;
  const cause = CAUSES.get(errorCode) ?? `its creation failed with Kafka's error ${errorCode}`;
  services.node.noteMissingTopic({ topic, clientId: principal.client.id, user, address, cause });
}

/** @returns an error code if the topic cannot be created. */
function creatorOf(name: string, call: KafkaCall): TopicCreator | number {
  if (nameProblem(name) !== null) return KAFKA_ERROR.INVALID_TOPIC;
  const { autoCreateTopics: isOn = false } = call.services.context.limits;
  if (!isOn || KAFKA_INTERNAL_TOPICS.includes(name)) return KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION;
  try {
    return call.services.topics.creator(call.principal, name);
  } catch (error) {
    return codeOf(error, call);
  }
}

function codeOf(error: unknown, call: KafkaCall): number {
  const { errorCode } = failureOf(call, error);
  return isWalrusError(error) && error.retriable ? KAFKA_ERROR.LEADER_NOT_AVAILABLE : errorCode;
}
