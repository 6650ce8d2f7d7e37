/** Fetch: the batches of the log, in the shape that `logShape.ts` gives them. */
import { sleep } from '../../../base/system/clock.ts';
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import type { FetchResult, FetchedPartition } from '../../../protocol/client/fetch.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { FetchSpec, PartitionFetch } from '../../log/read/fetchState.ts';
import { WAIT_MS_MAX } from '../../log/read/fetchLoop.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';
import { isUrgent } from './fetchSession.ts';
import type {
  FetchRequest,
  FetchResponse,
  FetchSession,
  PartitionResponse,
  SessionPartition,
} from './fetchSession.ts';
import { KAFKA_GO_VERSION, servedBatches } from './logShape.ts';
import { FIRST_REDIRECTED_FETCH } from './redirects/fetchRedirects.ts';

const NOTHING = new Uint8Array(0);
/** Java fetches again at once after a retriable error, so a response without records waits. */
const ERROR_BACKOFF_MS = 100;

export async function fetch(request: FetchRequest, call: KafkaCall): Promise<FetchResponse> {
  const session = call.session.fetches.enter(request, call.version);
  if (typeof session === 'number') return { errorCode: session };
  const { clock } = call.services.context;
  const deadlineMs = clock.monotonicMs() + request.maxWaitMs;
  const idle = session.allIdle;
  if (idle !== null) {
    await idle.wait(Math.min(request.maxWaitMs, WAIT_MS_MAX), call.reservation);
    if (!idle.isWoken) return { sessionId: session.id };
  }
  let responses = await readDue(session, request, call, deadlineMs);
  // An idle partition has ended the wait. Reading it now saves the client a round trip.
  if (session.wakeUp?.isWoken === true && ![...responses.values()].some(isUrgent))
    responses = await readDue(session, request, call, deadlineMs);
  call.session.fetchRedirects.apply(responses, request.rackId, call);
  return session.respond(responses);
}

/** Responds to a throttled client without records. Its session continues, but none begins. */
export function fetchNothing(request: FetchRequest, call: KafkaCall): FetchResponse {
  if (request.sessionEpoch === 0) return {};
  const session = call.session.fetches.enter(request, call.version);
  return typeof session === 'number' ? { errorCode: session } : { sessionId: session.id };
}

async function readDue(
  session: FetchSession,
  request: FetchRequest,
  call: KafkaCall,
  deadlineMs: number,
): Promise<Map<SessionPartition, PartitionResponse>> {
  const due = session.due();
  const { wakeUp } = session;
  const wanted = due.filter(({ topic }) => topic !== undefined).map(partitionOf);
  const isCommitted = request.isolationLevel !== 0;
  const rackId = call.version >= FIRST_REDIRECTED_FETCH ? request.rackId : '';
  const redirects = await call.session.redirects.find(rackId, wanted);
  const mayWait = redirects.size === 0 && (wanted.length > 0 || wakeUp !== undefined);
  const results = await read(
    {
      maxWaitMs: mayWait ? Math.max(0, deadlineMs - call.services.context.clock.monotonicMs()) : 0,
      minBytes: Math.max(0, request.minBytes),
      // The first batch is always returned. A response that redirects has only the ends.
      maxBytes: redirects.size > 0 ? 0 : Math.max(1, request.maxBytes),
      partitions: wanted,
      isCommitted,
      prefersOwnZone: request.rackId === call.services.node.zone,
      wakeUp,
      waitsBehindGaps: call.version === KAFKA_GO_VERSION,
      needsConfirmedEnd: true,
      arrivedMs: call.readMs,
    },
    call,
  );
  const responses = new Map<SessionPartition, PartitionResponse>();
  let at = 0;
  for (const entry of due) {
    if (entry.topic === undefined) {
      responses.set(entry, failed(entry, KAFKA_ERROR.UNKNOWN_TOPIC_ID));
      continue;
    }
    const result = assertDefined(results[at], 'Each partition has a result');
    const asked = wanted[at] as PartitionFetch;
    at += 1;
    if (result instanceof WalrusError) {
      responses.set(entry, failed(entry, failureOf(call, result).errorCode));
      continue;
    }
    const batches = servedBatches(result, {
      fetchOffset: asked.offset,
      version: call.version,
      isCommitted,
    });
    responses.set(entry, responseOf(entry, { ...result, batches }, request, redirects.get(asked)));
  }
  return responses;
}

async function read(
  request: FetchSpec,
  { services, principal, reservation }: KafkaCall,
): Promise<readonly FetchResult[]> {
  const results = await services.fetch.each(principal, request, reservation);
  const isEmpty = results.every((each) => isWalrusError(each) || each.batches.length === 0);
  if (isEmpty && results.some((each) => isWalrusError(each) && each.retriable)) {
    const backoffMs = Math.min(request.maxWaitMs, ERROR_BACKOFF_MS);
    await sleep(services.context.clock, backoffMs);
  }
  return results;
}

function partitionOf(entry: SessionPartition): PartitionFetch {
  const { topic = '', partition, fetchOffset, maxBytes } = entry;
  // A negative offset is out of range, like one beyond the end.
  const from = Math.min(fetchOffset < 0 ? Infinity : fetchOffset, Number.MAX_SAFE_INTEGER);
  return { topic, partition, offset: from as Offset, maxBytes: Math.max(1, maxBytes) };
}

function failed({ partition }: SessionPartition, errorCode: number): PartitionResponse {
  return { partitionIndex: partition, errorCode, highWatermark: -1, records: NOTHING };
}

function responseOf(
  { partition }: SessionPartition,
  result: FetchedPartition,
  { isolationLevel }: FetchRequest,
  preferredReadReplica = -1,
): PartitionResponse {
  const { highWatermark, stableOffset = highWatermark, logStartOffset, batches } = result;
  return {
    partitionIndex: partition,
    highWatermark,
    lastStableOffset: stableOffset,
    logStartOffset,
    // Aborted batches have been removed. Kafka has no list without read_committed.
    abortedTransactions: isolationLevel === 0 ? null : [],
    preferredReadReplica,
    records: batches,
  };
}
