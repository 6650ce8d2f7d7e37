/** Lists the failed records that a queue keeps, and finds them by key. Any node can. */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import {
  FAILED_PAGE_COUNT,
  type FailedRecords,
  type ResolveFailedRequest,
} from '../../../protocol/client/queues.ts';
import { listRanges } from '../../coordinators/shares/failedRecords.ts';
import { sizeOf } from '../../state/offsetRanges.ts';
import {
  type FailedRecord,
  type ShareProgress,
  countRedrivable,
  failedRangesIn,
  keptIn,
} from '../../state/shares.ts';
import type { Backend } from '../backend.ts';
import { type JobPlace, SEARCH_MS_MAX, withKey, withKeys } from './jobKeys.ts';

/** A search reads each record, so it takes no more than these. */
const SEARCHED_COUNT_MAX = 200_000;
/** The highest count that a response can have. */
export const U32_MAX = 2 ** 32 - 1;

type Failed = JobPlace & FailedRecord;

/** Returns a page: the latest first, and those without reasons last. */
export async function listFailed(
  backend: Backend,
  shares: readonly ShareProgress[],
  { skip, key }: { readonly skip: number; readonly key?: string | undefined },
): Promise<FailedRecords> {
  const found = key === undefined ? null : await findFailed(backend, shares, key);
  const page =
    found?.slice(skip, skip + FAILED_PAGE_COUNT) ?? pageOf(shares, skip, FAILED_PAGE_COUNT);
  const total = Math.min(found?.length ?? countOf(shares), U32_MAX);
  return { total, records: await withKeys(backend, page) };
}

/** Jobs by `TOPIC/PARTITION`. */
export type Chosen = ReadonlyMap<string, readonly JobPlace[]>;

/** @returns null if the request is about all failed records. */
export async function chooseFailed(
  backend: Backend,
  shares: readonly ShareProgress[],
  { key, jobs }: ResolveFailedRequest,
): Promise<Chosen | null> {
  const partitionOf = ({ topic, partition }: JobPlace): string => `${topic}/${partition}`;
  if (key === undefined) return jobs === undefined ? null : Map.groupBy(jobs, partitionOf);
  const nameOf = (job: JobPlace): string => `${partitionOf(job)}/${job.offset}`;
  const named = new Set(jobs?.map(nameOf));
  const found = await findFailed(backend, shares, key);
  return Map.groupBy(
    found.filter((job) => jobs === undefined || named.has(nameOf(job))),
    partitionOf,
  );
}

/** @throws {WalrusError} LIMIT_REACHED rather than return only some: a redrive may follow. */
async function findFailed(
  backend: Backend,
  shares: readonly ShareProgress[],
  key: string,
): Promise<Failed[]> {
  const count = countOf(shares);
  if (count <= SEARCHED_COUNT_MAX) {
    const untilMs = backend.context.clock.monotonicMs() + SEARCH_MS_MAX;
    const search = { key: encodeUtf8(key), untilMs };
    const { found, isPartial } = await withKey(backend, pageOf(shares, 0, count), search);
    if (!isPartial) return found;
  }
  throw new WalrusError(
    'LIMIT_REACHED',
    `Cannot read the keys of all ${count} failed records in time: try again, or choose jobs by their offsets`,
  );
}

function countOf(shares: readonly ShareProgress[]): number {
  return shares.reduce((sum, share) => sum + countRedrivable(share), 0);
}

function pageOf(shares: readonly ShareProgress[], skip: number, countMax: number): Failed[] {
  const latest = shares
    .flatMap((share) =>
      keptIn(share)
        .map((record) => ({ share, record }))
        .reverse(),
    )
    .sort((a, b) => b.record.failedAtMs - a.record.failedAtMs);
  const page = latest
    .slice(skip, skip + countMax)
    .map(({ share: { topic, partition }, record }) => ({ topic, partition, ...record }));
  let passedCount = latest.length;
  for (const share of shares) {
    const { topic, partition } = share;
    const ranges = failedRangesIn(share);
    for (const record of listRanges(
      ranges,
      Math.max(0, skip - passedCount),
      countMax - page.length,
    ))
      page.push({ topic, partition, ...record });
    passedCount += sizeOf(ranges);
  }
  return page;
}
