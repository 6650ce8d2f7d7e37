/** Produce: each partition's batches go into the log as they are. */
import { copyOf } from '../../../base/binary/copy.ts';
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import { invalidRecordsOf } from '../../../protocol/invalidRecords.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import {
  BATCH_HEADER_BYTES,
  isTransactional,
  producerEpochOf,
  producerIdOf,
} from '../../../protocol/recordBatch.ts';
import { asWalrusError, type OnProduced, type Produced } from '../../log/append/appender.ts';
import { isOffline } from '../../log/append/stall.ts';
import { isQueueRejection } from '../../log/append/topicPolicy.ts';
import type { TopicWriter } from '../../services/produceService.ts';
import type { Services } from '../../services/services.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';
import { noteDroppedBatch } from './droppedBatches.ts';
import { type BatchSequence, readSequence } from './redirects/produceRedirects.ts';
import { claimOf } from './transactions.ts';

/** The version from which a producer can recover from a batch outside its transaction. */
const FIRST_WITH_ABORTABLE = 11;

/** With an obstacle, its batches could not join their transaction. */
type Request = RequestOf<typeof api> & { readonly obstacle?: WalrusError };
type Response = ResponseOf<typeof api> | null;
type Topic = NonNullable<ResponseOf<typeof api>['responses']>[number];
type Partition = NonNullable<Topic['partitionResponses']>[number];

/**
 * Each waits for the ack quorum. `acks=1` is the default of several clients, and a leader that is
 * replaced would lose what only it has stored. Nobody waits for `acks=0`, so its batches stay
 * queued until they are safe.
 */
const VALID_ACKS: readonly number[] = [0, 1, -1];
/**
 * Kafka applies a request's timeout only with `acks=all`. Once they have a leader, other batches
 * wait at least this long.
 */
const TIMEOUT_MS_MIN = 30_000;
/** A timeout that Kafka would ignore can be tiny. It must not fail a batch at every rollover. */
const LEADER_WAIT_MS_MIN = 250;

/** Whether the batches can be appended at once: their partitions and transaction are known here. */
export function isReady(request: Request, { node }: Services): boolean {
  const part = transactionalPart(request);
  if (part !== null && !node.isEnlisted(part, part.names)) return false;
  return request.topicData.every(({ name, partitionData }) =>
    partitionData.every(({ index }) => node.knowsPartition({ topic: name, partition: index })),
  );
}

/** The producer and the partitions of a request's transactional batches; null if it has none. */
function transactionalPart({ transactionalId, topicData }: Request) {
  if (transactionalId === null) return null;
  const sent = topicData.flatMap(({ name: topic, partitionData }) =>
    partitionData.flatMap(({ index: partition, records }) => {
      const isWanted =
        records !== null && records.length >= BATCH_HEADER_BYTES && isTransactional(records);
      return isWanted ? [{ topic, partition, records }] : [];
    }),
  );
  const first = sent[0]?.records;
  if (first === undefined) return null;
  const producerId = producerIdOf(first);
  const producerEpoch = producerEpochOf(first);
  return { transactionalId, producerId, producerEpoch, names: sent };
}

/** @returns null for `acks=0`, which has no response. */
export function produce(request: Request, call: KafkaCall): Promise<Response> {
  const { node, transactions } = call.services;
  if (request.transactionalId === null) return appendAll(request, call);
  const part = transactionalPart(request);
  if (part === null) return appendAll({ ...request, transactionalId: null }, call);
  if (node.isEnlisted(part, part.names)) return appendAll(request, call);
  const topicData = request.topicData.map((topic) => ({
    ...topic,
    partitionData: topic.partitionData.map((each) => ({
      ...each,
      records: each.records && copyOf(each.records),
    })),
  }));
  const names = part.names.map(({ topic, partition }) => ({ topic, partition }));
  return transactions.enlist(call.principal, claimOf(part, call), names).then(
    () => appendAll({ ...request, topicData }, call),
    (error: unknown) => appendAll({ ...request, obstacle: asWalrusError(error) }, call),
  );
}

