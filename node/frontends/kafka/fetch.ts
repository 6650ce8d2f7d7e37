/** Fetch: batches as they are in the log. Nodes keep no fetch sessions: each request names all. */
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import type { FetchResult } from '../../../protocol/client/fetch.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { fetch as api } from '../../../protocol/kafka/messages/fetch.ts';
import { emptyBatch } from '../../../protocol/logBatch.ts';
import type { FetchSpec, PartitionFetch } from '../../log/read/fetchState.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Request = RequestOf<typeof api>;
type Response = ResponseOf<typeof api>;
type Partition = NonNullable<NonNullable<Response['responses']>[number]['partitions']>[number];

/** From this version on, topics are named by their ids. */
const FIRST_WITH_IDS = 13;
const NOTHING = new Uint8Array(0);
const FAILED: Partition = { highWatermark: -1, records: NOTHING };
const UNKNOWN_ID: Partition = { ...FAILED, errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_ID };
/** Java fetches again at once after a retriable error, so a response without records waits. */
const ERROR_BACKOFF_MS = 100;

export async function fetch(request: Request, call: KafkaCall): Promise<Response> {
  if (request.sessionId !== 0) return { errorCode: KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND };
  const limits = {
    maxWaitMs: Math.max(0, request.maxWaitMs),
    minBytes: Math.max(0, request.minBytes),
    maxBytes: Math.max(1, request.maxBytes), // the first batch is always returned
  };
  const responses = new Map<Requested, Partition>();
  const wanted = new Map<Requested, PartitionFetch>();
  for (const { topic: name, topicId, partitions } of request.topics) {
    const topic =
      call.version < FIRST_WITH_IDS ? name : call.services.node.topicIds.nameOf(topicId);
    for (const requested of partitions) {
      if (topic === undefined) responses.set(requested, UNKNOWN_ID);
      else wanted.set(requested, partitionOf(topic, requested));
    }
  }
  // There is nothing to wait for without a known topic.
  const maxWaitMs = wanted.size === 0 ? 0 : limits.maxWaitMs;
  const results = await read(
    {
      ...limits,
      maxWaitMs,
      partitions: [...wanted.values()],
      isCommitted: request.isolationLevel !== 0,
    },
    call,
  );
  for (const [index, requested] of [...wanted.keys()].entries()) {
    const result = assertDefined(results[index], 'Each partition has a result');
    responses.set(requested, responseOf(overGap(result, requested), request, call));
  }
  return {
    responses: request.topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map((requested) => ({
        partitionIndex: requested.partition,
        ...responses.get(requested),
      })),
    })),
  };
}

async function read(
  request: FetchSpec,
  { services, principal, reservation }: KafkaCall,
): Promise<readonly FetchResult[]> {
  const results = await services.fetch.each(
    principal,
    { ...request, needsConfirmedEnd: true },
    reservation,
  );
  const isEmpty = results.every((each) => isWalrusError(each) || each.batches.length === 0);
  if (isEmpty && results.some((each) => isWalrusError(each) && each.retriable)) {
    const backoffMs = Math.min(request.maxWaitMs, ERROR_BACKOFF_MS);
    await new Promise<void>((resolve) => services.context.clock.setTimer(backoffMs, resolve));
  }
  return results;
}

type Requested = Request['topics'][number]['partitions'][number];

function partitionOf(topic: string, requested: Requested): PartitionFetch {
  const { partition, fetchOffset, partitionMaxBytes } = requested;
  // A negative offset is out of range, like one beyond the end.
  const from = Math.min(
    fetchOffset < 0 ? Infinity : fetchOffset,
    Number.MAX_SAFE_INTEGER,
  ) as Offset;
  return { topic, partition, offset: from, maxBytes: Math.max(1, partitionMaxBytes) };
}

/**
 * Kafka's consumers move only by the batches that they receive. After a gap with no record behind
 * it, they would never reach the high watermark, so they get a batch without records.
 */
function overGap(result: FetchResult, { fetchOffset }: Requested): FetchResult {
  if (result instanceof WalrusError || result.batches.length > 0) return result;
  const hasSkipped = result.nextOffset > fetchOffset && fetchOffset >= 0;
  return hasSkipped
    ? { ...result, batches: emptyBatch((result.nextOffset - 1) as Offset, 1) }
    : result;
}

function responseOf(result: FetchResult, { isolationLevel }: Request, call: KafkaCall): Partition {
  if (result instanceof WalrusError) {
    const { errorCode } = failureOf(call, result);
    return { ...FAILED, errorCode };
  }
  const { committedOffset, stableOffset = committedOffset, logStartOffset, batches } = result;
  return {
    highWatermark: committedOffset,
    lastStableOffset: stableOffset,
    logStartOffset,
    // Aborted batches have been removed. Kafka has no list without read_committed.
    abortedTransactions: isolationLevel === 0 ? null : [],
    records: batches,
  };
}
