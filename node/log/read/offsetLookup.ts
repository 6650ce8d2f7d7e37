/** ListOffsets: the log start offset, the high watermark, or the offset for a timestamp. */
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import type { SegmentId } from '../../../base/units.ts';
import type {
  ListOffsetsRequest,
  ListOffsetsResponse,
} from '../../../protocol/client/listOffsets.ts';
import type { FindTimeResponse } from '../../../protocol/peer/replicas.ts';
import type { RemoteLog } from '../../state/tiering/fields.ts';
import { localStartOf } from '../../state/tiering/remoteLog.ts';
import type { PartitionRecord } from '../../state/types.ts';
import { leaderWaitMs } from './highWatermarks.ts';
import type { PartitionEnd } from './highWatermarks.ts';
import type { LogReader } from './logReader.ts';
import type { LogProgress } from './progress.ts';
import { scanRecords } from './recordScan.ts';
import type { Scan, TimedOffset } from './recordScan.ts';
import type { PartitionName, Router } from '../router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { TimeSearch } from './timeSearch.ts';
import { endUnconfirmed } from './unconfirmedReads.ts';
import type { FetchPartition } from '../../../protocol/client/fetch.ts';

type Context = ServerContext<
  | 'controller'
  | 'host'
  | 'metadata'
  | 'remote'
  | 'rpc'
  | 'segments'
  | 'self'
  | 'session'
  | 'starvation'
>;

const RETRY_MS = 25;
const NOTHING: FindTimeResponse = { isFound: false, offset: offset(0) };

/** Below the client library's 5 s timeout, so that a starved node still reports the cause. */
const WAIT_MS_MAX = 3500;

export interface OffsetServices {
  readonly context: Context;
  readonly router: Router;
  readonly reader: LogReader;
  readonly progress: LogProgress;
}

export class OffsetLookup {
  readonly #services: OffsetServices;
  readonly #times: TimeSearch;

  constructor(services: OffsetServices) {
    this.#services = services;
    this.#times = new TimeSearch(services);
  }

  /**
   * @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, NOT_LEADER if there is no leader in
   *   time ...
   */
  async list(request: ListOffsetsRequest): Promise<ListOffsetsResponse> {
    const { logStartOffset } = await this.#services.router.findPartition(request);
    if (request.at.type === 'earliest') return { offset: logStartOffset };
    if (request.at.type === 'time') {
      const { timestampMs } = request.at;
      const indexed = await this.#since(request, timestampMs);
      const mayBeDeleted =
        logStartOffset > 0 && indexed.isFound && indexed.offset === logStartOffset;
      const found = mayBeDeleted ? await this.since(request, timestampMs) : indexed;
      if (found !== null) return { offset: found.offset };
    }
    return { offset: (await this.end(request)).highWatermark };
  }