async function appendAll(request: Request, call: KafkaCall): Promise<Response> {
  const responses = await new Promise<Written[]>((resolve) => {
    let pendingCount = 1;
    const onEnded = (): void => {
      pendingCount -= 1;
      if (pendingCount === 0) resolve(written);
    };
    // All appends begin in this turn, in which the request's bytes are valid.
    const written = request.topicData.map((topic) => {
      pendingCount += topic.partitionData.length;
      return appendToTopic(topic, { request, call, onEnded });
    });
    onEnded();
  });
  if (request.acks !== 0) return { responses };
  const rejected = responses.flatMap((topic) => topic.partitionResponses).find(isFailed);
  // The only way to tell the producer is to close the connection, as Kafka does.
  if (rejected !== undefined)
    throw new WalrusError('CONNECTION_FAILED', rejected.errorMessage ?? '');
  return null;
}

function isFailed({ errorCode = KAFKA_ERROR.NONE }: Partition): boolean {
  return errorCode !== KAFKA_ERROR.NONE;
}

interface Written {
  readonly name: string;
  /** Filled as the partitions end. */
  readonly partitionResponses: Partition[];
}

/** A request in progress. */
interface Writing {
  readonly request: Request;
  readonly call: KafkaCall;
  /** One of its partitions has its response. */
  readonly onEnded: () => void;
}

function appendToTopic(
  { name, partitionData }: Request['topicData'][number],
  writing: Writing,
): Written {
  const { request, call, onEnded } = writing;
  const partitionResponses = new Array<Partition>(partitionData.length);
  let writer: TopicWriter | undefined;
  partitionData.forEach(({ index, records }, at) => {
    if (!VALID_ACKS.includes(request.acks)) {
      partitionResponses[at] = { index, errorCode: KAFKA_ERROR.INVALID_REQUIRED_ACKS };
      onEnded();
      return;
    }
    const batches = records ?? new Uint8Array(0);
    const write = { topic: name, partition: index, sequence: readSequence(batches) };
    const respond = (response: Partition): void => {
      partitionResponses[at] = response;
      onEnded();
    };
    const done: OnProduced = (result) => {
      if (request.acks === 0 && result instanceof WalrusError) noteDroppedBatch(name, result, call);
      if (!(result instanceof WalrusError)) respond(acknowledge(write, result, call));
      else if (request.acks === 0 && sparesConnection(result)) respond({ index });
      else respond(failed(write, result, writer, call));
    };
    try {
      writer ??= call.services.produce.writer(
        call.principal,
        name,
        request.transactionalId ?? undefined,
      );
      if (request.obstacle !== undefined) throw request.obstacle;
      const rejection = rejectIfMoved(write, writing);
      if (rejection === null) store(writer, { write, batches }, writing, done);
      else respond(rejection);
    } catch (error) {
      done(asWalrusError(error));
    }
  });
  return { name, partitionResponses };
}

/** Closing it would also drop the producer's writes to other prefixes, or its ordinary records. */
function sparesConnection(error: WalrusError): boolean {
  return error.code === 'STORAGE_QUOTA_EXCEEDED' || isQueueRejection(error);
}

/** O9. Returns null if the batch is to be appended. */
function rejectIfMoved(write: Write, { request, call }: Writing): Partition | null {
  if (write.sequence === null || request.acks === 0) return null;
  const move = call.session.produceRedirects.findRejection(write, write.sequence, call);
  if (move === null) return null;
  return {
    index: write.partition,
    baseOffset: -1,
    errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
    errorMessage: `The partition has moved to node ${move.currentLeader.leaderId}`,
  };
}

