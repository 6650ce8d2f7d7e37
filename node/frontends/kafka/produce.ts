/** Produce: each partition's batches go into the log as they are. */
import { assertDefined } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { produce as api } from '../../../protocol/kafka/messages/produce.ts';
import type { Acks, ProduceRequest } from '../../../protocol/client/produce.ts';
import { BATCH_HEADER_BYTES, leaderEpochOf, producerIdOf } from '../../../protocol/recordBatch.ts';
import { batchLimitOf, replicasBeyondQuorum } from '../../log/append/topicPolicy.ts';
import { failureOf } from './call.ts';
import type { KafkaCall, KafkaServices } from './call.ts';
import { brokersOf } from './metadata.ts';

type Request = RequestOf<typeof api>;
type Topic = NonNullable<ResponseOf<typeof api>['responses']>[number];
type Partition = NonNullable<Topic['partitionResponses']>[number];

/**
 * `acks=all` means all that count for the commit, as it does for Kafka's in-sync replicas. Nobody
 * waits for `acks=0`, so its batches stay queued until they are safe.
 */
const ACKS: Readonly<Record<number, Acks>> = { 0: 'quorum', 1: 'leader', [-1]: 'quorum' };
/**
 * Kafka applies a request's timeout only with `acks=all`. Other batches wait at least this long.
 */
const TIMEOUT_MS_MIN = 30_000;
/** From this version on, a response can name the leader and its address (KIP-951). */
const FIRST_WITH_LEADER = 10;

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
  if (responses.some((topic) => topic.partitionResponses.some(isRedirected))) {
    const { brokers } = brokersOf(await call.services.describe.metadata({ topics: [] }), call);
    return { responses, nodeEndpoints: brokers };
  }
  if (request.acks !== 0) return { responses };
  const failed = responses.flatMap((topic) => topic.partitionResponses).find(isFailed);
  // The only way to tell the producer is to close the connection, as Kafka does.
  if (failed !== undefined) throw new WalrusError('CONNECTION_FAILED', failed.errorMessage ?? '');
  return null;
}

function isRedirected({ currentLeader }: Partition): boolean {
  return currentLeader !== undefined;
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
  const acks = acksOf(acksNumber, partition.topic, call);
  if (acks === undefined) return { index, errorCode: KAFKA_ERROR.INVALID_REQUIRED_ACKS };
  const timeoutMs = Math.max(askedMs, acksNumber === -1 ? 0 : TIMEOUT_MS_MIN);
  const request = { ...partition, acks, timeoutMs, batches: batches ?? new Uint8Array(0) };
  try {
    const refusal = call.guard.refusal({ name: 'Produce', request }) ?? refusalOf(request, call);
    if (refusal !== null) throw refusal;
    return route(request, call, acksNumber !== 0) ?? (await store(request, call));
  } catch (error) {
    const known = call.services.router.knownTopic(partition.topic)?.partitions[index];
    // Without it, Kafka's client only repeats what an unknown producer has sent.
    const logStartOffset = known?.logStartOffset ?? -1;
    return { index, baseOffset: -1, logStartOffset, ...failureOf(call, error) };
  }
}

/** `min.insync.replicas` applies only to `acks=all`. */
function acksOf(acks: number, topic: string, { services }: KafkaCall): Acks | undefined {
  return acks === 0 && replicasBeyondQuorum(services.context, topic) > 0 ? 'leader' : ACKS[acks];
}

/**
 * Pins a producer without idempotence to this node, and sends a busy idempotent one to the leader.
 * @returns the response that redirects the producer, or null if this node takes the batch.
 */
function route(request: ProduceRequest, call: KafkaCall, hasResponse: boolean): Partition | null {
  const {
    services: { router, pins },
    session,
    version,
  } = call;
  const { batches, partition: index } = request;
  const leadership = router.leadership(request);
  if (leadership === undefined || batches.length < BATCH_HEADER_BYTES) return null;
  const { segmentId, topicId, leader } = leadership.segment;
  if (producerIdOf(batches, 0) < 0) {
    pins.hold(leadership.segment, session.connection);
    return null;
  }
  const mayRedirect = hasResponse && version >= FIRST_WITH_LEADER && leadership.type === 'There';
  // Metadata would send the producer back to a pinned node.
  if (!mayRedirect || pins.nodeOf(topicId, index) !== undefined) return null;
  if (!session.redirects.isDue(segmentId, batches)) return null;
  const currentLeader = { leaderId: leader.nodeId, leaderEpoch: leaderEpochOf(segmentId) };
  return { index, baseOffset: -1, errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER, currentLeader };
}

async function store(request: ProduceRequest, { services }: KafkaCall): Promise<Partition> {
  const { batches, logStartOffset } = await services.produce.produce(request);
  const { baseOffset, appendTimeMs } = assertDefined(batches[0], 'A request has a batch');
  return { index: request.partition, baseOffset, logAppendTimeMs: appendTimeMs, logStartOffset };
}

function refusalOf({ topic, batches }: ProduceRequest, call: KafkaCall): WalrusError | null {
  const limitBytes = batchLimitOf(call.services.context, topic);
  if (batches.length <= limitBytes) return null;
  const message = `Cannot append ${batches.length} bytes at once to topic ${topic}`;
  return new WalrusError(
    'TOO_LARGE',
    `${message}: the limit is ${limitBytes}, by max.message.bytes`,
  );
}
