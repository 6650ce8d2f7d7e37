/** Reports the batches with `acks=0` that are not stored. Their producer never learns of that. */
import type { WalrusError } from '../../../base/errors.ts';
import type { RequestOf } from '../../../protocol/kafka/api.ts';
import { NO_UUID } from '../../../protocol/kafka/fields.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import { type KafkaCall, errorMessageOf } from './call.ts';

/** Longer than any valid name. */
const TOPIC_LENGTH_MAX = 256;

export type Sender = Pick<KafkaCall, 'services' | 'principal'>;

export function noteDroppedBatch(topic: string, error: WalrusError, sender: Sender): void {
  const { caller, client } = sender.principal;
  sender.services.node.noteDroppedBatch({
    topic: topic.slice(0, TOPIC_LENGTH_MAX),
    clientId: client.id,
    user: caller.user,
    address: caller.address,
    cause: errorMessageOf(error),
  });
}

/** Notes every batch of these topics. One that has an unknown id is reported by that. */
export function noteDroppedTopics(
  topicData: RequestOf<typeof api>['topicData'],
  error: WalrusError,
  sender: Sender,
): void {
  const { topicIds } = sender.services.node;
  for (const { name, topicId, partitionData } of topicData) {
    const topic = topicId === NO_UUID ? name : (topicIds.nameOf(topicId) ?? topicId);
    partitionData.forEach(() => noteDroppedBatch(topic, error, sender));
  }
}
