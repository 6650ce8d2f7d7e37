/** From version 13, Produce names topics by their ids (KIP-516). This translates them. */
import { copyOf } from '../../../base/binary/copy.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { sleep } from '../../../base/system/clock.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { NO_UUID } from '../../../protocol/kafka/fields.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import { BATCH_HEADER_BYTES, producerIdOf } from '../../../protocol/recordBatch.ts';
import type { Services } from '../../services/services.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';
import { noteDroppedTopics } from './droppedBatches.ts';
import { isReady, produce } from './produce.ts';

type Request = RequestOf<typeof api>;
type Response = ResponseOf<typeof api> | null;

const FIRST_WITH_IDS = 13;
const LOOKUP_RETRY_MS = 100;
/** Also for `acks` 0 and 1, to which Kafka does not apply the request's timeout. */
const LOOKUP_MS_MAX = 30_000;
/** No topic has this name. */
const UNKNOWN = '';

/** As `isReady`. */
export function isReadyInAnyVersion(request: Request, services: Services): boolean {
  const hasIds = request.topicData.some(({ topicId }) => topicId !== NO_UUID);
  return isReady(hasIds ? withNames(request, services) : request, services);
}

/** As `produce`. */
export function produceInAnyVersion(request: Request, call: KafkaCall): Promise<Response> {
  if (call.version < FIRST_WITH_IDS) return produce(request, call);
  const named = withNames(request, call.services);
  // A request with an unknown partition is served alone, so none can overtake it while it waits.
  const mustWait = named.topicData.some(
    ({ name, partitionData }) => name === UNKNOWN && partitionData.length > 0,
  );
  return mustWait ? produceAfterBarrier(request, call) : produceNamed(named, call);
}

function withNames(request: Request, { node }: Services): Request {
  const topicData = request.topicData.map(({ topicId, partitionData }) => ({
    name: node.topicIds.nameOf(topicId) ?? UNKNOWN,
    topicId,
    partitionData,
  }));
  return { ...request, topicData };
}

/** A topic may just have been created through another node. */
async function produceAfterBarrier(request: Request, call: KafkaCall): Promise<Response> {
  // The request's bytes are valid only until the first await.
  const topicData = request.topicData.map((topic) => ({
    ...topic,
    partitionData: topic.partitionData.map(({ index, records }) => ({
      index,
      records: records && copyOf(records),
    })),
  }));
  const errorCode = await catchUp(request, call).then(
    () => KAFKA_ERROR.UNKNOWN_TOPIC_ID,
    (error: unknown) => failureOf(call, error).errorCode,
  );
  return await produceNamed(withNames({ ...request, topicData }, call.services), call, errorCode);
}

/** Batches without a producer id wait for a quorum: later ones would overtake their retry. */
async function catchUp(
  { acks, timeoutMs, topicData }: Request,
  { services, reservation }: KafkaCall,
): Promise<void> {
  const { clock } = services.context;
  const mayRetry = topicData
    .flatMap(({ partitionData }) => partitionData)
    .every(
      ({ records }) =>
        records === null || records.length < BATCH_HEADER_BYTES || producerIdOf(records) >= 0,
    );
  const waitMs = acks === -1 ? Math.min(timeoutMs, LOOKUP_MS_MAX) : LOOKUP_MS_MAX;
  const deadlineMs = clock.monotonicMs() + (mayRetry ? 0 : waitMs);
  for (;;) {
    try {
      await services.node.barrier();
      return;
    } catch (error) {
      const isWaiting = isWalrusError(error, 'METADATA_UNAVAILABLE') && reservation.isOpen;
      if (!isWaiting || clock.monotonicMs() >= deadlineMs) throw error;
    }
    await sleep(clock, LOOKUP_RETRY_MS);
  }
}

/** @param errorCode - For the topics that have no name. */
async function produceNamed(
  request: Request,
  call: KafkaCall,
  errorCode: number = KAFKA_ERROR.UNKNOWN_TOPIC_ID,
): Promise<Response> {
  const known = request.topicData.filter(({ name }) => name !== UNKNOWN);
  const unknown = request.topicData.filter(({ name }) => name === UNKNOWN);
  const producing = produce({ ...request, topicData: known }, call);
  if (request.acks === 0 && unknown.length > 0) {
    const message = 'A Produce request with acks=0 has an unknown topic id';
    const error = new WalrusError('CONNECTION_FAILED', message);
    noteDroppedTopics(unknown, error, call);
    await producing;
    throw error;
  }
  const response = await producing;
  if (response === null) return null;
  const served = known.map(({ topicId }, at) => ({
    topicId,
    // Whoever has guessed an id must not learn the name from the message.
    partitionResponses: (response.responses?.[at]?.partitionResponses ?? []).map((each) =>
      each.errorCode === KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED
        ? { ...each, errorMessage: null }
        : each,
    ),
  }));
  const failed = unknown.map(({ topicId, partitionData }) => ({
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: -1 })),
  }));
  return { ...response, responses: [...served, ...failed] };
}
