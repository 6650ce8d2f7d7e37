/** ShareFetch and ShareAcknowledge (KIP-932, KIP-1222). */
import { sleep } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { groupIdProblem } from '../../../base/cluster/groupId.ts';
import type { ShareDelivery } from '../../../protocol/client/queues.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { shareAcknowledge as acknowledgeApi } from '../../../protocol/kafka/messages/shareAcknowledge.ts';
import type { shareFetch as fetchApi } from '../../../protocol/kafka/messages/shareFetch.ts';
import {
  type SessionClaim,
  type SessionPartitionId,
  sessionPartitionKey,
} from '../../coordinators/shares/shareSessions.ts';
import type { SessionHandle } from '../../services/queueService.ts';
import { type KafkaCall, failureOf, orFailure } from './call.ts';

const K = KAFKA_ERROR;
const FIRST_EPOCH = 0;
const FINAL_EPOCH = -1;
const WAIT_MS_MAX = 60_000;
/** Clients fetch again at once after an error. */
const ERROR_BACKOFF_MS = 100;
/** As in Kafka: the length of a UUID. */
const MEMBER_ID_LENGTH_MAX = 36;
/** By Kafka's number. The first is a gap. */
const OUTCOMES = ['accept', 'accept', 'release', 'reject', 'renew'] as const;
/** Makes a client that has the wrong leader refresh its metadata. */
const UNKNOWN_LEADER = { leaderId: -1, leaderEpoch: -1 };

type Fetch = RequestOf<typeof fetchApi>;
type Acknowledge = RequestOf<typeof acknowledgeApi>;
type Named = SessionPartitionId & Acknowledge['topics'][number]['partitions'][number];
type Topic = NonNullable<ResponseOf<typeof fetchApi>['responses']>[number];
type Result = SessionPartitionId & NonNullable<Topic['partitions']>[number];

interface Outcome {
  readonly errorCode: number;
  readonly errorMessage?: string;
}

export async function shareFetch(
  request: Fetch,
  call: KafkaCall,
): Promise<ResponseOf<typeof fetchApi>> {
  const named = namedIn(request);
  const acknowledged = named.filter((each) => each.acknowledgementBatches.length > 0);
  const epoch = request.shareSessionEpoch;
  if (epoch === FIRST_EPOCH && acknowledged.length > 0) return { errorCode: K.INVALID_REQUEST };
  const forgotten = request.forgottenTopicsData.flatMap(({ topicId, partitions }) =>
    partitions.map((partitionIndex) => ({ topicId, partitionIndex })),
  );
  const session = enter(request, call, { added: named, forgotten });
  if ('errorCode' in session) return session;
  const fetches =
    epoch !== FINAL_EPOCH &&
    !request.isRenewAck &&
    request.maxRecords > 0 &&
    request.maxBytes !== 0;
  // Both are stored with one write.
  const [outcomes, fetched] = await Promise.all([
    Promise.all(acknowledged.map((each) => acknowledgeIn(session, each, request, call))),
    fetches ? acquire(session, request, call) : [],
  ]);
  if (epoch === FINAL_EPOCH) session.close();
  const acks = outcomes.map(({ errorCode, errorMessage = null, ...id }) => ({
    ...id,
    acknowledgeErrorCode: errorCode,
    acknowledgeErrorMessage: errorMessage,
  }));
  return {
    acquisitionLockTimeoutMs: session.lockDurationMs,
    responses: byTopic([...named, ...acks, ...fetched]),
  };
}

export async function shareAcknowledge(
  request: Acknowledge,
  call: KafkaCall,
): Promise<ResponseOf<typeof acknowledgeApi>> {
  if (request.shareSessionEpoch === FIRST_EPOCH)
    return { errorCode: K.INVALID_SHARE_SESSION_EPOCH };
  const session = enter(request, call, { added: [], forgotten: [] });
  if ('errorCode' in session) return session;
  const outcomes = namedIn(request).map((each) => acknowledgeIn(session, each, request, call));
  if (request.shareSessionEpoch === FINAL_EPOCH) session.close();
  return {
    acquisitionLockTimeoutMs: session.lockDurationMs,
    responses: byTopic(await Promise.all(outcomes)),
  };
}

function namedIn({ topics }: Acknowledge): Named[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions.map((each) => ({ ...each, topicId })),
  );
}

