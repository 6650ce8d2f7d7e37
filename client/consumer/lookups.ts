/** Where a reader starts and ends, in the presence of transactions. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type {
  FetchPositionsRequest,
  FetchPositionsResponse,
  TopicPartition,
} from '../../protocol/client/fetchPositions.ts';
import type { OffsetPosition } from '../../protocol/client/listOffsets.ts';
import type { ConnectionPool } from '../net/pool.ts';
import type { ReadingOptions } from './consumerOptions.ts';

type Settings = Pick<ReadingOptions, 'isolationLevel'> & { readonly requestTimeoutMs: number };

/** How far a reader can read now, and the high watermark, which may be higher. */
export async function endsOf(
  pool: Pick<ConnectionPool, 'call'>,
  { topic, partition }: TopicPartition,
  { isolationLevel, requestTimeoutMs: timeoutMs }: Settings,
): Promise<{ readonly end: Offset; readonly highWatermark: Offset }> {
  if (isolationLevel !== 'read_uncommitted') {
    try {
      const ends = await pool.call(APIS.StableOffset, { topic, partition }, { timeoutMs });
      return { end: ends.stableOffset, highWatermark: ends.highWatermark };
    } catch (error) {
      // A cluster with a node of an earlier release has no transactions.
      if (!isWalrusError(error, 'UNSUPPORTED_VERSION')) throw error;
    }
  }
  const request = { topic, partition, at: { type: 'latest' } } as const;
  const { offset } = await pool.call(APIS.ListOffsets, request, { timeoutMs });
  return { end: offset, highWatermark: offset };
}

/** The offset at which a reader starts. */
export async function startOf(
  pool: Pick<ConnectionPool, 'call'>,
  request: TopicPartition & { readonly at: OffsetPosition },
  settings: Settings,
): Promise<Offset> {
  if (request.at.type === 'latest') return (await endsOf(pool, request, settings)).end;
  const timeoutMs = settings.requestTimeoutMs;
  return (await pool.call(APIS.ListOffsets, request, { timeoutMs })).offset;
}

/** Whether committed offsets are unavailable until an open transaction ends (T5). */
export function isStaged(error: unknown): boolean {
  return error instanceof WalrusError && error.details['isStaged'] === true;
}

/** A group's committed offsets. @throws {WalrusError} At once, if `isStaged`. */
export async function committedOffsets(
  pool: Pick<ConnectionPool, 'call'>,
  request: FetchPositionsRequest,
  timeoutMs: number,
): Promise<FetchPositionsResponse> {
  const staged: WalrusError[] = [];
  const retry = (error: WalrusError): FetchPositionsRequest | null => {
    if (!isStaged(error)) return request;
    staged.push(error);
    return null;
  };
  try {
    return await pool.call(APIS.FetchPositions, request, { timeoutMs, retry });
  } catch (error) {
    throw staged[0] ?? error;
  }
}
