/** Lists a queue's jobs in one state for an operator, or finds them by key. Any node can. */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import {
  JOB_PAGE_COUNT,
  type JobState,
  type ListedJob,
  type ListedJobs,
} from '../../../protocol/client/queues.ts';
import { shareConfigsOf } from '../../coordinators/groups/groupConfigs.ts';
import { dueAtMsOf } from '../../coordinators/shares/jobStatus.ts';
import { statusOf } from '../../coordinators/shares/storedRanges.ts';
import { STAGES } from '../../coordinators/shares/tally.ts';
import type { PendingRange } from '../../state/pendingRanges.ts';
import type { ShareProgress } from '../../state/shares.ts';
import type { Backend } from '../backend.ts';
import { SEARCH_MS_MAX, withKey, withKeys } from './jobKeys.ts';
import { type JobSearch, findWaiting, shortHashOfKey } from './waitingJobs.ts';

/** Partitions that are asked at once. */
const ASKED_COUNT_MAX = 32;

type Found = Required<ListedJobs>;
type Request = JobSearch & { readonly state: JobState };

/** @throws {WalrusError} A retriable error if a partition that must be asked has no leader. */
export async function listJobs(
  backend: Backend,
  shares: readonly ShareProgress[],
  { state, key }: { readonly state: JobState; readonly key?: string | undefined },
): Promise<ListedJobs> {
  const untilMs = backend.context.clock.monotonicMs() + SEARCH_MS_MAX;
  const request = { state, untilMs, key: key === undefined ? key : encodeUtf8(key) };
  let all = merged([]);
  for (let at = 0; at < shares.length; at += ASKED_COUNT_MAX) {
    const parts = shares
      .slice(at, at + ASKED_COUNT_MAX)
      .flatMap((share) => [
        pendingJobs(backend, share, request),
        loggedJobs(backend, share, request),
      ]);
    all = merged([all, ...(await Promise.all(parts))]);
  }
  const { total, jobs, isPartial } = all;
  return { total, jobs: await withKeys(backend, jobs), ...(isPartial === true && { isPartial }) };
}

function merged(parts: readonly Found[]): Found {
  return {
    total: parts.reduce((sum, each) => sum + each.total, 0),
    jobs: firstOf(parts.flatMap((each) => each.jobs)),
    isPartial: parts.some((each) => each.isPartial === true),
  };
}

function firstOf<Item extends { readonly atMs: number }>(items: Item[]): Item[] {
  return items.sort((a, b) => a.atMs - b.atMs).slice(0, JOB_PAGE_COUNT);
}

function stateOf(range: PendingRange): string {
  const stage = STAGES[statusOf(range).type];
  return stage === 'new' || stage === 'behind' ? 'waiting' : stage;
}

function jobAt(
  { topic, partition }: ShareProgress,
  fields: Pick<ListedJob, 'offset' | 'atMs'> & Partial<ListedJob>,
): ListedJob {
  return { topic, partition, key: null, deliveryCount: 0, worker: '', error: '', ...fields };
}

/** Those that the metadata has. */
async function pendingJobs(
  backend: Backend,
  share: ShareProgress,
  { state, key, untilMs }: Request,
): Promise<Found> {
  const { delayMs } = shareConfigsOf(backend.router.metadata, share.group);
  const hash = key && shortHashOfKey(key);
  const ranges = share.pending
    .flat()
    .filter((range) => stateOf(range) === state && (range.key ?? hash) === (hash ?? range.key))
    .map((range) => ({
      range,
      atMs: state === 'running' ? (range.sinceMs ?? 0) : dueAtMsOf(statusOf(range), delayMs),
    }));
  const total = ranges.reduce((sum, { range }) => sum + range.count, 0);
  const countMax = key === undefined ? JOB_PAGE_COUNT : Infinity;
  const jobs: ListedJob[] = [];
  for (const { range, atMs } of ranges.sort((a, b) => a.atMs - b.atMs)) {
    const { from, count, deliveryCount, worker = '', error = '' } = range;
    for (let offset = from; offset < from + count && jobs.length < countMax; offset += 1)
      jobs.push(jobAt(share, { offset, deliveryCount, atMs, worker, error }));
  }
  if (key === undefined) return { total, jobs, isPartial: false };
  const { found, isPartial } = await withKey(backend, jobs, { key, untilMs });
  return { total: found.length, jobs: found, isPartial };
}

/** Those that wait in the log. */
async function loggedJobs(
  backend: Backend,
  share: ShareProgress,
  request: Request,
): Promise<Found> {
  const { state, key } = request;
  const { group, topic, partition, waiting } = share;
  if (state === 'waiting') {
    const { found, isPartial } = await findWaiting(backend, share, request);
    return { total: found.length, jobs: found.map((each) => jobAt(share, each)), isPartial };
  }
  if (state !== 'scheduled' || shareConfigsOf(backend.router.metadata, group).mode !== 'scheduled')
    return merged([]);
  const upcoming = await backend.queues.upcoming({ group, topic, partition }, key);
  const { length } = upcoming;
  // The stored count trails the leader's.
  const total = length < JOB_PAGE_COUNT ? length : Math.max(length, waiting?.count ?? 0);
  return { total, jobs: upcoming.map((each) => jobAt(share, each)), isPartial: false };
}
