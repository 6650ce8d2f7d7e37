/** Reads the keys of single jobs from the log. Any node can. */
import { decodeUtf8Lossy } from '../../../base/binary/bytes.ts';
import { orNull } from '../../../base/orNull.ts';
import { within } from '../../../base/scheduling/within.ts';
import type { ChunkRecord } from '../../coordinators/shares/chunk.ts';
import type { PartitionName } from '../../log/router.ts';
import type { Backend } from '../backend.ts';

const KEY_BYTES_MAX = 200;
/** How long keys are read for a list. The list is more important. */
const LISTED_MS_MAX = 3000;
/** How long a search takes at most. That is less than a client waits. */
export const SEARCH_MS_MAX = 8000;

export interface JobPlace extends PartitionName {
  readonly offset: number;
}

/** The start of a record's key, as text. */
export function shownKeyOf(record: ChunkRecord | undefined): string | null {
  if (record === undefined || record.keyLength < 0) return null;
  const { bytes, keyStart, keyLength } = record;
  return decodeUtf8Lossy(bytes.subarray(keyStart, keyStart + Math.min(keyLength, KEY_BYTES_MAX)));
}

export function hasKey(record: ChunkRecord | undefined, key: Uint8Array): boolean {
  if (record?.keyLength !== key.length) return false;
  return key.every((byte, at) => byte === record.bytes[record.keyStart + at]);
}

/** Adds the keys that can be read in time. */
export async function withKeys<Job extends JobPlace>(
  backend: Backend,
  jobs: readonly Job[],
): Promise<(Job & { key: string | null })[]> {
  const keys = new Map<Job, string | null>();
  const untilMs = backend.context.clock.monotonicMs() + LISTED_MS_MAX;
  await visitRecords(backend, jobs, untilMs, (job, record) => keys.set(job, shownKeyOf(record)));
  return jobs.map((job) => ({ ...job, key: keys.get(job) ?? null }));
}

/** Keeps the jobs with a key, in their order. The result is partial if any could not be read. */
export async function withKey<Job extends JobPlace>(
  backend: Backend,
  jobs: readonly Job[],
  { key, untilMs }: { readonly key: Uint8Array; readonly untilMs: number },
): Promise<{ found: Job[]; isPartial: boolean }> {
  const matches = new Set<Job>();
  let readCount = 0;
  await visitRecords(backend, jobs, untilMs, (job, record) => {
    readCount += 1;
    if (hasKey(record, key)) matches.add(job);
  });
  return { found: jobs.filter((job) => matches.has(job)), isPartial: readCount < jobs.length };
}

/** So many offsets go into one read, which returns only the first few. */
const OFFSET_COUNT_MAX = 1000;

/** @param visit - Gets no record for a job that is deleted, and no call for one that is unread. */
async function visitRecords<Job extends JobPlace>(
  { context: { clock }, shares, router }: Backend,
  jobs: readonly Job[],
  untilMs: number,
  visit: (job: Job, record: ChunkRecord | undefined) => void,
): Promise<void> {
  const readPartition = async (some: Job[]): Promise<void> => {
    some.sort((a, b) => a.offset - b.offset);
    for (let at = 0; clock.monotonicMs() < untilMs;) {
      const next = some.slice(at, at + OFFSET_COUNT_MAX);
      const [first] = next;
      if (first === undefined) return;
      const start = router.knownTopic(first.topic)?.partitions[first.partition]?.logStartOffset;
      const offsets = next.map(({ offset }) => offset);
      const chunks =
        first.offset < (start ?? 0)
          ? [null]
          : ((await orNull(shares.reads.readSingles(first, offsets, false))) ?? []);
      for (const [index, job] of next.slice(0, chunks.length).entries())
        visit(job, chunks[index]?.records[0]);
      at += Math.max(1, chunks.length);
    }
  };
  const readAll = async (): Promise<void> => {
    for (const some of Map.groupBy(jobs, (job) => `${job.topic}/${job.partition}`).values())
      await readPartition(some);
  };
  await within(clock, Math.max(0, untilMs - clock.monotonicMs()), readAll());
}