  /**
   * The first record at or after a time, and its time, or an earlier one where the record cannot be
   * read now.
   * @returns null if there is none.
   * @throws {WalrusError} As `list`.
   */
  async since(name: PartitionName, timestampMs: number): Promise<TimedOffset | null> {
    const request: ListOffsetsRequest = { ...name, at: { type: 'time', timestampMs } };
    const found = await this.#since(request, timestampMs);
    if (!found.isFound) return null;
    // The index gives no timestamp, and may have led to a record that has been deleted.
    const scan = await this.#scan(
      { ...name, offset: found.offset },
      (record) => record.timestampMs >= timestampMs,
    );
    return scan.match ?? (scan.stoppedAt === null ? null : { offset: scan.stoppedAt, timestampMs });
  }

  /**
   * The first record with the latest time.
   * @returns null if there is none.
   * @throws {WalrusError} As `list`.
   */
  async newest(name: PartitionName): Promise<TimedOffset | null> {
    await this.end(name); // so that this node knows the newest segment
    const partition = await this.#services.router.findPartition(name);
    const request: ListOffsetsRequest = { ...name, at: { type: 'latest' } };
    const segments = [...partition.segments].reverse(); // the last one is the most likely
    let newest: TimedOffset | null = null;
    for (const segmentId of segments) {
      const open = segmentId === segments[0] ? request : null;
      const since = (fromMs: number): Promise<FindTimeResponse> =>
        this.#sinceIn(segmentId, fromMs, open);
      const later: TimedOffset | null = await latestOf(since, newest?.timestampMs ?? 0);
      newest = later ?? newest;
    }
    if (partition.remote !== undefined)
      newest = await this.#orInStore(name, partition.remote, newest);
    if (newest === null || newest.offset >= partition.logStartOffset) return newest;
    const from = { ...name, offset: partition.logStartOffset };
    return (await this.#scan(from, () => false)).newest;
  }

  /** As `scanRecords`, but a replica that lags does not end it early. */
  async #scan(start: FetchPartition, isMatch: (record: TimedOffset) => boolean): Promise<Scan> {
    const first = await scanRecords(this.#services, start, isMatch);
    if (first.endedAt === undefined) return first;
    const { highWatermark } = await this.end(start);
    if (first.endedAt >= highWatermark) return first;
    return await this.#retry(start, async () => {
      const scan = await scanRecords(this.#services, start, isMatch);
      if ((scan.endedAt ?? Infinity) < highWatermark) throw endUnconfirmed(start);
      return scan;
    });
  }

  /** Prefers a record in the object store that is as late. */
  async #orInStore(
    name: PartitionName,
    { extents, evictedTo }: RemoteLog,
    newest: TimedOffset | null,
  ): Promise<TimedOffset | null> {
    const times = extents.filter(({ from }) => from < evictedTo).map((each) => each.maxTimestampMs);
    // The latest record of the first extent may have been deleted.
    for (const timeMs of times.sort((a, b) => b - a).slice(0, 2)) {
      const found = timeMs >= (newest?.timestampMs ?? 0) ? await this.since(name, timeMs) : null;
      if (found !== null) return found;
    }
    return newest;
  }

  /**
   * The confirmed end of a partition.
   * @throws {WalrusError} As `list`.
   */
  async end(name: PartitionName): Promise<PartitionEnd> {
    const { router, reader } = this.#services;
    await router.findPartition(name);
    return await this.#retry(name, async (timeoutMs) => {
      const [end = null] = await reader.watermarks.confirm([name], timeoutMs);
      if (end !== null) return end;
      await router.findPartition(name); // it may have been deleted
      throw endUnconfirmed(name);
    });
  }

  /** Retries a request that needs a leader, until the timeout. */
  async #retry<Result>(
    request: PartitionName,
    attempt: (timeoutMs: number) => Promise<Result>,
  ): Promise<Result> {
    const { clock, limits } = this.#services.context;
    const deadlineMs =
      clock.monotonicMs() +
      Math.min(leaderWaitMs(this.#services.context), limits.requestTimeoutMs, WAIT_MS_MAX);
    for (;;) {
      try {
        const leftMs = Math.max(1, deadlineMs - clock.monotonicMs());
        return await attempt(leftMs);
      } catch (error) {
        if (!isWalrusError(error) || !error.retriable) throw error;
        if (clock.monotonicMs() + RETRY_MS >= deadlineMs) throw this.#endUnknown(request, error);
      }
      await sleep(clock, RETRY_MS);
    }
  }

  #endUnknown({ topic, partition }: PartitionName, cause: WalrusError): WalrusError {
    const { session } = this.#services.context;
    const what = `Cannot get the high watermark of ${topic}/${partition}`;
    if (session.isFresh) {
      return new WalrusError('NOT_LEADER', `${what}: it has no leader at the moment`, { cause });
    }
    const why = 'this node has lost contact with the metadata leader';
    return new WalrusError('METADATA_UNAVAILABLE', `${what}: ${why}`, { cause });
  }

  /** The first record at or after that time, or the end. */
  async #since(request: ListOffsetsRequest, timestampMs: number): Promise<FindTimeResponse> {
    const found = await this.#search(request, timestampMs);
    if (found.isFound) return found;
    // This node may not have known the newest segment. Once the end is confirmed, it does.
    const { highWatermark } = await this.end(request);
    return highWatermark > found.offset ? await this.#search(request, timestampMs) : found;
  }

  async #search(request: ListOffsetsRequest, timestampMs: number): Promise<FindTimeResponse> {
    const partition = await this.#services.router.findPartition(request);
    const localStart = localStartOf(this.#services.router.metadata, partition);
    const found = await this.#searchDisks(request, partition, timestampMs);
    if (partition.remote === undefined) return found;
    // Afterwards, so that it covers what has been evicted meanwhile.
    const earlier = await this.#times.searchStore(request, timestampMs, localStart);
    return earlier === null ? found : { isFound: true, offset: earlier };
  }

  async #searchDisks(
    request: ListOffsetsRequest,
    partition: PartitionRecord,
    timestampMs: number,
  ): Promise<FindTimeResponse> {
    const segments = [...partition.segments]; // retention shortens the list
    let end = partition.logStartOffset;
    for (const segmentId of segments) {
      const isLast = segmentId === segments.at(-1);
      const found = await this.#sinceIn(segmentId, timestampMs, isLast ? request : null);
      end = offset(Math.max(end, found.offset));
      if (found.isFound) return { isFound: true, offset: end };
    }
    return { isFound: false, offset: end };
  }

  /** @param open - The request if this is the partition's last segment, otherwise null. */
  async #sinceIn(
    segmentId: SegmentId,
    timestampMs: number,
    open: ListOffsetsRequest | null,
  ): Promise<FindTimeResponse> {
    const search = async (): Promise<FindTimeResponse> => {
      // It may have been sealed in the meantime.
      const segment = this.#services.router.metadata.segments.get(segmentId);
      if (segment === undefined || segment.endOffset === segment.baseOffset) return NOTHING;
      return await this.#times.search(segment, timestampMs);
    };
    return await (open === null ? search() : this.#retry(open, search));
  }
}

/** Finds the maximum timestamp by binary search. */
async function latestOf(
  since: (fromMs: number) => Promise<FindTimeResponse>,
  fromMs: number,
): Promise<TimedOffset | null> {
  let latest: TimedOffset | null = null;
  let lowMs = fromMs;
  let highMs = Number.MAX_SAFE_INTEGER;
  for (let atMs = fromMs; lowMs < highMs; atMs = lowMs + Math.floor((highMs - lowMs) / 2)) {
    const found = await since(atMs);
    if (found.isFound) {
      latest = { offset: found.offset, timestampMs: atMs };
      lowMs = atMs + 1;
    } else highMs = atMs;
  }
  return latest;
}
