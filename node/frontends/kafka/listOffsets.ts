/** ListOffsets: the beginning and the end of partitions, or records by their time. */
import type { Offset } from '../../../base/units.ts';
import { offset } from '../../../base/units.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { listOffsets as api } from '../../../protocol/kafka/messages/listOffsets.ts';
import type { PartitionName } from '../../log/router.ts';
import type { PartitionOffsets } from '../../services/partitionOffsets.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Request = RequestOf<typeof api>;
type Response = ResponseOf<typeof api>;
type Partition = NonNullable<NonNullable<Response['topics']>[number]['partitions']>[number];

/** Times that mean something else. */
const EARLIEST = -2;
const LATEST = -1;
/** The record with the latest time. */
const NEWEST = -3;
const EARLIEST_LOCAL = -4;
const LATEST_TIERED = -5;
const EARLIEST_PENDING_UPLOAD = -6;
/** The version that introduced each of them. */
const FIRST_VERSIONS: Readonly<Record<number, number>> = {
  [LATEST]: 1,
  [EARLIEST]: 1,
  [NEWEST]: 7,
  [EARLIEST_LOCAL]: 8,
  [LATEST_TIERED]: 9,
  [EARLIEST_PENDING_UPLOAD]: 11,
};

export async function listOffsets(
  { topics, isolationLevel }: Request,
  call: KafkaCall,
): Promise<Response> {
  return {
    topics: await Promise.all(
      topics.map(async ({ name, partitions }) => ({
        name,
        partitions: await Promise.all(
          partitions.map(async ({ partitionIndex, timestamp }) => ({
            partitionIndex,
            ...(await list(
              { topic: name, partition: partitionIndex },
              { timestampMs: timestamp, isCommitted: isolationLevel !== 0 },
              call,
            )),
          })),
        ),
      })),
    ),
  };
}

async function list(
  name: PartitionName,
  { timestampMs, isCommitted }: { readonly timestampMs: number; readonly isCommitted: boolean },
  call: KafkaCall,
): Promise<Partition> {
  const { principal, services, version } = call;
  try {
    const offsets = services.fetch.offsets(principal, name);
    if (timestampMs < 0 && version < (FIRST_VERSIONS[timestampMs] ?? Infinity)) {
      return { errorCode: KAFKA_ERROR.UNSUPPORTED_VERSION };
    }
    const found = await (isCommitted ? findStable : find)(offsets, timestampMs);
    if (found === null) return {};
    const leaderEpoch = offsets.epochAt(found.offset);
    return { offset: found.offset, timestamp: found.timestampMs ?? -1, leaderEpoch };
  } catch (error) {
    return { errorCode: failureOf(call, error).errorCode };
  }
}

/** A `read_committed` consumer's log ends at the last stable offset. */
async function findStable(offsets: PartitionOffsets, timestampMs: number): ReturnType<typeof find> {
  if (timestampMs === LATEST) return { offset: await offsets.stable() };
  const found = await find(offsets, timestampMs);
  return found?.timestampMs === undefined || found.offset < (await offsets.stable()) ? found : null;
}

async function find(
  offsets: PartitionOffsets,
  timestampMs: number,
): Promise<{ readonly offset: Offset; readonly timestampMs?: number } | null> {
  switch (timestampMs) {
    case EARLIEST_LOCAL:
      return { offset: (await offsets.tiers()).localStart };
    case EARLIEST:
      return await offsets.at({ type: 'earliest' });
    case LATEST:
      return await offsets.at({ type: 'latest' });
    case NEWEST:
      return await offsets.newest();
    case LATEST_TIERED:
    case EARLIEST_PENDING_UPLOAD: {
      const { remoteEnd } = await offsets.tiers();
      if (remoteEnd === null) return null;
      return { offset: timestampMs === LATEST_TIERED ? offset(remoteEnd - 1) : remoteEnd };
    }
    default:
      return await offsets.since(Math.min(timestampMs, Number.MAX_SAFE_INTEGER));
  }
}
