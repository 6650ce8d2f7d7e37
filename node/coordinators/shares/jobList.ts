/** Lists a queue's running, retrying or scheduled jobs for an operator. Any node can. */
import { decodeUtf8Lossy } from '../../../base/binary/bytes.ts';
import { orNull } from '../../../base/orNull.ts';
import { within } from '../../../base/scheduling/within.ts';
import {
  JOB_PAGE_COUNT,
  type JobState,
  type ListedJob,
  type ListedJobs,
} from '../../../protocol/client/queues.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { ShareProgress } from '../../state/shares.ts';
import { shareConfigsOf } from '../groups/groupConfigs.ts';
import type { ChunkRecord } from './chunk.ts';
import { dueAtMsOf } from './jobStatus.ts';
import type { QueueRouter } from './queueRouter.ts';
import type { ShareReads } from './shareLog.ts';
import { statusOf } from './storedRanges.ts';
import { STAGES } from './tally.ts';

const KEY_BYTES_MAX = 200;
/** How long keys are read. The list is more important. */
const KEYS_MS_MAX = 3000;
/** Leaders that are asked at once. */
const ASKED_COUNT_MAX = 32;

interface ListServices {
  readonly context: ServerContext<'metadata'>;
  readonly queues: QueueRouter;
  readonly reads: ShareReads;
}

/** @throws {WalrusError} A retriable error if a scheduled partition has no leader. */
export async function listJobs(
  services: ListServices,
  shares: readonly ShareProgress[],
  state: JobState,
): Promise<ListedJobs> {
  let total = 0;
  let jobs: ListedJob[] = [];
  for (let at = 0; at < shares.length; at += ASKED_COUNT_MAX) {
    const some = shares.slice(at, at + ASKED_COUNT_MAX);
    const found = await Promise.all(some.map((share) => jobsOf(services, share, state)));
    total = found.reduce((sum, each) => sum + each.total, total);
    jobs = firstOf([...jobs, ...found.flatMap((each) => each.jobs)]);
  }
  return { total, jobs: await withKeys(services, jobs) };
}

function firstOf<Item extends { readonly atMs: number }>(items: Item[]): Item[] {
  return items.sort((a, b) => a.atMs - b.atMs).slice(0, JOB_PAGE_COUNT);
}

async function jobsOf(
  { context, queues }: ListServices,
  share: ShareProgress,
  state: JobState,
): Promise<ListedJobs> {
  const { group, topic, partition, pending, waiting } = share;
  const configs = shareConfigsOf(context.metadata.state, group);
  const ranges = pending
    .flat()
    .filter((range) => STAGES[statusOf(range).type] === state)
    .map((range) => ({
      range,
      atMs:
        state === 'running' ? (range.sinceMs ?? 0) : dueAtMsOf(statusOf(range), configs.delayMs),
    }));
  let total = ranges.reduce((sum, { range }) => sum + range.count, 0);
  const common = { topic, partition, key: null, deliveryCount: 0, worker: '', error: '' };
  const jobs: ListedJob[] = [];
  for (const { range, atMs } of firstOf(ranges)) {
    const { from, count, deliveryCount, worker = '', error = '' } = range;
    for (let offset = from; offset < from + count && jobs.length < JOB_PAGE_COUNT; offset += 1)
      jobs.push({ ...common, offset, deliveryCount, atMs, worker, error });
  }
  if (state === 'scheduled' && configs.mode === 'scheduled') {
    const upcoming = await queues.upcoming({ group, topic, partition });
    jobs.push(...upcoming.map((each) => ({ ...common, ...each })));
    // The stored count trails the leader's.
    total +=
      upcoming.length < JOB_PAGE_COUNT
        ? upcoming.length
        : Math.max(upcoming.length, waiting?.count ?? 0);
  }
  return { total, jobs };
}

async function withKeys(
  { context, reads }: ListServices,
  jobs: readonly ListedJob[],
): Promise<ListedJob[]> {
  const keys = new Map<ListedJob, string | null>();
  const untilMs = context.clock.monotonicMs() + KEYS_MS_MAX;
  const readAll = async (): Promise<void> => {
    for (const some of Map.groupBy(jobs, (job) => `${job.topic}/${job.partition}`).values()) {
      let left = some.sort((a, b) => a.offset - b.offset);
      while (left[0] !== undefined && context.clock.monotonicMs() < untilMs) {
        const offsets = left.map(({ offset }) => offset);
        const chunks = (await orNull(reads.readSingles(left[0], offsets, false))) ?? [];
        for (const [at, job] of left.entries()) keys.set(job, keyOf(chunks[at]?.records[0]));
        left = left.slice(Math.max(1, chunks.length));
      }
    }
  };
  await within(context.clock, KEYS_MS_MAX, readAll());
  return jobs.map((job) => ({ ...job, key: keys.get(job) ?? null }));
}

function keyOf(record: ChunkRecord | undefined): string | null {
  if (record === undefined || record.keyLength < 0) return null;
  const { bytes, keyStart, keyLength } = record;
  return decodeUtf8Lossy(bytes.subarray(keyStart, keyStart + Math.min(keyLength, KEY_BYTES_MAX)));
}
