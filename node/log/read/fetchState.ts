/** A fetch in progress: the types and predicates that its stages share. */
import { WalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import type { FetchPartition, FetchRequest, FetchResult } from '../../../protocol/client/fetch.ts';
import type { PartitionEnd } from './highWatermarks.ts';
import type { LogReader } from './logReader.ts';
import type { LogProgress } from './progress.ts';
import type { Holder, Router } from '../router.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<
  | 'bounds'
  | 'drain'
  | 'health'
  | 'host'
  | 'identity'
  | 'metadata'
  | 'outcomes'
  | 'remote'
  | 'rpc'
  | 'segments'
  | 'self'
  | 'session'
  | 'starvation'
  | 'storage'
>;

export const NO_BATCHES = new Uint8Array(0);

/** A partition with a limit of its own, which a Kafka client may set. */
export interface PartitionFetch extends FetchPartition {
  readonly maxBytes?: number;
  /** Set by the fetcher: the confirmed end when the fetch began, or null without a leader. */
  readonly end?: PartitionEnd | null;
}

/** Ends a long poll because of a partition that the fetch has left out. */
export interface WakeUp {
  readonly isWoken: boolean;
  /** @returns a function that removes the listener. */
  onWake(listener: () => void): () => void;
}

export interface FetchSpec extends FetchRequest {
  readonly partitions: readonly PartitionFetch[];
  /** The client takes the high watermark for the end, so a lower bound will not do. */
  readonly needsConfirmedEnd?: boolean;
  /** When the request arrived. A confirmation that the leader has sent since then will do. */
  readonly arrivedMs?: number;
  /** `read_committed`: no records of open or aborted transactions. */
  readonly isCommitted?: boolean;
  readonly wakeUp?: WakeUp | undefined;
  /** The client cannot be told of a gap at the end of the log, so the long poll continues there. */
  readonly waitsBehindGaps?: boolean;
  /** The client would rather wait briefly than get records from another zone. */
  readonly prefersOwnZone?: boolean;
}

export interface FetchServices {
  readonly context: Context;
  readonly router: Router;
  readonly reader: LogReader;
  readonly progress: LogProgress;
}

/** A result is cut short if it would not grow by waiting: a limit or a seal has ended it. */
export type PartitionResult = FetchResult & {
  readonly isCutShort?: boolean;
  /** Its records are on their way from the object store. */
  readonly isDownloading?: boolean;
  /** Its records are on their way from a cold disk. */
  readonly loaded?: Promise<unknown>;
};

/** The result of a local read, or the replicas to try in order. */
export type PartitionRead = PartitionResult | { readonly holders: readonly Holder[] };

/** Whether the client needs a confirmed high watermark, and no leader has given one. */
export function lacksEnd({ needsConfirmedEnd }: FetchSpec, { end }: PartitionFetch): boolean {
  return needsConfirmedEnd === true && end === null;
}

/** Whether committed records are known to follow an offset. */
export function isBehind({ end }: PartitionFetch, at: Offset): boolean {
  return at < (end?.highWatermark ?? 0);
}

/** The partition at a valid index. */
export function partitionAt(
  { partitions }: Pick<FetchSpec, 'partitions'>,
  index: number,
): PartitionFetch {
  return partitions[index] as PartitionFetch;
}

/** Whether there is nothing to return but what is being downloaded. */
export function awaitsDownload(results: readonly PartitionResult[]): boolean {
  return results.some((each) => each.isDownloading === true) && !isEnough(results, 1);
}

/** The total size of the batches that were read. */
export function bytesOf(reads: readonly PartitionRead[]): number {
  let bytes = 0;
  for (const read of reads) if ('batches' in read) bytes += read.batches.length;
  return bytes;
}

/**
 * Whether the fetch can complete: it has `minBytes`, an error to report, or a partition that only
 * the next fetch can advance. Whole batches rarely add up to a limit, so a backlog may never fill
 * `minBytes`.
 */
export function isEnough(results: readonly PartitionResult[], minBytes: number): boolean {
  let bytes = 0;
  for (const result of results) {
    if (result instanceof WalrusError || result.isCutShort === true) return true;
    bytes += result.batches.length;
  }
  return bytes >= minBytes;
}
