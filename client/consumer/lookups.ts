/** Where a reader starts and ends, in the presence of transactions. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type {
  FetchPositionsRequest,
  FetchPositionsResponse,
  FetchedOffset,
  TopicPartition,
} from '../../protocol/client/fetchPositions.ts';
import type { OffsetPosition } from '../../protocol/client/listOffsets.ts';
import { UnstableScan } from '../../protocol/unstableScan.ts';
import type { ConnectionPool } from '../net/pool.ts';
import type { ReadingOptions } from './consumerOptions.ts';

const SCAN_FETCH_BYTES = 2 * MIB;

export type LookupSettings = Pick<ReadingOptions, 'isolationLevel'> & {
  readonly requestTimeoutMs: number;
};

/** Where a reader ends, and the high watermark, which may be higher. */
interface Ends {
  readonly end: Offset;
  readonly highWatermark: Offset;
}

/** Finds how far a reader can read now. */
export async function endsOf(
  pool: Pick<ConnectionPool, 'call'>,
  { topic, partition }: TopicPartition,
  { isolationLevel, requestTimeoutMs: timeoutMs }: LookupSettings,
): Promise<Ends> {
  if (isolationLevel !== 'read_uncommitted') {
    const ends = await pool.call(APIS.StableOffset, { topic, partition }, { timeoutMs });
    return { end: ends.stableOffset, highWatermark: ends.highWatermark };
  }
  const request = { topic, partition, at: { type: 'latest' } } as const;
  const { offset } = await pool.call(APIS.ListOffsets, request, { timeoutMs });
  return { end: offset, highWatermark: offset };
}

/** As `endsOf`, but `end` also covers the committed records behind an open transaction. */
export async function findCommittedEnd(
  pool: Pick<ConnectionPool, 'call'>,
  { topic, partition }: TopicPartition,
  settings: LookupSettings,
): Promise<Ends> {
  const { end, highWatermark } = await endsOf(pool, { topic, partition }, settings);
  const scan = new UnstableScan(end, highWatermark);
  const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: SCAN_FETCH_BYTES };
  const timeoutMs = settings.requestTimeoutMs;
  while (scan.fetchOffset !== null) {
    const partitions = [{ topic, partition, offset: scan.fetchOffset }];
    const request = { ...limits, partitions, readsUncommitted: true };
    scan.add((await pool.call(APIS.Fetch, request, { timeoutMs })).results[0]);
  }
  return { end: scan.end, highWatermark };
}

/** The offset at which a reader starts. */
export async function startOf(
  pool: Pick<ConnectionPool, 'call'>,
  request: TopicPartition & { readonly at: OffsetPosition },
  settings: LookupSettings,
): Promise<Offset> {
  if (request.at.type === 'latest') return (await endsOf(pool, request, settings)).end;
  const timeoutMs = settings.requestTimeoutMs;
  return (await pool.call(APIS.ListOffsets, request, { timeoutMs })).offset;
}

/** Lists all offsets of a group, which need not exist. */
export async function listCommitted(
  pool: Pick<ConnectionPool, 'call'>,
  group: string,
  timeoutMs: number,
): Promise<readonly FetchedOffset[]> {
  try {
    const { offsets } = await pool.call(APIS.FetchPositions, { group }, { timeoutMs });
    return offsets.filter(({ offset }) => offset !== undefined);
  } catch (error) {
    if (!isWalrusError(error, 'GROUP_NOT_FOUND')) throw error;
    return [];
  }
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