function enter(
  request: Acknowledge,
  call: KafkaCall,
  changes: Pick<SessionClaim, 'added' | 'forgotten'>,
): SessionHandle | Outcome {
  const group = request.groupId ?? '';
  const memberId = request.memberId ?? '';
  if (
    group === '' ||
    groupIdProblem(group) !== null ||
    memberId === '' ||
    memberId.length > MEMBER_ID_LENGTH_MAX
  ) {
    return {
      errorCode: K.INVALID_REQUEST,
      errorMessage: 'The group id or the member id is invalid',
    };
  }
  try {
    const claim = { group, memberId, epoch: request.shareSessionEpoch, ...changes };
    const session = call.services.queues.session(call.principal, claim, call.reservation);
    return typeof session === 'string' ? { errorCode: K[session] } : session;
  } catch (error) {
    return failureOf(call, error);
  }
}

async function acknowledgeIn(
  session: SessionHandle,
  { topicId, partitionIndex, acknowledgementBatches }: Named,
  { isRenewAck }: Acknowledge,
  call: KafkaCall,
): Promise<SessionPartitionId & Outcome> {
  const topic = call.services.node.topicIds.nameOf(topicId);
  const outcome = await orFailure(call, async (): Promise<Outcome> => {
    if (topic === undefined) return { errorCode: K.UNKNOWN_TOPIC_ID };
    const acks = acksOf(acknowledgementBatches);
    if (acks === null || (!isRenewAck && acks.some((each) => each.outcome === 'renew')))
      return { errorCode: K.INVALID_REQUEST };
    if (await session.acknowledge({ topic, partition: partitionIndex }, acks))
      return { errorCode: K.NONE };
    return {
      errorCode: K.INVALID_RECORD_STATE,
      errorMessage: 'The member does not hold the lock of a record',
    };
  });
  return { topicId, partitionIndex, ...outcome };
}

/** @returns null unless the batches are in order, and have one type for all offsets or for each. */
function acksOf(batches: Named['acknowledgementBatches']) {
  const acks: { from: number; count: number; outcome: (typeof OUTCOMES)[number] }[] = [];
  let end = 0;
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    const span = lastOffset + 1 - firstOffset;
    if (firstOffset < end || span < 1 || ![1, span].includes(types.length)) return null;
    end = lastOffset + 1;
    for (const [at, type] of types.entries()) {
      const outcome = OUTCOMES[type];
      const last = acks.at(-1);
      if (outcome === undefined) return null;
      if (at > 0 && last?.outcome === outcome) last.count += 1;
      else acks.push({ from: firstOffset + at, count: span / types.length, outcome });
    }
  }
  return acks;
}

async function acquire(session: SessionHandle, request: Fetch, call: KafkaCall): Promise<Result[]> {
  const { node, context } = call.services;
  // Each request begins with another partition. The step is irrational, so no rhythm starves one.
  const first = Math.floor(
    ((request.shareSessionEpoch * Math.SQRT2) % 1) * session.partitions.length,
  );
  const ids = [...session.partitions.slice(first), ...session.partitions.slice(0, first)];
  if (ids.some(({ topicId }) => node.topicIds.nameOf(topicId) === undefined)) await node.catchUp();
  const results: Result[] = [];
  const known = ids.flatMap((id) => {
    const topic = node.topicIds.nameOf(id.topicId);
    if (topic === undefined) results.push({ ...id, errorCode: K.UNKNOWN_TOPIC_ID });
    return topic === undefined ? [] : { id, topic, partition: id.partitionIndex };
  });
  const maxWaitMs = Math.max(0, Math.min(request.maxWaitMs, WAIT_MS_MAX));
  const found = await session.acquire(known, {
    records: request.maxRecords,
    bytes: Math.max(
      1,
      Math.min(request.maxBytes, context.limits.maxFetchBytes, call.reservation.wantedBytesMax),
    ),
    maxWaitMs: known.length === 0 ? 0 : maxWaitMs,
  });
  for (const [at, { id }] of known.entries()) {
    const result = found[at];
    if (result !== undefined)
      results.push({
        ...id,
        ...(isWalrusError(result) ? failureOf(call, result) : recordsOf(result)),
      });
  }
  if (results.length > 0 && results.every((each) => each.errorCode !== undefined))
    await sleep(context.clock, Math.min(maxWaitMs, ERROR_BACKOFF_MS));
  return results;
}

function recordsOf({ batches, ranges }: ShareDelivery): Partial<Result> {
  return {
    records: batches,
    acquiredRecords: ranges.map(({ from, count, deliveryCount }) => ({
      firstOffset: from,
      lastOffset: from + count - 1,
      deliveryCount,
    })),
  };
}

/** Merges what is known about each partition. */
function byTopic(results: readonly Result[]): Topic[] {
  const merged = new Map<string, Result>();
  for (const each of results) {
    const key = sessionPartitionKey(each);
    merged.set(key, { currentLeader: UNKNOWN_LEADER, ...merged.get(key), ...each });
  }
  return [...Map.groupBy(merged.values(), ({ topicId }) => topicId)].map(
    ([topicId, partitions]) => ({ topicId, partitions }),
  );
}