function acknowledge(write: Write, produced: Produced, call: KafkaCall): Partition {
  const response = stored(write.partition, produced);
  call.services.node.producerActivity.noteStoredBatch();
  if (write.sequence !== null) return response;
  const move = call.session.produceRedirects.findAnnouncement(write, call);
  return move === null ? response : { ...response, currentLeader: move.currentLeader };
}

function stored(index: number, { batches, logStartOffset }: Produced): Partition {
  const { baseOffset, appendTimeMs } = assertDefined(batches[0], 'A request has a batch');
  return { index, baseOffset, logAppendTimeMs: appendTimeMs, logStartOffset };
}

function failed(
  write: Write,
  error: WalrusError,
  writer: TopicWriter | undefined,
  call: KafkaCall,
): Partition {
  const { partition: index, sequence } = write;
  const failure = {
    index,
    baseOffset: -1,
    // Without it, Kafka's client keeps retrying what an unknown producer has sent.
    logStartOffset: writer?.logStartOffset(index) ?? -1,
    ...failureOf(call, error),
    recordErrors: recordErrorsOf(error),
  };
  if (error.code === 'INVALID_TRANSACTION_STATE' && call.version >= FIRST_WITH_ABORTABLE) {
    return { ...failure, errorCode: KAFKA_ERROR.TRANSACTION_ABORTABLE };
  }
  const isGap = failure.errorCode === KAFKA_ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER && sequence !== null;
  if (isGap && call.session.produceRedirects.excusesGap(write, sequence, call))
    return { ...failure, errorCode: KAFKA_ERROR.NOT_ENOUGH_REPLICAS };
  // Only this code makes all clients refresh their metadata, and send keyless records elsewhere.
  return error.code === 'NOT_ENOUGH_REPLICAS' && isOffline(error)
    ? { ...failure, errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER }
    : failure;
}

/** KIP-467. The error's message describes the first record, and clients use it for a null. */
function recordErrorsOf(error: WalrusError): NonNullable<Partition['recordErrors']> {
  const { own, others } = invalidRecordsOf(error);
  const batchIndexErrorMessage = 'The record has no key, or is too large for the topic';
  const later =
    error.details['problem'] === 'TIMESTAMP' ? "The record's timestamp is out of range" : null;
  return [
    ...own.map((batchIndex, at) => ({
      batchIndex,
      batchIndexErrorMessage: at === 0 ? error.message : later,
    })),
    ...others.map((batchIndex) => ({ batchIndex, batchIndexErrorMessage })),
  ].sort((a, b) => a.batchIndex - b.batchIndex);
}

interface Write {
  readonly topic: string;
  readonly partition: number;
  readonly sequence: BatchSequence | null;
}

function store(
  writer: TopicWriter,
  { write, batches }: { readonly write: Write; readonly batches: Uint8Array },
  { request: { acks, timeoutMs }, call }: Writing,
  done: OnProduced,
): void {
  const { topic, partition } = write;
  writer.checkSize(batches.length);
  const request = {
    topic,
    partition,
    batches,
    isKafka: true,
    // `min.insync.replicas` applies only to `acks=all`.
    acks: acks === -1 ? 'quorum' : writer.majorityAcks,
    timeoutMs: Math.max(timeoutMs, acks === -1 ? 0 : TIMEOUT_MS_MIN),
    // Most clients send their own timeout, and retry after it. With `acks=0` they never retry.
    leaderWaitMs: acks !== 0 && timeoutMs > 0 ? Math.max(timeoutMs, LEADER_WAIT_MS_MIN) : undefined,
    onLeftOut:
      acks === 0 ? (error: WalrusError) => noteDroppedBatch(topic, error, call) : undefined,
  };
  const hasNoProducerId = batches.length >= BATCH_HEADER_BYTES && producerIdOf(batches, 0) < 0;
  if (hasNoProducerId)
    writer.submitInTurn(request, { connection: call.session, readMs: call.readMs }, done);
  else writer.submit(request, done);
}
