/** Produce: each partition's batches go into the log as they are. */
import { WalrusError } from '../../../base/errors.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import type { Acks, ProduceRequest } from '../../../protocol/client/produce.ts';
import { OVERLOADED_MESSAGE } from '../serverContext.ts';
import { batchLimitOf } from '../services/topicPolicy.ts';
import { failureOf } from './call.ts';
import type { KafkaCall, KafkaServices } from './call.ts';

type Request = RequestOf<typeof api>;
type Topic = NonNullable<ResponseOf<typeof api>['responses']>[number];
type Partition = NonNullable<Topic['partitionResponses']>[number];

/** `acks=all` means all that count for the commit, as it does for Kafka's in-sync replicas. */
const ACKS: Readonly<Record<number, Acks>> = { 0: 'leader', 1: 'leader', [-1]: 'quorum' };

/** Whether the partitions are known here, so that the batches can be appended at once. */
export function isReady({ topicData }: Request, { router }: KafkaServices): boolean {
  return topicData.every(({ name, partitionData }) =>
    partitionData.every(({ index }) => router.knowsPartition({ topic: name, partition: index })),
  );
}

/** @returns null for `acks=0`, which has no response. */
export async function produce(
  request: Request,
  call: KafkaCall,
): Promise<ResponseOf<typeof api> | null> {
  // All appends begin in this turn, in which the request's bytes are valid.
  const responses = await Promise.all(
    request.topicData.map(async ({ name, partitionData }) => ({
      name,
      partitionResponses: await Promise.all(
        partitionData.map(({ index, records }) =>
          append({ topic: name, partition: index, batches: records }, request, call),
        ),
      ),
    })),
  );
  if (request.acks !== 0) return { responses };
  const failed = responses.flatMap((topic) => topic.partitionResponses).find(isFailed);
  // The only way to tell the producer is to close the connection, as Kafka does.
  if (failed !== undefined) throw new WalrusError('CONNECTION_FAILED', failed.errorMessage ?? '');
  return null;
}

function isFailed({ errorCode = KAFKA_ERROR.NONE }: Partition): boolean {
  return errorCode !== KAFKA_ERROR.NONE;
}

interface Sent extends Pick<ProduceRequest, 'topic' | 'partition'> {
  readonly batches: Uint8Array | null;
}

async function append(
  { batches, ...partition }: Sent,
  { acks: acksNumber, timeoutMs: askedMs }: Request,
  call: KafkaCall,
): Promise<Partition> {
  const index = partition.partition;
  const acks = ACKS[acksNumber];
  if (acks === undefined) return { index, errorCode: KAFKA_ERROR.INVALID_REQUIRED_ACKS };
  const timeoutMs = Math.max(0, askedMs);
  const request = { ...partition, acks, timeoutMs, batches: batches ?? new Uint8Array(0) };
  try {
    const refusal = call.guard.refusal({ name: 'Produce', request }) ?? refusalOf(request, call);
    if (refusal !== null) throw refusal;
    const stored = await call.session.appender.produce(request);
    const { logStartOffset } = stored;
    return { index, baseOffset: stored.batches[0]?.baseOffset ?? -1, logStartOffset };
  } catch (error) {
    const known = call.services.router.knownTopic(partition.topic)?.partitions[index];
    // Without it, Kafka's client only repeats what an unknown producer has sent.
    const logStartOffset = known?.logStartOffset ?? -1;
    return { index, baseOffset: -1, logStartOffset, ...failureOf(call, error) };
  }
}

function refusalOf({ topic, batches }: ProduceRequest, call: KafkaCall): WalrusError | null {
  if (call.isOverloaded) return new WalrusError('OVERLOADED', OVERLOADED_MESSAGE);
  const limitBytes = batchLimitOf(call.services.context, topic);
  if (batches.length <= limitBytes) return null;
  const message = `Cannot append ${batches.length} bytes at once to topic ${topic}`;
  return new WalrusError('TOO_LARGE', `${message}: the limit is ${limitBytes}, by maxFrameBytes`);
}
